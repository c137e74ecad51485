package decoder

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/omameter"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/rule"
)

// Meter decodes a raw payload of the OMA meter objects into a [Result]. The payload itself says which meter
// object or event it describes, so the decoded fields do not depend on the resource through which it arrived.
func (o *Output) Meter(p Payload, raw []byte) (*Result, error) {
	said, err := omameter.Parse(raw)
	if err != nil {
		return nil, err
	}
	b := o.newBuilder(p)
	b.source = lwm2m.Path{}
	b.instance = lwm2m.Path{}
	if len(said.Blocks) > 0 {
		b.source = lwm2m.NewPath(said.Object, said.Instance, omameter.LatestIntervals)
	}
	seen := map[int64][]series.Number{} // the values at each time, to skip duplicates in overlapping blocks
	for _, block := range said.Blocks {
		b.addIntervals(fmt.Sprintf("%d_%d", said.Object, said.Instance), &block, seen)
	}
	for _, entry := range said.Entries {
		b.addState(&said, &entry)
	}
	if p.Path.Resource() == omameter.History { // a user requested past data, which must not affect the state of regular uploads
		b.intervals = span{}
		for _, f := range b.Fields {
			f.readings = nil
		}
	}
	return b.finish()
}

// addIntervals adds one block of a meter's periodic readings to the result. The map seen holds the values by
// time, and is used to skip a reading that repeats the same values for the same time.
func (b *builder) addIntervals(field string, block *omameter.Block, seen map[int64][]series.Number) {
	for i := 0; i < len(block.Values) && !b.isFull(); i++ {
		at := block.Time + int64(i)*block.Period
		if slices.Equal(seen[at], block.Values[i]) {
			continue
		}
		seen[at] = block.Values[i]
		it := b.newItem(b.ownTime(field, time.Unix(at, 0)))
		it.period = time.Duration(block.Period) * time.Second
		if it.when.Stamped {
			b.intervals.extend(at, block.Period)
		}
		for n, number := range block.Values[i][:min(len(block.Values[i]), MaxResultItems+1)] {
			name := field
			if n > 0 {
				name += "_" + strconv.Itoa(n)
			}
			b.add(it, b.field(name, number.String), value{Value: numberValue(number), number: number, isNumber: true})
		}
	}
}

var isSet, _ = rule.New(lwm2m.KindInteger, rule.Number, rule.EqualsNot, "0")

// addState adds one event reported by a meter to the result. If the decoder's output settings have no mapping
// for the event, it is stored as an event by default. It then also raises or clears an alarm according to its
// state, unless it comes from the meter's event log.
func (b *builder) addState(said *omameter.Payload, e *omameter.Entry) {
	name := "meter_" + strconv.Itoa(said.Code)
	state := series.Int(e.State)
	f := b.field(name, state.String)
	if f.byDefault && !f.to.Maps() {
		text := fmt.Sprintf("The meter reports code %d with the state %s.", said.Code, devicetype.ValuePlaceholder)
		f.to.Event = (&devicetype.Event{Type: name, Text: text})
		if said.Kind != omameter.EventLog {
			f.to.Alarm = &devicetype.Alarm{Type: name, Text: text, Severity: series.Major.String(), Status: series.Active.String(), When: isSet}
		}
	}
	values, _ := json.Marshal(append([]series.Number{}, e.Values...)) // numbers always have JSON
	members := platform.Fragments{{Name: "state", Raw: state.AppendText(nil)}, {Name: "values", Raw: values}}
	b.add(b.newItem(b.ownTime(name, time.Unix(e.Time, 0))), f, value{Value: lwm2m.Integer(e.State), number: state, isNumber: true, members: members})
}

// span describes the intervals in a meter payload: the end times of the first and the last interval in
// Unix seconds, and the length of the first interval in seconds.
type span struct{ first, last, period int64 }

func (s *span) extend(at, period int64) {
	s.last = max(s.last, at)
	if s.first == 0 || at < s.first {
		s.first = at
		s.period = period
	}
}

// The limits on asking meters to resend missing intervals.
const (
	maxMeters   = 64 // meter instances tracked per device
	refillEvery = 24 * time.Hour
)

// meter tracks which intervals one meter instance has delivered. Times are Unix seconds.
type meter struct {
	path     lwm2m.Path
	newest   int64
	from, to int64 // the range of missing intervals that have not been requested; 0 if there is none
	asked    int64
}

// isGap reports whether at least one meter reading is missing between two readings. The argument step is the
// time between them, and period is the regular interval. A deviation of up to half a period is tolerated.
func isGap(step, period int64) bool { return period > 0 && step > period+period/2 }

// Refill detects missing readings of a meter and asks the meter to resend them. It records any gap between
// the intervals received earlier and those in r. At most once a day, it requests the missing intervals
// through the callback write. The callback must queue an LwM2M Write of the given time to the given path, and
// report whether it succeeded.
func (s *State) Refill(now time.Time, r *Result, write func(lwm2m.Path, time.Time) bool) {
	got := r.intervals
	i := slices.IndexFunc(s.meters, func(m meter) bool { return m.path == r.source })
	if got.first == 0 || i < 0 && len(s.meters) == maxMeters {
		return
	}
	if i < 0 {
		i = len(s.meters)
		s.meters = append(s.meters, meter{path: r.source, newest: got.first})
	}
	m := &s.meters[i]
	if isGap(got.first-m.newest, got.period) {
		m.from, m.to = cmp.Or(m.from, m.newest), got.first
	} else if m.from != 0 && !isGap(got.first-m.from, got.period) {
		m.from = max(m.from, got.last)
	}
	m.newest = max(m.newest, got.last)
	switch {
	case !isGap(m.to-m.from, got.period):
		m.from, m.to = 0, 0
	case now.Sub(time.Unix(m.asked, 0)) >= refillEvery && write(m.path.Parent().Child(omameter.LastDelivered), time.Unix(m.from, 0)):
		m.from = 0
		m.to = 0
		m.asked = now.Unix()
	}
}
