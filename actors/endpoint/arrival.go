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

// delivery returns the datagram's arrival time and its Late flag as an agenda.Delivery.
func (d *Datagram) delivery() agenda.Delivery {
	return agenda.Delivery{Arrived: d.Arrived, Late: d.Late}
}

// arrival returns the time at which the cluster received the datagram, or now if that time was not recorded.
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

// superseded reports whether d is a request that has been delayed inside the server and is no longer safe to handle.
// The caller drops such a request, and a device that still wants a response retransmits it.
//
// A delayed Register, Update or De-register is unsafe if another of these requests has been handled since it arrived,
// because it would undo the newer request. A delayed confirmable Send is unsafe if it may be a duplicate that the
// server can no longer recognize. See mayConfuseAddressUsers for further cases without encryption.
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

// mayConfuseAddressUsers reports whether handling a delayed, unencrypted request could mix up two devices that have
// used the same source address one after the other, as happens behind a NAT.
//
// A Register, or an Update from a new address, could take the address away from the device that uses it now. A Send
// that arrived before the current registration may come from the device that used the address before. The result is
// also true for a Send from an unregistered device or a new address: the Register or Update before it may have been
// dropped, and responding with 4.04 would make the device register again.
func mayConfuseAddressUsers(e *Endpoint, now time.Time, d *Datagram, target intake.Target) bool {
	isNewAddress := !d.Path.SamePeer(e.at.Path)
	if target == intake.Send {
		return !e.known || !e.at.Registered || isNewAddress ||
			d.Arrived.Before(e.reg().Since) && !e.reg().Since.After(now)
	}
	return target == intake.Register || target == intake.Update && isNewAddress
}
