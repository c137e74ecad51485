package conn

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// When a device connects again, the node of its old TCP connection may still hold notifications and responses. The device
// will never repeat them, and the endpoint would reject them once the connection has been replaced. The new connection
// therefore waits until the old one has delivered everything and has been reported closed:
//
//	node of the new connection           endpoint          node of the old connection
//	Register or Update               ──▶
//	                                 ◀── RepeatSoon
//	StillOpen, the repetition        ──▶ Drain         ──▶ delivers its messages
//	                                                   ◀── Closed
//	the repetition                   ──▶ handled
//
// RelayStillOpen keeps a delayed request from a connection that the device has abandoned from closing a working
// connection.

const (
	// maxHandoverSilence is how long the old connection may deliver nothing. Its node has then probably died.
	maxHandoverSilence = 2 * time.Second
	// maxHandover ends the wait for an old connection that keeps delivering messages.
	maxHandover = 30 * time.Second
	// maxSuccessorSilence is how long a waiting connection keeps its place without asking again.
	maxSuccessorSilence = 1500 * time.Millisecond
	// maxSuccessors limits the connections that keep a place. Further ones wait until there is room.
	maxSuccessors = 16
)

// WhyConnectedAgain is the diagnostic text for a connection that a newer path has replaced.
const WhyConnectedAgain = "the device has connected again"

// overtakingMargin is the tolerated error in the times at which different nodes have first heard from two connections.
const overtakingMargin = 100 * time.Millisecond

// streams is what an endpoint remembers about its connections while it is in memory.
type streams struct {
	begun    time.Time // when the device began the current connection or session; zero if that is not known yet
	handover *handover // nil unless a new connection is waiting for the old one
}

func (c Conn) streams() *streams {
	if c.State.streams == nil {
		c.State.streams = new(streams)
	}
	return c.State.streams
}

// pendingHandover returns the handover that is in progress, or nil.
func (c Conn) pendingHandover() *handover {
	if c.State.streams == nil {
		return nil
	}
	return c.State.streams.handover
}

// PathBegun notes when the device began to use the path that has just become its current one.
func (c Conn) PathBegun(begun time.Time) {
	if c.Record.Path.IsStream() {
		c.streams().begun = begun
	}
}

// SessionBegunAt returns when the device began the handshake of its main session. The result is zero if the endpoint
// has been loaded since.
func (c Conn) SessionBegunAt() time.Time {
	if c.State.streams == nil {
		return time.Time{}
	}
	return c.State.streams.begun
}

// IsOvertaken reports whether path is a TCP connection that the device began to use before its current path. Such a
// connection has been delayed, for example while the shard had no leader, and the device has given it up.
//
// The beginning of the current path is not stored, so the time of the last Register or Update stands in for it. The
// method must therefore be called before each of these requests changes that time.
func (c Conn) IsOvertaken(now time.Time, path wire.ReturnPath, begun, lastUpdate time.Time) bool {
	current := lastUpdate
	if c.Record.Path.IsStream() {
		s := c.streams()
		s.begun = cmp.Or(s.begun, lastUpdate)
		current = s.begun
	}
	isOlder := begun.Add(overtakingMargin).Before(current) && !current.After(now) // the clock may have been set back
	return isOlder && path.IsStream() && !path.SamePeer(*c.Record.Path)
}

// handover is the wait for an old TCP connection.
type handover struct {
	begun      time.Time   // when the old connection was first asked to finish; zero until then
	heard      time.Time   // when it has last delivered a message since
	successors []successor // the waiting TCP connections, in the order of their arrival
}

type successor struct {
	path   wire.ReturnPath
	asked  time.Time
	isOpen bool // its node has confirmed that since it last asked
}

func (h *handover) indexOf(path wire.ReturnPath) int {
	return slices.IndexFunc(h.successors, func(s successor) bool { return s.path.SamePeer(path) })
}

// enqueue notes that a path wants to replace the old connection. It reports whether the path is the next in line, and
// whether the device is known to be using it. A TLS handshake and a datagram show that by themselves.
func (h *handover) enqueue(now time.Time, path wire.ReturnPath) (isNext, isInUse bool) {
	h.successors = slices.DeleteFunc(h.successors, func(s successor) bool {
		return now.Sub(s.asked) > maxSuccessorSilence && !s.path.SamePeer(path)
	})
	if !path.IsStream() {
		return len(h.successors) == 0, true
	}
	i := h.indexOf(path)
	if i < 0 && len(h.successors) == maxSuccessors {
		return false, false
	}
	if i < 0 {
		i = len(h.successors)
		h.successors = append(h.successors, successor{})
	}
	isInUse = h.successors[i].isOpen || path.Secure()
	h.successors[i] = successor{path: path, asked: now}
	return i == 0, isInUse
}

// isOverdue reports whether the old connection has had its time to finish.
func (h *handover) isOverdue(now time.Time) bool {
	return !h.begun.IsZero() && (now.Sub(h.heard) >= maxHandoverSilence || now.Sub(h.begun) >= maxHandover)
}

// hasOpenStream reports whether the device's path is a TCP connection that has not been reported closed.
func (c Conn) hasOpenStream() bool {
	if !c.Record.Path.IsStream() {
		return false
	}
	if c.Record.HasCredentials {
		return c.hasMainSession()
	}
	return !c.Host.IsPathLost()
}

// HasOtherOpenStream reports whether the device has an open TCP connection that is not the given path.
func (c Conn) HasOtherOpenStream(path wire.ReturnPath) bool {
	return c.hasOpenStream() && !path.SamePeer(*c.Record.Path)
}

// AwaitsOldStream reports whether the device must wait before path replaces its TCP connection. The caller must then
// leave the device's message or handshake to be repeated.
func (c Conn) AwaitsOldStream(now time.Time, path wire.ReturnPath, fx *agenda.Effects) bool {
	if c.pendingHandover() == nil && !c.hasOpenStream() || path.SamePeer(*c.Record.Path) {
		return false
	}
	s := c.streams()
	if s.handover == nil {
		s.handover = new(handover)
	}
	h := s.handover
	isNext, isInUse := h.enqueue(now, path)
	if c.hasOpenStream() && !h.isOverdue(now) {
		if isInUse {
			c.finishStream(now, fx)
		}
		return true
	}
	if !isNext {
		return true
	}
	s.handover = nil
	if len(h.successors) > 1 {
		s.handover = &handover{successors: h.successors[1:]}
	}
	return false
}

// finishStream asks the node of the current TCP connection to deliver its messages and to close it.
func (c Conn) finishStream(now time.Time, fx *agenda.Effects) {
	if h := c.pendingHandover(); h.begun.IsZero() {
		h.begun = now
		h.heard = now
	}
	finish := coap.Message{Type: coap.NonConfirmable, Code: RelayDrain, Payload: []byte(WhyConnectedAgain)}
	fx.SendBytes(*c.Record.Path, c.encode(&finish))
}

// DefersRequest is AwaitsOldStream for a request. It has the node of a TCP connection repeat a deferred request soon,
// instead of waiting for its retransmission timeout.
func (c Conn) DefersRequest(now time.Time, path wire.ReturnPath, request *coap.Message, fx *agenda.Effects) bool {
	isDeferred := c.AwaitsOldStream(now, path, fx)
	if isDeferred && path.IsStream() {
		fx.SendBytes(path, c.encode(&coap.Message{Type: coap.NonConfirmable, Code: RelayRepeatSoon, MessageID: request.MessageID}))
	}
	return isDeferred
}

// noteSuccessorOpen takes a node's confirmation that a waiting connection is still open.
func (c Conn) noteSuccessorOpen(path wire.ReturnPath) {
	if h := c.pendingHandover(); h != nil && h.indexOf(path) >= 0 {
		h.successors[h.indexOf(path)].isOpen = true
	}
}
