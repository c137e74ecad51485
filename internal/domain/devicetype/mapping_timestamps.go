package devicetype

import (
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/notation"
	"dormouse/internal/domain/reading"
)

// IsTimestamp reports whether p is a resource that holds the time at which its object instance's values
// were measured: resource 5518, or /6/x/5 in the Location object.
func IsTimestamp(p lwm2m.Path) bool {
	return p.Len() == 3 && (p.Resource() == timestamp || p.Object() == location && p.Resource() == locationTimestamp)
}

func isFraction(p lwm2m.Path) bool { return p.Len() == 3 && p.Resource() == fractionalTimestamp }

// fraction converts the value of resource 6050 (Fractional Timestamp) to a duration. It returns 0
// unless the value is at least 0 and less than 1 second.
func fraction(v lwm2m.Value) time.Duration {
	if f, err := v.As(lwm2m.KindFloat); err == nil && f.Float64() >= 0 && f.Float64() < 1 {
		return time.Duration(f.Float64() * float64(time.Second))
	}
	return 0
}

// InstanceTime returns the measurement time that the object instance of p reports in its timestamp resources,
// or the zero time if it reports none. The callback value looks up a resource's value.
func InstanceTime(p lwm2m.Path, value func(lwm2m.Path) (lwm2m.Value, bool)) (at time.Time) {
	if p.Len() < 3 {
		return at
	}
	instance := p.Prefix(2)
	for _, resource := range [...]uint16{timestamp, locationTimestamp} {
		if v, ok := value(instance.Child(resource)); ok && IsTimestamp(instance.Child(resource)) {
			at, _ = notation.Time(v)
		}
	}
	if v, ok := value(instance.Child(fractionalTimestamp)); ok && !at.IsZero() {
		return at.Add(fraction(v))
	}
	return at
}

// readings holds the values of one object instance's timestamp resources, in message order.
type readings struct {
	times     []time.Time // zero for a value that is not a valid time
	fractions []time.Duration
	leading   bool // each timestamp precedes the values that it applies to
	passed    int  // the number of timestamps that ApplyTimestamps has processed
}

// ApplyTimestamps fills in missing timestamps of values, using the time that each value's object instance
// reports in resources 5518 and 6050, or in /6/x/5.
//
// If deviceTime is false, only buffered history gets timestamps. Buffered history is recognized by an
// instance having several timestamps in the message. ApplyTimestamps never modifies nodes, and returns a copy
// if it needs to make changes.
func ApplyTimestamps(now time.Time, nodes []lwm2m.Node, deviceTime bool) []lwm2m.Node {
	found := 0
	for i := range nodes {
		if nodes[i].At == 0 && IsTimestamp(nodes[i].Path) {
			found++
		}
	}
	if found == 0 || found == 1 && !deviceTime {
		return nodes
	}
	instances, counts := findReadings(nodes)
	nodes = slices.Clone(nodes)
	passed := map[lwm2m.Path]int{}
	for i := range nodes {
		n := &nodes[i]
		r := instances[n.Path.Prefix(2)]
		if n.At != 0 || n.Path.Len() < 3 || len(r.times) == 0 || len(r.times) == 1 && !deviceTime {
			continue
		}
		if at := r.timeOf(n.Path, passed[n.Path], counts[n.Path]); reading.Trusted(at, now) {
			n.At = lwm2m.Stamp(at.UnixNano())
		}
		passed[n.Path]++
	}
	return nodes
}

// findReadings collects the timestamp resources of each object instance, and counts the values of each
// path. It ignores values that already have a timestamp.
func findReadings(nodes []lwm2m.Node) (instances map[lwm2m.Path]*readings, counts map[lwm2m.Path]int) {
	instances = map[lwm2m.Path]*readings{}
	counts = map[lwm2m.Path]int{}
	for _, n := range nodes {
		if n.At != 0 || n.Path.Len() < 3 {
			continue
		}
		counts[n.Path]++
		r := instances[n.Path.Prefix(2)]
		if r == nil {
			r = &readings{leading: IsTimestamp(n.Path)}
			instances[n.Path.Prefix(2)] = r
		}
		if IsTimestamp(n.Path) {
			at, _ := notation.Time(n.Value)
			r.times = append(r.times, at)
		} else if isFraction(n.Path) {
			r.fractions = append(r.fractions, fraction(n.Value))
		}
	}
	return instances, counts
}

// timeOf returns the timestamp for value number k of the resource p, in a message that has count values for
// p. If the object instance has as many timestamps as values, they are paired in order. Otherwise the value
// gets the timestamp next to it in the message.
func (r *readings) timeOf(p lwm2m.Path, k, count int) time.Time {
	if IsTimestamp(p) {
		r.passed++
	}
	switch {
	case count == len(r.times):
	case r.leading:
		k = r.passed - 1
	default:
		k = min(r.passed, len(r.times)-1)
	}
	if len(r.fractions) == len(r.times) {
		return r.times[k].Add(r.fractions[k])
	}
	return r.times[k]
}
