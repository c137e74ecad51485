package endpoint

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/nodes"
	"dormouse/internal/domain/gateway"
)

// relayedValues are those of a Send that have a prefix.
type relayedValues struct {
	nodes.Gateway
	owners  []*member // of each of EndDevices; nil for one whose values wait or are left out
	waiting []string  // prefixes
}

// maxPrefixes bounds those of one Send.
const maxPrefixes = 2 * gateway.MaxEndDevices

// gather returns a decoder's view of the gateway. Below format level 4 it leaves all end devices out.
func (e gatewayWork) gather(own lwm2m.Types) *relayedValues {
	r := &relayedValues{Gateway: nodes.Gateway{Types: own}}
	if !e.isGateway() {
		return r
	}
	r.TypesOf = func(prefix string) lwm2m.Types {
		r.owners = append(r.owners[:len(r.EndDevices)], nil) // a payload without a format is read more than once
		if len(r.owners) > maxPrefixes {
			return nil
		}
		switch x, known := e.ownerOf(prefix); {
		case !known || e.isOutdated():
			return lwm2m.Untyped{}
		case x.ID != 0:
			m := e.member(x)
			r.owners[len(r.owners)-1] = m
			return m.types()
		}
		return nil
	}
	return r
}

// admitSend decides which values of a Send wait, and says why it is refused, if it is. own are those without a prefix.
func (e gatewayWork) admitSend(now time.Time, r *relayedValues, own []lwm2m.Node, size int) (code coap.Code, reason string) {
	if len(r.EndDevices) > maxPrefixes {
		return coap.RequestEntityTooLarge, fmt.Sprintf("a Send must not contain values for more than %d end device prefixes", maxPrefixes)
	}
	if e.isContradicted(own) {
		e.noteChange(now)
	}
	for i, x := range r.EndDevices {
		switch m := r.owners[i]; {
		case x.Values == nil:
		case m == nil || e.isOutdated():
			r.owners[i], r.waiting = nil, append(r.waiting, x.Prefix)
		default:
			if code, reason = m.admitValues(x.Values.Nodes()); reason != "" {
				if code == coap.NotFound { // not each gateway tells of a new object
					e.wantReading()
				}
				return code, "/" + x.Prefix + ": " + reason
			}
		}
	}
	if len(r.waiting) > 0 && !e.hasRoomToWait(size) {
		return coap.ServiceUnavailable, "too many values are waiting for the server to read the gateway's list of end devices (/25)"
	}
	return 0, ""
}

// hasValues reports that any are to be stored, now or later.
func (r *relayedValues) hasValues() bool {
	return r != nil && slices.ContainsFunc(r.EndDevices, func(x nodes.EndDevice) bool { return x.Values != nil })
}

// storeSend stores the values of each end device, and the message for those that wait.
func (e gatewayWork) storeSend(now time.Time, r *relayedValues, m *coap.Message, fx *Effects) {
	for i, x := range r.EndDevices {
		if owner := r.owners[i]; owner != nil {
			e.visit(now, owner, fx, func() { owner.storeSent(now, x.Values.Nodes(), fx) })
		}
	}
	if len(r.waiting) > 0 {
		e.keepWaiting(gateway.Message{Prefixes: r.waiting}, m, fx)
	}
	if i := slices.IndexFunc(r.EndDevices, func(x nodes.EndDevice) bool { return x.Values == nil }); i >= 0 {
		e.reportLostValues(now, r.EndDevices[i].Prefix, "the server has rejected the end device with this prefix", fx)
	}
}

func (e gatewayWork) hasRoomToWait(size int) bool {
	e.state()
	return gateway.HasRoom(e.run().waiting, size)
}

// keepWaiting commits a message whose owner the next reading of /25 will tell.
func (e gatewayWork) keepWaiting(w gateway.Message, m *coap.Message, fx *Effects) {
	s, h := e.state(), &e.shard.handling
	s.Last++
	w.Number, w.Arrival, w.Format, w.Payload = s.Last, h.arrival(h.now), m.ContentFormat(), slices.Clone(m.Payload)
	e.run().waiting = append(e.run().waiting, w)
	e.store().PutWaiting(&w, &fx.Batch)
	e.wantReading()
}

// assignWaiting stores what has waited, the oldest first and at the time of its arrival.
func (e gatewayWork) assignWaiting(now time.Time, c *gateway.Change, fx *Effects) {
	run, assumed := e.run(), map[string]bool{}
	for i := range run.waiting {
		w := &run.waiting[i]
		owners, before := map[string]*member{}, len(w.Prefixes)
		w.Prefixes = slices.DeleteFunc(w.Prefixes, func(prefix string) bool {
			switch x, later := e.state().OwnerOf(w, prefix, c); {
			case later:
				return false
			case x.ID != 0:
				if owners[prefix] = e.member(x); !e.state().IsProven(w, prefix, c) {
					assumed[owners[prefix].reg().EndDevice().DeviceID] = true
				}
			default:
				e.reportLostValues(now, prefix, "the gateway's list of end devices (/25) does not show which end device they belong to", fx)
			}
			return true
		})
		if len(w.Prefixes) < before {
			e.storeWaiting(now, w, owners, fx)
			e.store().PutWaiting(w, &fx.Batch)
		}
	}
	if len(assumed) > 0 {
		e.reportAssumedOwners(now, run.waiting[0].Arrival, slices.Sorted(maps.Keys(assumed)), fx)
	}
	run.waiting = slices.DeleteFunc(run.waiting, func(w gateway.Message) bool { return len(w.Prefixes) == 0 })
}

// storeWaiting decodes a message for its owners. It is acknowledged, so a value of the wrong type costs no other.
func (e gatewayWork) storeWaiting(now time.Time, w *gateway.Message, owners map[string]*member, fx *Effects) {
	m := &coap.Message{Code: coap.Content, Payload: w.Payload}
	if w.Format != lwm2m.FormatNone {
		m.AddUint(coap.OptContentFormat, uint32(w.Format))
	}
	if w.Observed != 0 {
		for _, owner := range owners {
			o := &observe.Observation{Paths: []lwm2m.Path{w.Path}, Format: w.Accept}
			from := originOf(o)
			from.unprompted = true
			e.visit(now, owner, fx, func() { owner.decodeNotification(w.Arrival, o, m, from, fx) })
		}
		return
	}
	all := &nodes.Gateway{Types: lwm2m.Untyped{}, TypesOf: func(prefix string) lwm2m.Types {
		if owner := owners[prefix]; owner != nil {
			return nodes.Lenient{Types: owner.types()}
		}
		return nil
	}}
	reader := e.reader(lwm2m.FormatNone)
	reader.Types = all
	_, _, _ = reader.Decode([]lwm2m.Path{{}}, m) // it was read when it came
	for _, x := range all.EndDevices {
		if owner := owners[x.Prefix]; owner != nil {
			e.visit(now, owner, fx, func() { owner.storeSent(w.Arrival, x.Values.Nodes(), fx) })
		}
	}
}

func (e gatewayWork) reportAssumedOwners(now, since time.Time, deviceIDs []string, fx *Effects) {
	text := fmt.Sprintf("The gateway reported a change of its end devices while values had been waiting since %s. "+
		"If the gateway reassigned a prefix in that time, values may have been stored for the wrong end device. "+
		"Affected end devices: %.500s.",
		since.UTC().Format(time.RFC3339), strings.Join(deviceIDs, ", "))
	event := mapping.Event{Time: mapping.Time{At: now}, Path: gateway.Path, Type: endDeviceAssumed, Text: text}
	fx.Fail(e.record(now, &mapping.Result{Events: []mapping.Event{event}}, fx))
}

func (e gatewayWork) reportLostValues(now time.Time, prefix, why string, fx *Effects) {
	text := fmt.Sprintf("Values that the gateway sent for the end device prefix %.80q were not stored: %s.", prefix, why)
	fx.AddNotice(ReportFailed, e.name(), text)
	fx.Fail(e.raiseBoundAlarm(now, endDeviceValuesLost, 1, text, fx))
}

// ownerOfToken returns the end device whose observation or operation has a token, nil for none.
func (e gatewayWork) ownerOfToken(token []byte) *member {
	if !e.isGateway() || !e.at.Registered {
		return nil
	}
	place, ok := e.state().PlaceOf(token)
	if !ok {
		return nil
	}
	if x := e.entryAt(place); x.Prefix != "" && e.member(x).Owns(token) {
		return e.member(x)
	}
	return nil
}

// endsObservation reports that an error with a token is the end of an observation that was made.
func (m *member) endsObservation(token []byte) bool {
	i := m.reg().Observations.ByToken(token)
	return i >= 0 && !m.reg().Observations[i].Pending
}

// relayResponse hands an answer or a notification to the end device that has its token, and reports that there is one.
func (e gatewayWork) relayResponse(now time.Time, d *Datagram, fx *Effects) bool {
	m := e.ownerOfToken(d.Message.Token)
	if m == nil || !d.Message.Code.IsResponse() {
		return false
	}
	op := m.attempted(d.Message.Token)
	if d.Message.Code == coap.NotFound && m.endsObservation(d.Message.Token) { // so Anjay tells that it has left
		e.noteChange(now)
	}
	// While the directory is outdated, the values of an answer may be another's. Its line is sent again.
	if op == nil || !e.isOutdated() || m.changesDevice(op) {
		e.visit(now, m, fx, func() { m.takeResponse(now, d, fx) })
	}
	return true
}
