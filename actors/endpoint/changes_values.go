package endpoint

import (
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
)

// recognized tracks which values of a message are duplicates of data that is already stored. A nil map turns the
// tracking off.
type recognized map[stampedPath]bool

// stampedPath is a resource or an object instance together with a device timestamp in Unix milliseconds.
type stampedPath struct {
	path lwm2m.Path
	at   int64
}

// note records whether a measurement or event derived from the value at path p was a duplicate. The value itself counts
// as a duplicate only if all calls for it say so. Values without a device timestamp are ignored.
func (r recognized) note(p lwm2m.Path, when devicetype.Time, repeated bool) {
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

// noteEvent records whether the event x was a duplicate of a stored event. For a position event, the result also
// applies to its latitude, longitude and altitude values.
func (r recognized) noteEvent(x *devicetype.MappedEvent, repeated bool) {
	r.note(x.Path, x.Time, repeated)
	if x.Position != nil {
		for resource := range uint16(3) {
			r.note(x.Path.Child(resource), x.Time, repeated)
		}
	}
}

func (r recognized) has(p lwm2m.Path, at time.Time) bool {
	if devicetype.IsTimestamp(p) { // a timestamp resource is treated like the other values of its instance
		p = p.Prefix(2)
	}
	return r[stampedPath{p, at.UnixMilli()}]
}

// logValues writes the resource values of a message to the change log, from which they are forwarded to external
// systems. It omits duplicates, and out-of-order values that could be mistaken for the newest ones.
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
		// If a newer message has overtaken this one, only a timestamp of its own shows a reader that a value is older.
		misplaced := from.overtaken && (stamp == 0 || stamp == e.values[n.Path].Stamp)
		if !repeated && !misplaced {
			set.Values = append(set.Values, changelog.Value{Path: n.Path, Value: n.Value, Time: at})
		}
	}
	e.subject(arrival).LogValues(&fx.Batch, &set)
}
