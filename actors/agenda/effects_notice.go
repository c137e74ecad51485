package agenda

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Notice reports something that has happened, for logs and metrics. It never contains secrets or values.
type Notice struct {
	Kind     NoticeKind
	Endpoint ids.Endpoint
	Name     string // the endpoint's name, or "" if it is not known
	Detail   string
	Refused  *Refused // the device that was rejected; nil for other notices
}

// AddNotice adds a notice about the endpoint with the given name.
func (e *Effects) AddNotice(kind NoticeKind, name, detail string) {
	e.Notices = append(e.Notices, Notice{Kind: kind, Name: name, Detail: detail})
}

// Refused describes a rejected device for the list that operators see.
type Refused struct {
	Path     wire.ReturnPath
	Name     string // the name under which the device is known, or else the name that it gave
	Identity string // the identity of its DTLS session, or "" without a session
	Known    bool   // an operator has added the device or its credentials
	Tenant   string // the tenant of a known device
	Why      string // the reason, usually one of the constants such as endpoint.WhyUnknown
	Proof    string // identifies the certificate or raw public key of its session, or "" if it used neither
	Asked    string // the endpoint name in its request, or "" if there was none

	// IsAboutSender is true for a request that says which device has sent it, such as an Update. A Send does not.
	IsAboutSender bool
}

// NoticeKind is the kind of a Notice.
type NoticeKind uint8

const (
	DeviceRegistered NoticeKind = iota + 1
	Replaced                    // a full Register ended the registration before it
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
	SendPostponed // a Send has waited so long that it could be a duplicate; the device must retransmit it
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

	AddressRegained // an unencrypted device has sent an Update from an address that another device had taken from it
	noticeKinds
)

var noticeNames = [noticeKinds]string{
	DeviceRegistered: "registered", Replaced: "replaced", Updated: "updated", Deregistered: "deregistered",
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
	AddressRegained: "address_regained",
}

// NoticeKinds is the number of kinds, for tables of counters.
const NoticeKinds = int(noticeKinds)

func (k NoticeKind) String() string {
	if int(k) < len(noticeNames) && noticeNames[k] != "" {
		return noticeNames[k]
	}
	return "unknown"
}
