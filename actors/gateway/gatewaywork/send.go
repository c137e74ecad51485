package gatewaywork

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
)

// maxPrefixes limits the number of prefixes in one Send.
const maxPrefixes = 2 * gateway.MaxEndDevices

// retryRejectedAfter is how long the server waits before it reads /25 again, after values of a rejected end device have
// arrived. There may be room for that end device by then.
const retryRejectedAfter = time.Minute

// Send collects the values of end devices in one Send of a gateway. The endpoint decodes the payload with the embedded
// nodes.Gateway as its data types, and then calls Admit and Store.
type Send struct {
	nodes.Gateway
	work    Work
	owners  []*Member // the owner of each of EndDevices; nil if its values wait or are left out
	waiting []string  // the prefixes whose values must wait for the next Read of /25
}

// NewSend prepares the decoding of a Send. own are the data types of the gateway's own resources.
func (w Work) NewSend(own lwm2m.Types) *Send {
	s := &Send{Gateway: nodes.Gateway{Types: own}, work: w}
	s.TypesOf = s.findOwner
	return s
}

// findOwner notes the owner of the next prefix in the payload, and returns the data types for its values. It returns nil
// if the values are to be left out.
func (s *Send) findOwner(prefix string) lwm2m.Types {
	s.owners = append(s.owners[:len(s.EndDevices)], nil) // a payload without a content format is decoded more than once
	if len(s.owners) > maxPrefixes {
		return nil
	}
	entry, known := s.work.entryOfPrefix(prefix)
	if !known || s.work.isOutdated() {
		return lwm2m.Untyped{}
	}
	if entry.ID == 0 { // the server has rejected this end device
		return nil
	}
	owner := s.work.member(entry)
	s.owners[len(s.owners)-1] = owner
	return owner.device.Types()
}

// HasValues reports whether any values of end devices are to be stored, now or later. s may be nil.
func (s *Send) HasValues() bool {
	return s != nil && slices.ContainsFunc(s.EndDevices, func(x nodes.EndDevice) bool { return x.Values != nil })
}

// RetryRejected schedules a Read of /25, because the Send has values of an end device that the server has rejected.
func (s *Send) RetryRejected(now time.Time) {
	if state := s.work.state(); !state.Unread {
		s.work.scheduleRead()
		state.NotBefore = now.Add(retryRejectedAfter)
	}
}

// Admit decides which values must wait, and explains why the Send must be rejected. The reason is "" if it is accepted.
// own are the values without a prefix, and size is the length of the payload in bytes.
func (s *Send) Admit(now time.Time, own []lwm2m.Node, size int) (code coap.Code, reason string) {
	w := s.work
	if len(s.EndDevices) > maxPrefixes {
		return coap.RequestEntityTooLarge,
			fmt.Sprintf("a Send must not contain values for more than %d end device prefixes", maxPrefixes)
	}
	if w.contradictsDirectory(own) {
		w.outdate(now)
	}
	for i, x := range s.EndDevices {
		if x.Values == nil {
			continue
		}
		if s.owners[i] == nil || w.isOutdated() {
			s.owners[i] = nil
			s.waiting = append(s.waiting, x.Prefix)
			continue
		}
		code, reason = s.owners[i].device.AdmitValues(x.Values.Nodes())
		if reason != "" {
			if code == coap.NotFound { // not every gateway reports that an end device has a new object
				w.scheduleRead()
			}
			return code, "/" + x.Prefix + ": " + reason
		}
	}
	if len(s.waiting) > 0 && !w.hasRoomToWait(size) {
		return coap.ServiceUnavailable,
			"too many values are waiting for the server to read the gateway's list of end devices (/25)"
	}
	return 0, ""
}

// Store stores the values of each end device. If some values must wait, it also stores the message m.
func (s *Send) Store(now time.Time, m *coap.Message, via agenda.Delivery, fx *agenda.Effects) {
	w := s.work
	for i, x := range s.EndDevices {
		if owner := s.owners[i]; owner != nil {
			w.Visit(now, owner, fx, func() { owner.device.StoreSend(now, time.Time{}, x.Values.Nodes(), via, fx) })
		}
	}
	if len(s.waiting) > 0 {
		w.addWaiting(gateway.Message{Arrival: via.Arrival(now), Prefixes: s.waiting}, m, fx)
	}
	if i := slices.IndexFunc(s.EndDevices, func(x nodes.EndDevice) bool { return x.Values == nil }); i >= 0 {
		w.reportLostValues(now, s.EndDevices[i].Prefix, "the server has rejected the end device with this prefix", fx)
	}
}
