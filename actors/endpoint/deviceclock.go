package endpoint

import (
	"hash/crc32"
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
	var behind []lwm2m.Node
	for p, r := range from.readings {
		isNewest := func(n lwm2m.Node) bool { return n.Path == p && absoluteStamp(arrival, n.At) == r.Newest() }
		if !r.IsBehind(arrival.UnixNano(), message) {
			continue
		}
		newest := slices.IndexFunc(nodes, isNewest)
		if newest >= 0 {
			behind = append(behind, nodes[newest])
		}
	}
	lwm2m.SortNodes(behind) // keep the order of the effects deterministic
	var stamps newestStamps
	if len(behind) > 0 {
		stamps = e.newestStamps(arrival, from.readings)
	}
	for _, n := range behind {
		e.noteSetback(n, arrival.UnixNano(), from.readings[n.Path], stamps, fx)
	}
}

// noteSetback counts a message in the setback of a resource, whose newest reading in that message is n. If the setback
// has lasted, it sets r.IsSetBack.
func (e *Endpoint) noteSetback(n lwm2m.Node, arrival int64, r *resourceReadings, stamps newestStamps, fx *Effects) {
	key := wire.ValueKey(e.id, n.Path)
	record, _, err := e.shard.state().Get(e.shard.ID, wire.ClassValue, key, nil)
	fx.Fail(err)
	v, err := ParseLastValue(record)
	if err != nil || v.Received.UnixMilli() != time.Unix(0, r.Last.Arrival).UnixMilli() {
		return // the record is damaged, or this event has replaced it
	}
	if stamps.hasLater(r.Last.Order(), v.setback.First.Arrival) { // the clock is not behind, so this is a late upload
		v.setback = reading.Setback{}
	}
	v.setback = v.setback.After(&r.Resource, arrival, crc32.ChecksumIEEE(lwm2m.AppendValue(nil, n.Value)))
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

// rememberStoppedClock is called for each last known value when the data before until is erased. If the value, or the
// messages that were dated before it, show that the device's clock stands still, the contact record keeps this fact, so
// that the device's next readings are not taken for erased ones.
func (e *Endpoint) rememberStoppedClock(v *LastValue, until time.Time) {
	switch {
	case e.shard.Env.FormatLevel() < format.Ninth:
		return
	case v.setback.Doubt == reading.Still && v.setback.First.Stamp < until.UnixNano():
		e.at.StoppedAt = v.setback.First.Stamp
	case v.HasStoppedClock() && v.isBefore(until):
		e.at.StoppedAt = v.At.UnixNano()
	default:
		return
	}
	e.saveContact = true
}
