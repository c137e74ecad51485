package endpoint

import (
	"time"

	"dormouse/actors/history"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/trace"
	"dormouse/codec/wire"
)

// Effects is what one Handle wants done. The order is the effect rule: Batch
// and Signposts are committed first; then Sends leave in their order, Replies
// are called and Notices are published. If the commit fails, Sends and Notices
// never were, Replies are called with the error, and the endpoint's memory is
// dropped: it is ahead of what is stored.
type Effects struct {
	Batch     wire.Batch // of the endpoint's own shard
	Signposts []Signpost
	Sends     []Send
	Replies   []func(error)
	Notices   []Notice

	// Wake is when the endpoint wants a Tick while it is in memory, zero for
	// never. Each Handle states it anew: the last one holds.
	Wake time.Time

	// Failed says why the values of a message could not be stored. The effects then write and
	// send nothing, so the device repeats the message. The endpoint's memory is to be dropped.
	Failed error

	arena []byte          // the bytes of Sends
	said  []trace.Message // of a device that is recorded, with this event

	recorder *history.Recorder // of the endpoint, nil for none
	recorded int               // its position behind Batch
}

// Send is one datagram to a device. Payload is valid until Reset.
type Send struct {
	Path    wire.ReturnPath
	Payload []byte
}

// Signpost lets a sign lead to this endpoint; it lies in the shard of the sign.
// Clear removes it if it still does; that may be done after the commit, at leisure.
type Signpost struct {
	Sign  wire.Sign
	Clear bool
}

// Reset empties e and keeps its memory.
func (e *Effects) Reset() {
	if cap(e.Batch.Bytes()) > maxBatch {
		e.Batch = wire.Batch{}
	}
	e.Batch.Reset()
	e.Signposts = e.Signposts[:0]
	e.Sends = e.Sends[:0]
	clear(e.Replies)
	e.Replies = e.Replies[:0]
	clear(e.Notices)
	e.Notices = e.Notices[:0]
	e.Wake, e.Failed, e.said, e.recorder = time.Time{}, nil, nil, nil
	if cap(e.arena) > maxArena {
		e.arena = nil
	}
	e.arena = e.arena[:0]
}

// maxArena and maxBatch are the memory that Reset keeps for the next use.
const maxArena, maxBatch = 16 << 10, 64 << 10

// send encodes a message behind those before it and returns its bytes.
func (e *Effects) send(path wire.ReturnPath, m *coap.Message) []byte {
	start := len(e.arena)
	out, err := m.Append(e.arena)
	if err != nil {
		panic("endpoint: " + err.Error()) // our own message: tokens and options are bounded
	}
	e.arena = out
	payload := out[start:len(out):len(out)]
	e.Sends = append(e.Sends, Send{path, payload})
	return payload
}

// sendSealed seals an encoded message and sends that; it returns its length.
func (e *Effects) sendSealed(path wire.ReturnPath, s *session.Session, message []byte) int {
	start := len(e.arena)
	e.arena = s.Seal(e.arena, message)
	if len(e.arena) > start { // else the session has ended, or carries no message that long
		e.Sends = append(e.Sends, Send{path, e.arena[start:len(e.arena):len(e.arena)]})
	}
	return len(e.arena) - start
}

// sendClose ends a session and tells the peer.
func (e *Effects) sendClose(path wire.ReturnPath, s *session.Session) {
	start := len(e.arena)
	if e.arena = s.Close(e.arena); len(e.arena) > start {
		e.Sends = append(e.Sends, Send{path, e.arena[start:len(e.arena):len(e.arena)]})
	}
}

// sendBytes sends an encoded message again.
func (e *Effects) sendBytes(path wire.ReturnPath, payload []byte) {
	start := len(e.arena)
	e.arena = append(e.arena, payload...)
	e.Sends = append(e.Sends, Send{path, e.arena[start:len(e.arena):len(e.arena)]})
}

func (e *Effects) notice(kind NoticeKind, name, detail string) {
	e.Notices = append(e.Notices, Notice{Kind: kind, Name: name, Detail: detail})
}

// callAfterCommit has f called with arg, unless the commit fails.
func callAfterCommit[T any](f func(T), arg T, fx *Effects) {
	fx.Replies = append(fx.Replies, func(failed error) {
		if failed == nil {
			f(arg)
		}
	})
}

// Notice is something that happened, for logs and metrics. Secrets and values
// are never in it.
type Notice struct {
	Kind     NoticeKind
	Endpoint ids.Endpoint
	Name     string // the endpoint's name, "" where it is not known
	Detail   string
	Refused  *Refused // who was refused; nil: nobody
}

// NoticeKind is the kind of a Notice.
type NoticeKind uint8

const (
	Registered NoticeKind = iota + 1
	Replaced              // a full Register ended the registration before it
	Updated
	Deregistered
	Expired
	RegisterRefused  // 4.00, 4.03, 4.09, 4.12, 5.03
	UpdateRefused    // 4.00, 4.04
	Duplicate        // a repeated message was answered from memory
	Notified         // a notification was taken
	NotificationOld  // a repeat, or overtaken by a later one
	NotificationBad  // undecodable, or holding what was not asked for
	ObservationEnded // by an error notification, or refused when re-made
	Sent             // a Send was taken
	SendRefused
	SendPostponed // never noticed: an overloaded node lets Sends wait
	RequestSent
	RequestTimedOut
	OperationSuccessful
	OperationFailed
	OperationPending // back, after a time-out
	StrayMessage     // a message of a peer that is not the endpoint's
	ValuesFull       // a device has more values than are kept
	ReportFailed     // something that a device reported is not stored
	Removed
	SessionBegun     // a DTLS handshake is done
	SessionEnded     // by the peer, by other credentials, or because its record cannot be read
	RecordRefused    // a record that was not accepted
	AddressMoved     // the session's peer speaks from another address
	PlainRefused     // plain CoAP to an endpoint that has credentials
	SuspendedRefused // a message of a device that is suspended, or whose tenant is
	Probed           // a new address is asked whether it listens, before more is sent there

	// Of the bootstrap, which actors/client runs beside the endpoint.
	BootstrapStarted
	BootstrapDone
	BootstrapFailed
	BootstrapResumed  // after a restart
	BootstrapRefused  // the device refused one of its requests; it went on
	BootstrapRejected // the device sent a Reset: the request goes out again
	noticeKinds
)

var noticeNames = [noticeKinds]string{
	Registered: "registered", Replaced: "replaced", Updated: "updated", Deregistered: "deregistered",
	Expired: "expired", RegisterRefused: "register_refused", UpdateRefused: "update_refused",
	Duplicate: "duplicate", Notified: "notified", NotificationOld: "notification_old",
	NotificationBad: "notification_bad", ObservationEnded: "observation_ended", Sent: "sent",
	SendRefused: "send_refused", SendPostponed: "send_postponed", RequestSent: "request_sent", RequestTimedOut: "request_timed_out",
	OperationSuccessful: "operation_successful", OperationFailed: "operation_failed",
	OperationPending: "operation_pending", StrayMessage: "stray_message", ValuesFull: "values_full", ReportFailed: "report_failed",
	Removed: "removed", SessionBegun: "session_begun", SessionEnded: "session_ended",
	RecordRefused: "record_refused", AddressMoved: "address_moved", PlainRefused: "plain_refused", SuspendedRefused: "suspended_refused", Probed: "probed",
	BootstrapStarted: "bootstrap_started", BootstrapDone: "bootstrap_done", BootstrapFailed: "bootstrap_failed",
	BootstrapResumed: "bootstrap_resumed", BootstrapRefused: "bootstrap_refused", BootstrapRejected: "bootstrap_rejected",
}

// NoticeKinds is the number of kinds, for tables of counters.
const NoticeKinds = int(noticeKinds)

func (k NoticeKind) String() string {
	if int(k) < len(noticeNames) && noticeNames[k] != "" {
		return noticeNames[k]
	}
	return "unknown"
}
