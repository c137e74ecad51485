package alarmrule

import (
	"slices"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/reading"
)

// A rule with a Field evaluates a field that a decoder extracts from the payloads at the rule's path,
// instead of evaluating the payloads themselves.

// ReadsField reports whether the alarm rule evaluates k, a field that a payload decoder produces.
func (d *Definition) ReadsField(k decoder.FieldKey) bool {
	return d.Field == k.Name && d.Path.Matches(k.Path)
}

// FieldValues selects the readings of the rule's field from a decoded payload, and returns them as
// input for Judge.Readings.
func (r *Rule) FieldValues(news []decoder.News) (values []Value) {
	for _, field := range news {
		for i := 0; i < len(field.Readings) && r.ReadsField(field.FieldKey); i++ {
			x := &field.Readings[i]
			values = append(values, Value{Path: field.Path, Value: x.Value, Time: r.timeOfField(x.Time), AfterGap: x.AfterGap})
		}
	}
	return values
}

// timeOfField makes sure that a reading from a payload decoder is ordered by its own timestamp, even if that
// is in the future. Normally, a reading with a future timestamp is ordered by its arrival time. A meter whose
// clock runs on local time could then have several hours of readings count as simultaneous. For rules that
// detect silence, t is returned unchanged.
func (r *Rule) timeOfField(t reading.Time) reading.Time {
	if r.Measure != OfSilence {
		t.Arrival = max(t.Arrival, t.Stamp+1)
	}
	return t
}

// lastValues returns the device's last known values of the resource or decoded field that the rule
// evaluates. The result may contain other values too.
func (r *Rule) lastValues(d Device) (values []Value) {
	if r.Field == "" {
		return d.LastValues(r.Source().path.Object())
	}
	for _, f := range d.LastFields() {
		if !r.ReadsField(f.FieldKey) {
			continue
		}
		v := Value{Path: f.Path, Value: f.Value, Time: r.timeOfField(f.Time)}
		if i := slices.IndexFunc(values, func(other Value) bool { return other.Path == v.Path }); i < 0 {
			values = append(values, v)
		} else if values[i].Arrival < v.Arrival { // another decoder has taken over the payloads at this path
			values[i] = v
		}
	}
	return values
}

// decodingTime is how long a payload may wait to be decoded before its fields are regarded as missing.
const decodingTime = time.Minute

// isLeftOut reports whether the decoded field that the alarm rule evaluates was missing from the device's
// latest payloads. The argument last is the field's last value. If so, that value may be stale even though
// the server observes the resource that carries the payloads.
func (r *Rule) isLeftOut(d Device, last sample) bool {
	return r.Field != "" && slices.ContainsFunc(d.LastValues(last.path.Object()), func(payload Value) bool {
		return payload.Path == last.path && payload.Arrival > last.Arrival+int64(decodingTime)
	})
}

// source returns a description of the value that the rule evaluates: path itself, or "field of path"
// for a decoded field.
func (d *Definition) source(path string) string {
	if d.Field == "" {
		return path
	}
	return d.Field + " of " + path
}

// WithLocation lets alarm rules on positions apply to a device whose position comes from a payload decoder,
// which isLocated indicates. For such a device, it returns the object list with the Location object added,
// for use as the result of Subject.Objects. The added object has no instance, so the server does not try to
// observe it.
func WithLocation(objects []link.Object, isLocated bool) []link.Object {
	if !isLocated {
		return objects
	}
	return append(slices.Clip(objects), link.Object{Path: lwm2m.NewPath(decoder.Location)})
}
