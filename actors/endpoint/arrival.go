package endpoint

import (
	"bytes"
	"cmp"
	"time"

	"dormouse/actors/intake"
	"dormouse/actors/internal/agenda"
	"dormouse/codec/coap"
)

// Under overload, a datagram can wait for up to a minute before it is handled. Its values are dated by its arrival.
// Everything else is timed from the moment of handling, because the device waits for the response until then.

// delivery describes how the datagram has reached the endpoint.
func (d *Datagram) delivery() agenda.Delivery {
	return agenda.Delivery{Arrived: d.Arrived, Late: d.Late}
}

// arrival returns when the cluster has received the datagram, which is being handled at the time now.
func (d *Datagram) arrival(now time.Time) time.Time { return cmp.Or(d.Arrived, now) }

// retransmitted reports whether d is identical to the previous message of the same event. A single response then
// serves both messages.
func (d *Datagram) retransmitted() bool {
	same := len(d.previous) > 0 && bytes.Equal(d.previous, d.received.Raw)
	if d.Next != nil {
		d.previous = append(d.previous[:0], d.received.Raw...)
	}
	return same
}

// superseded reports whether d is a late request that must be dropped. A device that is still waiting for the response
// will retransmit the request. A late Register, Update or De-register is dropped if another of these requests has been
// handled since it arrived, because it would undo that request. A late confirmable Send is dropped if it may be a
// retransmission of a Send whose response the server no longer remembers.
func (e *Endpoint) superseded(now time.Time, d *Datagram, target intake.Target) bool {
	if !d.Late {
		return false
	}
	if target.IsAnnouncement() && d.Path.IsStream() && !d.Path.SamePeer(e.at.Path) {
		return false // its retransmissions keep their age, so conn.Conn.IsOvertaken decides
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
	isNewAddress := !d.Path.SamePeer(e.at.Path)
	if target == intake.Send {
		return !e.known || !e.at.Registered || isNewAddress ||
			d.Arrived.Before(e.reg().Since) && !e.reg().Since.After(now)
	}
	return target == intake.Register || target == intake.Update && isNewAddress
}
