package decoder

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
	"dormouse/internal/util/human"
)

// The size limits for the data decoded from one payload, which has to fit into a single atomic write to the
// store.
const (
	MaxResultItems = 10_000  // measurements and events together; also the number of distinct fields
	maxBytes       = 4 << 20 // the total size of their names and texts
	maxWarnings    = 10
	maxText        = 200 // the length of a warning, in bytes
)

// Payload holds the metadata of a payload to be decoded: its origin, its time and its decoder.
type Payload struct {
	ID      ids.Operation // the ID of the decoding job
	Decoder string
	Path    lwm2m.Path
	At      time.Time // the time of the resource value that carried the payload
	Old     bool      // the resource already had a newer value
}

// Arrival returns the time at which the server received the payload.
func (p *Payload) Arrival() time.Time { return p.ID.Time().UTC() }

// Result holds the measurements, events, positions and fields decoded from one payload. It is
// immutable.
type Result struct {
	Payload
	Measurements []devicetype.MappedMeasurement
	Events       []devicetype.MappedEvent
	Fixes        []Fix    // sorted oldest first
	Fields       []*Field // in the order in which they were found
	Warnings     []string

	output    *Output
	source    lwm2m.Path // the resource to which the fields belong
	intervals span       // the time range covered by a meter payload
}

// Column identifies the measurement series in which the values of a decoded field are stored.
type Column struct{ Type, Fragment, Series string }

func columnOf(m *devicetype.Measurement) Column { return Column{m.Type, m.Fragment, m.Series} }

// Field is one named field of a decoded payload, with all of its values.
type Field struct {
	Name     string
	Example  string // the field's first value, as JSON
	Count    int    // the number of values
	readings []Reading

	to        devicetype.Mapping
	byDefault bool
	column    Column // zero until a value has been stored as a measurement
	unit      string
	role      string // a special use of the field, such as "the time" or "the position"
	unstored  unstored
}

// Reading is one value of a decoded field, with its time.
type Reading struct {
	Value lwm2m.Value // the numeric value; the zero Value if it is not a number
	reading.Time
	AfterGap bool // preceding readings are missing

	said   lwm2m.Value // the original value, before conversion to a number
	when   devicetype.Time
	period time.Duration // the length of a meter's intervals; 0 if unknown
}

// item is a group of decoded values that share one time.
type item struct {
	when   devicetype.Time
	period time.Duration
	first  int // the index in Result.Measurements at which the item's measurements begin
}

// value is the decoded value of one field in one item.
type value struct {
	lwm2m.Value
	number   series.Number
	isNumber bool
	unit     string
	members  platform.Fragments // extra JSON fields for the event that the value produces

	isExplained bool // a warning already explains why the value is not a number
}

// builder accumulates a Result while a payload is being converted.
type builder struct {
	Result
	instance lwm2m.Path // the path whose instance IDs are used to name series
	fields   map[string]*Field
	taken    map[Column]bool
	bytes    int
}

func (o *Output) newBuilder(p Payload) *builder {
	b := &builder{Result: Result{Payload: p, source: p.Path, output: o}, instance: p.Path, fields: map[string]*Field{}, taken: map[Column]bool{}}
	for _, m := range o.fields {
		if m.Measurement != nil {
			b.taken[columnOf(m.Measurement)] = true
		}
	}
	return b
}

func (b *builder) warn(format string, args ...any) {
	if len(b.Warnings) == maxWarnings {
		return
	}
	if text := human.ClipBytes(fmt.Sprintf(format, args...), maxText); !slices.Contains(b.Warnings, text) {
		b.Warnings = append(b.Warnings, text)
	}
}

// field returns the decoded [Field] with the given name, creating it on first use, and increments its count
// of values. The callback example supplies a sample value, and is called only for a new field.
func (b *builder) field(name string, example func() string) *Field {
	f := b.fields[name]
	if f == nil {
		f = &Field{Name: name, Example: human.ClipBytes(example(), maxText), byDefault: true}
		if m := b.output.fields[name]; m != nil {
			f.to = *m
			f.byDefault = false
		}
		b.fields[name] = f
		b.Fields = append(b.Fields, f)
	}
	f.Count++
	return f
}

// ownTime validates a timestamp found in the decoded data, and returns the time to store. If the timestamp is
// implausible, ownTime adds a warning and returns the time of the payload instead. Where possible, the
// rejected timestamp is still recorded as the device's time.
func (b *builder) ownTime(field string, at time.Time) devicetype.Time {
	at = at.UTC().Truncate(time.Millisecond)
	if reading.Trusted(at, b.Arrival()) {
		return devicetype.Time{At: at, Stamped: true}
	}
	b.warn("%s contains a time before 2001 or more than a day in the future, so the data is stored with the time of the payload.", field)
	if at.Unix() <= 0 || at.UnixMilli() > series.MaxTime {
		at = time.Time{}
	}
	return devicetype.Time{At: b.At, Device: at, Unproven: true}
}

// timeOf returns the time by which a decoded reading is ordered among other readings. The reading is treated
// as having a device timestamp in two cases: if it has its own time, or if the payload's time is more than a
// second before the payload's arrival. The second case covers payloads from a device's log.
func (r *Result) timeOf(when devicetype.Time) reading.Time {
	if when.Stamped || r.Arrival().Sub(when.At) > time.Second {
		return reading.TimeOf(when.At, r.Arrival())
	}
	return reading.Time{Arrival: r.Arrival().UnixNano()}
}

func (b *builder) newItem(when devicetype.Time) *item {
	return &item{when: when, first: len(b.Measurements)}
}

// add applies the mapping of the decoded field f to the value v, producing a measurement, an event and a
// reading as configured. The value belongs to an item, a group of values that share one time. All values of
// an item must be added consecutively.
func (b *builder) add(it *item, f *Field, v value) {
	text := b.output.texts[f.Name]
	wantsSeries := text != nil && f.role == "" || f.byDefault && !f.to.Maps()
	if v.isNumber && wantsSeries && f.to.Measurement == nil {
		f.to.Measurement = b.defaultSeries(f.Name)
	}
	switch {
	case v.isNumber && f.to.Measurement != nil:
		b.measure(it, f, v)
	case v.isNumber, v.isExplained:
	case text != nil && len(text.numbers) > 0:
		b.warn(`%s has the text %.40q, which is not listed in its "numbers", so it is not stored as a measurement.`, f.Name, v.Text())
	case text != nil, f.to.Measurement != nil:
		b.warn("%s is not a number, so it is not stored as a measurement.", f.Name)
	}
	if e := f.to.Event; e != nil {
		event := devicetype.MappedEvent{
			Time: it.when, Path: b.instance, Value: v.Value, Members: v.members,
			Type: devicetype.Expand(e.Type, b.instance.Instance()), Text: devicetype.Text(e.Text, b.instance, v.Value, f.to.Alarm),
		}
		b.Events = append(b.Events, event)
		b.bytes = b.bytes + len(event.Type) + len(event.Text)
	}
	if f.to.Maps() {
		x := Reading{Time: b.timeOf(it.when), said: v.Value, when: it.when, period: it.period}
		if v.isNumber {
			x.Value = numberValue(v.number)
		}
		f.readings = append(f.readings, x)
	}
}

// plainName replaces each character that is not allowed in a fragment name or a series name with an
// underscore.
func plainName(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune("., {}", r) || !unicode.IsPrint(r) {
			return '_'
		}
		return r
	}, name)
}

// defaultSeries returns the measurement mapping for a field that the output does not map explicitly. If
// another field already uses the series name, it appends a hash to the name and adds a warning.
func (b *builder) defaultSeries(field string) *devicetype.Measurement {
	kind := cmp.Or(b.output.kind, b.Decoder)
	name := plainName(cmp.Or(strings.TrimPrefix(strings.ReplaceAll(field, itemSuffix, ""), "."), "value"))
	m := &devicetype.Measurement{Type: kind, Fragment: plainName(kind), Series: name}
	if slices.Contains([]string{"id", "self", "source", "time", "type"}, kind) { // these are reserved field names of a measurement
		m.Fragment += "_"
	}
	if b.taken[columnOf(m)] {
		m.Series = fmt.Sprintf("%s_%08x", name, uint32(hash(field)))
		b.warn("%s is stored as the series %s, because another field already uses %s. Choose a series name in output.fields.", field, m.Series, name)
	}
	b.taken[columnOf(m)] = true
	return m
}

// noMappings is an empty devicetype.Set. It exists so that the series of decoded fields can be named with
// Set.SeriesName, in the same way as the series of resources.
var noMappings = new(devicetype.Set)

// measure adds the decoded number v to a measurement of the item (a group of values that share one time). It
// uses the measurement type that the field f maps to, and starts a new measurement if no existing one can
// take the field's series.
func (b *builder) measure(it *item, f *Field, v value) {
	to := f.to.Measurement
	p := b.instance
	f.unit = cmp.Or(to.Unit, v.unit)
	if f.column == (Column{}) {
		f.column.Type = devicetype.Expand(to.Type, p.Instance())
		f.column.Fragment, f.column.Series = noMappings.SeriesName(to, p, p.Instance() == 0 && p.ResourceInstance() == 0)
	}
	one := series.Series{Fragment: f.column.Fragment, Name: f.column.Series, Unit: f.unit}
	i := it.first
	for i < len(b.Measurements) && !takes(&b.Measurements[i].Shape, f.column) {
		i++
	}
	if i == len(b.Measurements) {
		b.Measurements = append(b.Measurements, devicetype.MappedMeasurement{Time: it.when, Shape: series.Shape{Type: f.column.Type}})
		b.bytes += len(f.column.Type)
	}
	m := &b.Measurements[i]
	m.Shape.Series = append(m.Shape.Series, one)
	m.Values = append(m.Values, v.number)
	b.bytes += len(one.Fragment) + len(one.Name) + len(one.Unit)
}

func takes(s *series.Shape, c Column) bool {
	isSame := func(one series.Series) bool { return one.Name == c.Series && one.Fragment == c.Fragment }
	return s.Type == c.Type && len(s.Series) < series.MaxSeries && !slices.ContainsFunc(s.Series, isSame)
}

func (b *builder) isFull() bool {
	return max(len(b.Measurements)+len(b.Events)+len(b.Fixes), len(b.Fields)) > MaxResultItems || b.bytes > maxBytes
}

func compareTimes(a, b devicetype.Time) int {
	return cmp.Or(a.At.Compare(b.At), a.Device.Compare(b.Device))
}

// finish sorts the readings, positions and events by time, and returns the Result. It returns an error
// if the result exceeds its limits.
func (b *builder) finish() (*Result, error) {
	if b.isFull() {
		return nil, fmt.Errorf("the result has more than %d items, or more than %d MiB of names and texts", MaxResultItems, maxBytes>>20)
	}
	for _, f := range b.Fields {
		slices.SortStableFunc(f.readings, func(a, b Reading) int { return compareTimes(a.when, b.when) })
		for i := 1; i < len(f.readings) && f.column != (Column{}); i++ {
			x, y := &f.readings[i-1], &f.readings[i]
			if compareTimes(x.when, y.when) == 0 && !x.when.Unproven && scopeOf(f.Name) != "" {
				b.warn(`%s has several values with the same timestamp. If they belong to different series, `+
					`set "name" for the array in output.lists.`, f.Name)
				break
			}
		}
	}
	slices.SortStableFunc(b.Fixes, func(a, b Fix) int { return compareTimes(a.Event.Time, b.Event.Time) })
	hasTimedFix := slices.ContainsFunc(b.Fixes, func(f Fix) bool { return f.Event.Stamped })
	for i := range b.Fixes {
		if hasTimedFix && !b.Fixes[i].Event.Stamped {
			b.Fixes[i].Nodes = nil
		}
	}
	slices.SortStableFunc(b.Events, func(a, b devicetype.MappedEvent) int { return compareTimes(a.Time, b.Time) })
	return &b.Result, nil
}
