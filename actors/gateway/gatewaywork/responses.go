package gatewaywork

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/coap"
)

// OwnerOfToken returns the end device whose observation or operation has the token, or nil if there is none.
func (w Work) OwnerOfToken(token []byte) *Member {
	if !w.isGateway() || !w.host.Facts().Registered {
		return nil
	}
	place, ok := w.state().PlaceOf(token)
	if !ok {
		return nil
	}
	entry := w.entryAt(place)
	if entry.Prefix == "" {
		return nil
	}
	m := w.member(entry)
	if !m.device.OwnsToken(token) {
		return nil
	}
	return m
}

// RouteResponse reports whether a response or a notification belongs to an end device. If so, it calls deliver during a
// visit of that end device, unless the message must be ignored.
func (w Work) RouteResponse(now time.Time, message *coap.Message, fx *agenda.Effects, deliver func(*Member)) bool {
	m := w.OwnerOfToken(message.Token)
	if m == nil || !message.Code.IsResponse() {
		return false
	}
	use := m.device.TokenUse(message.Token)
	if use.Observation && message.Code == coap.NotFound { // this is how Anjay reports that an end device has left
		w.outdate(now)
	}
	if use.Query && w.isOutdated() {
		return true // the values may come from a different end device, so the line is sent again
	}
	w.Visit(now, m, fx, func() { deliver(m) })
	return true
}
