package endpoint

import (
	"bytes"
	"time"

	"dormouse/actors/intake"
	"dormouse/codec/coap"
)

// Under overload a datagram waits for up to a minute. Its values count at its arrival. All else
// counts from now, because the device waits for the answer.

// arrival is when the message under way has come, or now if the event is none.
func (h *handling) arrival(now time.Time) time.Time {
	if d := h.datagram; d != nil && !d.Arrived.IsZero() && d.Arrived.Before(now) {
		return d.Arrived
	}
	return now
}

// late reports that later messages may have overtaken the one under way.
func (h *handling) late() bool { return h.datagram != nil && h.datagram.Late }

// retransmitted reports that the message before it in this event was the same. One answer serves both.
func (e *Endpoint) retransmitted(d *Datagram) bool {
	h := &e.shard.handling
	same := len(h.message) > 0 && bytes.Equal(h.message, d.received.Raw)
	if d.Next != nil {
		h.message = append(h.message[:0], d.received.Raw...)
	}
	return same
}

// superseded reports a late request that must be dropped. A device that still waits for it repeats it.
// A Register, Update or De-register would undo one of these that was handled since its arrival. A
// confirmable Send may be the retransmission of one whose answer is forgotten.
func (e *Endpoint) superseded(now time.Time, d *Datagram, target intake.Target) bool {
	if !d.Late {
		return false
	}
	if !d.received.Authenticated && mayConfuseAddressUsers(e, now, d, target) {
		return true
	}
	if target == intake.Send {
		return d.Message.Type == coap.Confirmable && e.conn().MayHaveForgottenResponse(d.Arrived, now)
	}
	last := e.at.LastUpdate
	if e.at.SignedOff {
		last = e.at.LastContact
	}
	return d.Arrived.Before(last) && !last.After(now)
}

// mayConfuseAddressUsers reports whether a late unencrypted request could mix up two devices that have used its source
// address one after the other. A Send from before the registration may be from the address's previous user. A
// Register, or an Update from a new address, could take the address away from its next user. A Send that
// followed such a request is dropped with it, because a 4.04 would make the device register again.
func mayConfuseAddressUsers(e *Endpoint, now time.Time, d *Datagram, target intake.Target) bool {
	isNewAddress := d.Path.Peer != e.at.Path.Peer
	if target == intake.Send {
		return !e.known || !e.at.Registered || isNewAddress || d.Arrived.Before(e.reg().Since) && !e.reg().Since.After(now)
	}
	return target == intake.Register || target == intake.Update && isNewAddress
}
