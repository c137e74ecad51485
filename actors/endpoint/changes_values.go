package endpoint

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/internal/changelog"
)

// readings say whether the history has found the values of a message to be repeats. A nil map
// notes nothing.
type readings map[reading]bool

// reading is a resource or an object instance at a time of the device, in Unix milliseconds.
type reading struct {
	path lwm2m.Path
	at   int64
}

// note takes what the history says about an item that the value at p has caused. A value is a
// repeat only if all of its items are.
func (r readings) note(p lwm2m.Path, when mapping.Time, repeated bool) {
	at := when.Device
	if when.Stamped {
		at = when.At
	}
	if r == nil || at.IsZero() || p.Len() < 2 {
		return
	}
	for _, key := range []reading{{p, at.UnixMilli()}, {p.Prefix(2), at.UnixMilli()}} {
		before, known := r[key]
		r[key] = repeated && (before || !known)
	}
}

// noteEvent is note for an event. That of a position stands for its three coordinates.
func (r readings) noteEvent(x *mapping.Event, repeated bool) {
	if r.note(x.Path, x.Time, repeated); x.Position != nil {
		for resource := range uint16(3) {
			r.note(x.Path.Child(resource), x.Time, repeated)
		}
	}
}

// logValues logs the values of a message, but not those that the device has sent before with the
// same time. It must come before they are kept as last values.
func (e *Endpoint) logValues(now time.Time, nodes []lwm2m.Node, source changelog.Source, seen readings, fx *Effects) {
	set := changelog.ValueSet{Source: source, Registration: e.reg().Location(e.id), Values: make([]changelog.Value, 0, len(nodes))}
	for _, n := range nodes {
		v := stampedAt(now, n.At)
		if v.Stamped && source != changelog.ReadResponse && e.isRepeatedValue(n, v, seen) {
			continue
		}
		at := v.Time()
		if at.Equal(now) {
			at = now.Truncate(time.Millisecond)
		}
		set.Values = append(set.Values, changelog.Value{Path: n.Path, Value: n.Value, Time: at})
	}
	e.subject(now).LogValues(&fx.Batch, &set)
}

// isRepeatedValue reports that the history or the last value has n already. v has the time of n.
func (e *Endpoint) isRepeatedValue(n lwm2m.Node, v *LastValue, seen readings) bool {
	key := reading{n.Path, v.At.UnixMilli()}
	if mapping.IsTimestamp(n.Path) { // it goes with the values of its instance
		key.path = n.Path.Prefix(2)
	}
	last, known := e.values[n.Path]
	sameTime := last.byDevice() && last.moment == v.moment() || e.ahead[n.Path] == v.At.UnixNano()
	return seen[key] || known && sameTime && last == newKnownValue(last.moment, n.Value)
}
