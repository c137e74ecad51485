package gatewaywork

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/actors/observe"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

// confirmationLifetime is how long a line may wait for its file after the check of the Device ID.
const confirmationLifetime = 10 * time.Second

// Uplink is what an end device may ask of its gateway during one of its own events.
type Uplink struct {
	work   Work
	id     ids.Endpoint
	device EndDevice
}

// Uplink returns this gateway as one of its end devices sees it.
func (w Work) Uplink(id ids.Endpoint, device EndDevice) Uplink { return Uplink{w, id, device} }

func (u Uplink) member() *Member { return u.work.memory().members[u.id] }

// HasTurn reports whether it is the end device's turn to send a request.
func (u Uplink) HasTurn() bool {
	holder := u.work.memory().turns.holder
	return holder != nil && holder.device == u.device
}

// IsOutdated reports whether the end device's prefix is in doubt until the server has read /25 again. The end device
// must then send no request, and must pass its notifications to HoldNotification.
func (u Uplink) IsOutdated() bool { return u.work.isOutdated() }

// TokenFor returns the random part of a token that leads the gateway back to the end device.
func (u Uplink) TokenFor(random uint32) uint32 {
	return u.work.state().TokenFor(u.device.Membership().Place, random)
}

// AwaitConfirmation must be called before a line of an operation changes the end device. Unless the gateway has just
// shown the Device ID, it starts a check and reports that the line must wait. It fails the line if it cannot check.
func (u Uplink) AwaitConfirmation(now time.Time, op *operations.Operation, fx *agenda.Effects) (waits bool) {
	m := u.member()
	if now.Sub(m.confirmed) < confirmationLifetime {
		return false
	}
	sent := u.work.sendCheck(now, m, op, fx)
	if !sent {
		m.device.FailUnconfirmed(now, op, whyNoFormat, fx)
	}
	return true
}

// RequestStarted is called when the gateway takes over a request of the end device. The gateway's endpoint later passes
// the result to Work.RequestEnded or Work.RequestStopped.
func (u Uplink) RequestStarted() *Member {
	m := u.member()
	m.confirmed = time.Time{}
	return m
}

// AcceptsNotification reports whether a notification with a payload of size bytes can be stored, now or later.
func (u Uplink) AcceptsNotification(size int) bool {
	return !u.work.isOutdated() || u.work.hasRoomToWait(size)
}

// HoldNotification stores a notification undecoded, until the next Read of /25 shows which end device sent it.
func (u Uplink) HoldNotification(arrival time.Time, o *observe.Observation, m *coap.Message, fx *agenda.Effects) {
	prefixes := []string{u.device.Membership().Prefix}
	waiting := gateway.Message{Arrival: arrival, Prefixes: prefixes, Observed: u.id, Path: o.Paths[0], Accept: o.Format}
	u.work.addWaiting(waiting, m, fx)
}

// SilenceDeadline adjusts the deadline for a silence of the end device that began at from. If the gateway has returned
// from a silence of its own since then, the end device's silence counts from that return. proven is false until the
// gateway has been heard at or after the adjusted deadline.
func (u Uplink) SilenceDeadline(from, deadline time.Time) (at time.Time, proven bool) {
	at = deadline.Add(timing.Max(u.work.state().Back, from).Sub(from))
	return at, !u.work.host.Facts().LastContact.Before(at)
}
