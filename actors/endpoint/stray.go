package endpoint

import (
	"time"

	"dormouse/codec/trace"
	"dormouse/codec/wire"
)

// Stray is a plain response with a token that no endpoint owns, such as a notification of
// a cancelled observation. The shell has answered it. It goes into the message log, and
// changes nothing else.
//
// Deprecated: The shell hands such a response to its endpoint as a Datagram.
type Stray struct {
	Path            wire.ReturnPath
	Message, Answer []byte // the log's from then on; Answer is nil for none
}

func (*Stray) refuse(error) {}

func (ev *Stray) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.strange = true
	if !e.Recorded(now) {
		return
	}
	e.note(&ev.Path, trace.Message{Device: true, Raw: ev.Message}, fx)
	if ev.Answer != nil {
		e.note(&ev.Path, trace.Message{Raw: ev.Answer}, fx)
	}
}

// WantsStrays reports a device that speaks plain CoAP from that address. Its endpoint takes all
// responses that have its handle in their token, whether it waits for them or not.
func (e *Endpoint) WantsStrays(from wire.ReturnPath) bool {
	return e.known && !e.at.Secured && !from.Bootstrap() && from.Peer == e.at.Path.Peer
}
