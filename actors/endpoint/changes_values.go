package endpoint

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/internal/domain/changelog"
	"dormouse/internal/reading"
)

// recognized records which values of a message are already in the history. A nil map records nothing.
type recognized map[stampedPath]bool

// stampedPath is a resource or an object instance together with a device timestamp in Unix milliseconds.
type stampedPath struct {
	path lwm2m.Path
	at   int64
}

// note records whether a measurement or event that was derived from the value at p was already stored (repeated is
// true). A value counts as a duplicate only if everything derived from it was already stored. Values without a device
// timestamp are ignored.
func (r recognized) note(p lwm2m.Path, when mapping.Time, repeated bool) {
	at := when.Device
	if when.Stamped {
		at = when.At
	}
	if r == nil || at.IsZero() || p.Len() < 2 {
		return
	}
	for _, key := range []stampedPath{{p, at.UnixMilli()}, {p.Prefix(2), at.UnixMilli()}} {
		before, known := r[key]
		r[key] = repeated && (before || !known)
	}
}

// noteEvent records whether the event x was already stored (repeated is true). For a position event, it records the
// same for the latitude, longitude and altitude from which the event was derived.
func (r recognized) noteEvent(x *mapping.Event, repeated bool) {
	r.note(x.Path, x.Time, repeated)
	if x.Position != nil {
		for resource := range uint16(3) {
			r.note(x.Path.Child(resource), x.Time, repeated)
		}
	}
}

func (r recognized) has(p lwm2m.Path, at time.Time) bool {
	if mapping.IsTimestamp(p) { // a timestamp resource is treated like the other values of its instance
		p = p.Prefix(2)
	}
	return r[stampedPath{p, at.UnixMilli()}]
}

// logValues logs the values of a message for data forwarding. It omits values that have arrived before with the same
// timestamp. If a newer message has overtaken this one, it also omits values that have no earlier timestamp, because a
// reader would mistake them for the newest values.
func (e *Endpoint) logValues(arrival time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) {
	set := changelog.ValueSet{
		Source: from.source, Registration: e.reg().Location(e.id), Values: make([]changelog.Value, 0, len(nodes)),
	}
	for _, n := range nodes {
		kind := e.judge(arrival, n.Path, n.At, from).Kind
		at := arrival.Truncate(time.Millisecond)
		stamp := timeOf(arrival, n.At).Stamp
		if stamp != 0 {
			at = time.Unix(0, stamp)
		}
		repeated := stamp != 0 && from.source != changelog.ReadResponse &&
			(kind == reading.Repeat || from.recognized.has(n.Path, at))
		misplaced := from.overtaken && (stamp == 0 || stamp == e.values[n.Path].Stamp)
		if !repeated && !misplaced {
			set.Values = append(set.Values, changelog.Value{Path: n.Path, Value: n.Value, Time: at})
		}
	}
	e.subject(arrival).LogValues(&fx.Batch, &set)
}
