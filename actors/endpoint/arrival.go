package endpoint

import (
	"bytes"
	"cmp"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/intake"
	"dormouse/codec/coap"
)

// Under overload, a datagram can wait for up to a minute before it is handled. Its values are dated by its arrival.
// Everything else is timed from the moment of handling, because the device waits for the response until then.

// delivery returns when the datagram arrived and whether it was delayed inside the server.
func (d *Datagram) delivery() agenda.Delivery {
	return agenda.Delivery{Arrived: d.Arrived, Late: d.Late}
}

// arrival returns the time at which the cluster received the datagram, or now if that time was not recorded.
func (d *Datagram) arrival(now time.Time) time.Time { return cmp.Or(d.Arrived, now) }

// retransmitted reports whether the current CoAP message is an exact copy of the one that was delivered just before it
// in the same event. One response then serves both copies.
func (d *Datagram) retransmitted() bool {
	same := len(d.previous) > 0 && bytes.Equal(d.previous, d.received.Raw)
	if d.Next != nil {
		d.previous = append(d.previous[:0], d.received.Raw...)
	}
	return same
}

// superseded reports whether the request d has waited in the server for so long that it must be dropped. For example, a
// delayed De-register must not undo a newer Register. A device that still wants a response retransmits its request.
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
		// A confirmable Send may be a duplicate that the server can no longer recognize.
		return d.Message.Type == coap.Confirmable && e.conn().MayHaveForgottenResponse(d.Arrived, now)
	}
	// A Register, Update or De-register would undo any other of these that has been handled since it arrived.
	last := e.at.LastUpdate
	if e.at.SignedOff {
		last = e.at.LastContact
	}
	return d.Arrived.Before(last) && !last.After(now)
}

// mayConfuseAddressUsers reports whether handling a delayed, unencrypted request could mix up two devices. This can
// happen when a NAT reassigns a source address from one device to another while the request waits.
func mayConfuseAddressUsers(e *Endpoint, now time.Time, d *Datagram, target intake.Target) bool {
	isNewAddress := !d.Path.SamePeer(e.at.Path)
	if target == intake.Send {
		// A Send that arrived before the current registration may come from the previous user of the address. If the
		// device is unregistered or the address is new, the preceding Register or Update may have been dropped, and
		// responding with 4.04 would make the device register again.
		return !e.known || !e.at.Registered || isNewAddress ||
			d.Arrived.Before(e.reg().Since) && !e.reg().Since.After(now)
	}
	// These requests could take the address away from the device that uses it now.
	return target == intake.Register || target == intake.Update && isNewAddress
}
