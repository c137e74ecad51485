package endpoint

import (
	"time"

	"dormouse/codec/trace"
	"dormouse/codec/wire"
)

// Stray is an unencrypted response with a token that no endpoint owns, such as a notification of a cancelled
// observation. The shell has already replied to it. It is added to the message log and changes nothing else.
//
// Deprecated: The shell hands such a response to its endpoint as a Datagram.
type Stray struct {
	Path            wire.ReturnPath
	Message, Answer []byte // the log takes ownership of both; Answer is nil if there was no reply
}

func (*Stray) refuse(error) {}

func (ev *Stray) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.skipConclude = true
	if !e.Recorded(now) {
		return
	}
	e.note(&ev.Path, trace.Message{Device: true, Raw: ev.Message}, fx)
	if ev.Answer != nil {
		e.note(&ev.Path, trace.Message{Raw: ev.Answer}, fx)
	}
}

// WantsStrays reports whether unexpected CoAP responses from the given address should be delivered to this endpoint if
// their token refers to it. This is true if the device uses unencrypted CoAP from that address.
func (e *Endpoint) WantsStrays(from wire.ReturnPath) bool {
	return e.known && !e.at.Secured && !from.Bootstrap() && from.SamePeer(e.at.Path)
}
