package gatewaywork

import (
	"maps"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
)

// A Send or a notification waits in the store until the next Read of /25 shows which end devices own its values.

// waitingMessages returns the messages that wait, oldest first.
func (w Work) waitingMessages() []gateway.Message {
	w.state() // also reads the messages
	return w.memory().waiting
}

// CountWaiting returns the number of messages that wait for the next Read of /25.
func (w Work) CountWaiting() int {
	if !w.isGateway() {
		return 0
	}
	return len(w.waitingMessages())
}

// EraseWaiting deletes the waiting messages that have arrived before a time.
func (w Work) EraseWaiting(until time.Time, fx *agenda.Effects) {
	if w.CountWaiting() == 0 {
		return
	}
	mem := w.memory()
	isErased := func(m gateway.Message) bool { return m.Arrival.Before(until) }
	for _, m := range mem.waiting {
		if isErased(m) {
			w.host.Records().PutWaiting(&gateway.Message{Number: m.Number}, &fx.Batch)
		}
	}
	mem.waiting = slices.DeleteFunc(mem.waiting, isErased)
}

func (w Work) hasRoomToWait(size int) bool { return gateway.HasRoom(w.waitingMessages(), size) }

// addWaiting completes waiting with its number and with the payload of m, stores it, and schedules a Read of /25.
func (w Work) addWaiting(waiting gateway.Message, m *coap.Message, fx *agenda.Effects) {
	s := w.state()
	mem := w.memory()
	s.Last++
	waiting.Number = s.Last
	waiting.Format = m.ContentFormat()
	waiting.Payload = slices.Clone(m.Payload)
	mem.waiting = append(mem.waiting, waiting)
	w.host.Records().PutWaiting(&waiting, &fx.Batch)
	w.scheduleRead()
}

// assignWaiting stores the waiting values for their owners, oldest first and with the time of their arrival. Values
// continue to wait if only a later Read of /25 can show their owner.
func (w Work) assignWaiting(now time.Time, change *gateway.Change, via agenda.Delivery, fx *agenda.Effects) {
	const whyLost = "the gateway's list of end devices (/25) does not show which end device they belong to"
	s := w.state()
	mem := w.memory()
	assumed := map[string]bool{} // the Device IDs of the owners that are not proven
	for i := range mem.waiting {
		message := &mem.waiting[i]
		owners := map[string]*Member{}
		var undecided []string
		for _, prefix := range message.Prefixes {
			entry, later := s.OwnerOf(message, prefix, change)
			switch {
			case later:
				undecided = append(undecided, prefix)
			case entry.ID == 0:
				w.reportLostValues(now, prefix, whyLost, fx)
			default:
				owners[prefix] = w.member(entry)
				if !s.IsProven(message, prefix, change) {
					assumed[owners[prefix].device.Membership().DeviceID] = true
				}
			}
		}
		if len(undecided) < len(message.Prefixes) {
			message.Prefixes = undecided
			w.storeWaiting(now, message, owners, via, fx)
			w.host.Records().PutWaiting(message, &fx.Batch)
		}
	}
	if len(assumed) > 0 {
		w.reportAssumedOwners(now, mem.waiting[0].Arrival, slices.Sorted(maps.Keys(assumed)), fx)
	}
	mem.waiting = slices.DeleteFunc(mem.waiting, func(m gateway.Message) bool { return len(m.Prefixes) == 0 })
}

// storeWaiting decodes a waiting message, and stores its values for the owners of the prefixes. The gateway will not
// repeat the message, which has been acknowledged, so a value of the wrong type does not invalidate the other values.
func (w Work) storeWaiting(
	now time.Time, waited *gateway.Message, owners map[string]*Member, via agenda.Delivery, fx *agenda.Effects,
) {
	m := &coap.Message{Code: coap.Content, Payload: waited.Payload}
	if waited.Format != lwm2m.FormatNone {
		m.AddUint(coap.OptContentFormat, uint32(waited.Format))
	}
	if waited.Observed != 0 {
		for _, owner := range owners {
			w.Visit(now, owner, fx, func() { owner.device.StoreNotification(now, waited, m, via, fx) })
		}
		return
	}
	decoded := &nodes.Gateway{Types: lwm2m.Untyped{}, TypesOf: func(prefix string) lwm2m.Types {
		if owner := owners[prefix]; owner != nil {
			return nodes.Lenient{Types: owner.device.Types()}
		}
		return nil
	}}
	w.host.DecodeSend(m, decoded)
	for _, x := range decoded.EndDevices {
		if owner := owners[x.Prefix]; owner != nil {
			w.Visit(now, owner, fx, func() { owner.device.StoreSend(now, waited.Arrival, x.Values.Nodes(), via, fx) })
		}
	}
}
