package endpoint

import (
	"errors"
	"fmt"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
)

// ForEndDevice wraps an event for a device behind a gateway. It is delivered to the gateway's endpoint, which passes
// the inner event to the device with the given ID.
type ForEndDevice struct {
	ID ids.Endpoint
	Event
}

// GatewayOf returns the ID of the gateway that the given device is behind, or 0 if there is none. Events for such a
// device must be wrapped in a ForEndDevice and delivered to the gateway.
func (s *Shard) GatewayOf(id ids.Endpoint) (gateway ids.Endpoint, err error) {
	record, found, err := s.Contact(id)
	if err != nil || !found || len(record) == 0 || record[0] < contactVersion5 {
		return 0, err
	}
	var c Contact
	err = c.Parse(record)
	return c.Gateway, err
}

func (ev *ForEndDevice) handle(e *Endpoint, now time.Time, fx *Effects) {
	m := e.gateway().Find(ev.ID)
	if m == nil || !m.Device().Status().Known {
		replyError(ev.refuse, ErrNotFound, fx)
		return
	}
	device := endpointOf(m.Device())
	inner := ev.Event
	if own, ok := inner.(*ForTenant); ok && device.BelongsTo(own.Tenant) {
		inner = own.Event
	}
	if err := refusalForEndDevice(inner); err != nil {
		replyError(ev.refuse, err, fx)
		return
	}
	if file, ok := inner.(*File); ok { // the end device must get its turn while the file's contents are available
		defer file.offer(e, now, fx)
	}
	e.gateway().Visit(now, m, fx, func() { inner.handle(device, now, fx) })
}

// refusalForEndDevice returns an error if ev is not supported for a device behind a gateway. For example, such a device
// cannot be suspended, because it has no connection of its own.
func refusalForEndDevice(ev Event) error {
	switch ev := ev.(type) {
	case *Suspend:
		if ev.Suspended {
			return fmt.Errorf("%w: An end device cannot be suspended, because it has no connection of its own. "+
				"Suspend its gateway instead", ErrStatus)
		}
	case *Invalidate:
		return fmt.Errorf("%w: An end device has no registration of its own. "+
			"End the registration of its gateway instead", ErrStatus)
	case *Trace:
		if ev.On {
			return fmt.Errorf("%w: An end device communicates through its gateway. "+
				"Record the messages of the gateway instead", ErrStatus)
		}
	case *JoinCampaign:
		return fmt.Errorf("%w: An end device cannot take part in campaigns. "+
			"Use a bulk operation to send it a command", ErrCommand)
	}
	return nil
}

// admitForEndDevice returns an error if any of the commands is not supported for a device behind a gateway. Firmware
// and software updates, composite operations and raw CoAP requests are not supported.
func admitForEndDevice(lines []command.Line) error {
	for i := range lines {
		switch l := &lines[i]; {
		case l.Firmware != nil:
			return errors.New("firmware and software updates are not supported for end devices: " +
				"update the gateway instead")
		case l.Verb == command.ReadComposite, l.Verb == command.ObserveComposite, l.Verb == command.WriteComposite:
			return fmt.Errorf("line %d: composite operations are not supported for end devices: "+
				"use one line for each path", l.Number)
		case l.Verb == command.Coap:
			return fmt.Errorf("line %d: raw CoAP requests are not supported for end devices: "+
				"send the request to the gateway, with the end device's prefix", l.Number)
		}
	}
	return nil
}

// changesDevice reports whether the current command of op may modify the device, as opposed to only reading or
// observing it.
func (e *Endpoint) changesDevice(op *operations.Operation) bool {
	lines := e.lines(op)
	if op.Line >= len(lines) {
		return false
	}
	switch lines[op.Line].Verb {
	case command.Read, command.Observe, command.CancelObservation, command.Discover:
		return false
	}
	return true
}

// checksIdentity reports whether the current command of op must wait until a gateway confirms the identity of the
// target device. It starts that check if necessary. Only commands that modify a device behind a gateway are checked.
func (e *Endpoint) checksIdentity(now time.Time, op *operations.Operation, fx *Effects) bool {
	return e.at.Gateway != 0 && e.changesDevice(op) && e.uplink().AwaitConfirmation(now, op, fx)
}
