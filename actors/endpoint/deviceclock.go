package endpoint

import (
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/reading"
)

// noteSetbacks marks each last known value that is dated after the message's newest reading of its resource. The mark
// shows that the value may be out of date, and disappears when the value is replaced. If a message is stored in parts, nodes
// is one part, and only the part that has the newest reading counts.
func (e *Endpoint) noteSetbacks(arrival time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) {
	if from.readings == nil || e.shard.Env.FormatLevel() < format.Ninth {
		return
	}
	message := e.delivery(arrival, from)
	var behind []lwm2m.Path
	for p, r := range from.readings {
		isNewest := func(n lwm2m.Node) bool { return n.Path == p && absoluteStamp(arrival, n.At) == r.Newest() }
		if r.IsBehind(arrival.UnixNano(), message) && slices.ContainsFunc(nodes, isNewest) {
			behind = append(behind, p)
		}
	}
	slices.SortFunc(behind, lwm2m.Path.Compare) // keep the order of the effects deterministic
	var stamps newestStamps
	if len(behind) > 0 {
		stamps = e.newestStamps(arrival, from.readings)
	}
	for _, p := range behind {
		e.noteSetback(p, arrival.UnixNano(), from.readings[p], stamps, fx)
	}
}

// noteSetback counts a message in the setback of the resource p. If the setback has lasted, it sets r.IsSetBack.
func (e *Endpoint) noteSetback(p lwm2m.Path, arrival int64, r *resourceReadings, stamps newestStamps, fx *Effects) {
	key := wire.ValueKey(e.id, p)
	record, _, err := e.shard.state().Get(e.shard.ID, wire.ClassValue, key, nil)
	fx.Fail(err)
	v, err := ParseLastValue(record)
	if err != nil || v.Received.UnixMilli() != time.Unix(0, r.Last.Arrival).UnixMilli() {
		return // the record is damaged, or this event has replaced it
	}
	if stamps.hasLater(r.Last.Order(), v.setback.First.Arrival) { // the clock is not behind, so this is a late upload
		v.setback = reading.Setback{}
	}
	v.setback = v.setback.After(reading.Time{Stamp: r.Newest(), Arrival: arrival})
	r.IsSetBack = v.setback.IsLasting(arrival)
	fx.Batch.Put(wire.ClassValue, key, v.Append(nil))
}

// newestStamps has the distinct times of a device's newest readings with timestamps, across all of its resources.
type newestStamps map[reading.Time]bool

func (e *Endpoint) newestStamps(arrival time.Time, message readings) newestStamps {
	all := newestStamps{}
	for _, v := range e.values {
		all[v.Time] = true
	}
	for _, r := range message {
		all[reading.Time{Stamp: r.Newest(), Arrival: arrival.UnixNano()}] = true
	}
	return all
}

// hasLater reports whether a reading that has arrived at the time since or later is dated after the time stamp.
func (all newestStamps) hasLater(stamp, since int64) bool {
	for t := range all {
		if t.Arrival >= since && t.Stamp > stamp {
			return true
		}
	}
	return false
}

// rememberStoppedClock is called for a last known value that is being erased. If that value shows that the device's
// clock stands still, the contact record keeps this fact, so that the device's next readings are not taken for erased ones.
func (e *Endpoint) rememberStoppedClock(v *LastValue) {
	if v.HasStoppedClock() && e.shard.Env.FormatLevel() >= format.Ninth {
		e.at.StoppedAt = v.At.UnixNano()
		e.saveContact = true
	}
}
