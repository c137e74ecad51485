package endpoint

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/internal/domain/changelog"
	"dormouse/internal/reading"
)

// recognized says which values of a message the history has already. A nil map notes nothing.
type recognized map[stampedPath]bool

// stampedPath is a resource or an object instance at a time of the device, in Unix milliseconds.
type stampedPath struct {
	path lwm2m.Path
	at   int64
}

// note takes what the history says about an item that the value at p has caused. A value is
// recognized only if all of its items are.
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

// noteEvent is note for an event. That of a position stands for its three coordinates.
func (r recognized) noteEvent(x *mapping.Event, repeated bool) {
	if r.note(x.Path, x.Time, repeated); x.Position != nil {
		for resource := range uint16(3) {
			r.note(x.Path.Child(resource), x.Time, repeated)
		}
	}
}

func (r recognized) has(p lwm2m.Path, at time.Time) bool {
	if mapping.IsTimestamp(p) { // it goes with the values of its instance
		p = p.Prefix(2)
	}
	return r[stampedPath{p, at.UnixMilli()}]
}

// logValues logs the values of a message for data out. It leaves out what came before with the
// same time, and overtaken values without an earlier time, which a reader would take for the newest.
func (e *Endpoint) logValues(now time.Time, nodes []lwm2m.Node, from *origin, stored recognized, fx *Effects) {
	set := changelog.ValueSet{Source: from.source, Registration: e.reg().Location(e.id), Values: make([]changelog.Value, 0, len(nodes))}
	for _, n := range nodes {
		kind, at := e.judge(now, n.Path, n.At, from).Kind, now.Truncate(time.Millisecond)
		stamp := timeOf(now, n.At).Stamp
		if stamp != 0 {
			at = time.Unix(0, stamp)
		}
		repeated := stamp != 0 && from.source != changelog.ReadResponse && (kind == reading.Repeat || stored.has(n.Path, at))
		misplaced := from.overtaken && (stamp == 0 || stamp == e.values[n.Path].Stamp)
		if !repeated && !misplaced {
			set.Values = append(set.Values, changelog.Value{Path: n.Path, Value: n.Value, Time: at})
		}
	}
	e.subject(now).LogValues(&fx.Batch, &set)
}
