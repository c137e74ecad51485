package decoder

import (
	"cmp"
	"hash/fnv"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
	"dormouse/internal/domain/rule"
)

// MaxFields is the maximum number of decoded fields per device for which a last value is stored.
const MaxFields = 1000

// State is the stored state of a device's decoded payloads: the last value of each field, and the
// delivery progress of its meters. The zero State is empty.
type State struct {
	Fields []LastValue
	meters []meter
}

// FieldKey identifies a decoded field of a device.
type FieldKey struct {
	Decoder string
	Path    lwm2m.Path // the resource that carried the payload
	Name    string
}

// LastValue is the most recent reading of a decoded field.
type LastValue struct {
	FieldKey
	Value lwm2m.Value // the numeric value; the zero Value if it is not a number
	reading.Time
	Column Column

	own     reading.Time  // the time of the last reading that had its own timestamp
	peak    int64         // the highest timestamp that the field has ever had
	step    int64         // the usual interval between readings in the last payload; 0 if there was none
	payload ids.Operation // the ID of the payload that contained the value
	print   uint64        // a hash of the original value
	holds   string        // the type of the alarm that the field keeps open, or ""
}

func hash(text string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text)) // never fails
	return h.Sum64()
}

// News holds the new readings of a decoded field, sorted oldest first. Old and repeated readings are
// excluded.
type News struct {
	FieldKey
	Readings []Reading
}

// Advance updates a device's last known values with the decoded payload r, keeping the newest reading of each
// field. It returns the new readings, which alarm rules must evaluate. It also returns the alarms to raise or
// clear according to the mappings in the decoder's output settings.
func (s *State) Advance(now time.Time, r *Result) (news []News, alarms []devicetype.MappedAlarm) {
	places := make(map[FieldKey]int, len(s.Fields))
	for i := range s.Fields {
		places[s.Fields[i].FieldKey] = i
	}
	var decided alarmChanges
	for _, f := range r.Fields {
		last := LastValue{FieldKey: FieldKey{r.Decoder, r.source, f.Name}}
		i, known := places[last.FieldKey]
		if known {
			last = s.Fields[i]
		}
		fresh := last.freshOf(now, f.readings, r.Old)
		if len(fresh) == 0 {
			continue
		}
		newest := &fresh[len(fresh)-1]
		decided.judge(&last, newest, f.to.Alarm, known)
		last.Value = newest.Value
		last.Time = newest.Time
		last.Column = cmp.Or(f.column, last.Column)
		last.payload, last.print = r.ID, hash(newest.said.String())
		if newest.when.Stamped {
			last.own, last.peak = newest.Time, max(last.peak, newest.Stamp)
		}
		news = append(news, News{last.FieldKey, fresh})
		if known {
			s.Fields[i] = last
		} else {
			s.Fields = append(s.Fields, last)
		}
	}
	s.trim()
	isHeld := func(a devicetype.MappedAlarm) bool {
		return slices.ContainsFunc(s.Fields, func(v LastValue) bool { return v.holds == a.Type && r.mayKeepAlarmOpen(&v) })
	}
	return news, append(slices.DeleteFunc(decided.released, isHeld), decided.raised...)
}

// mayKeepAlarmOpen reports whether the decoded field v, which raised an alarm earlier, may still keep that alarm open.
// It returns false if the field has been renamed, or if another decoder now handles its payloads. Such a
// field will get no new value, so its alarm would never be cleared.
func (r *Result) mayKeepAlarmOpen(v *LastValue) bool {
	if v.Decoder != r.Decoder {
		return v.Path != r.source
	}
	m := r.output.fields[v.Name]
	return v.payload == r.ID || m != nil && m.Alarm != nil
}

// freshOf returns those readings of a decoded field that are newer than its last known value. It sets the
// flag AfterGap on each reading that follows missing readings. If some readings have their own timestamps,
// those without one are dropped, because they cannot be put in order.
func (last *LastValue) freshOf(now time.Time, all []Reading, isOldPayload bool) (fresh []Reading) {
	isUntimed := func(x Reading) bool { return !x.when.Stamped }
	if timed := slices.DeleteFunc(slices.Clone(all), isUntimed); len(timed) > 0 {
		// The device's log still contains readings stamped by a fast clock, even after the clock has
		// been corrected.
		all = slices.DeleteFunc(timed, func(x Reading) bool { return x.Stamp > x.Arrival+int64(time.Minute) && x.Stamp <= last.peak })
	}
	before := last.own.Stamp
	usual := usualStep(all)
	m := reading.Message{Now: now.UnixNano()}
	last.step, usual = usual, cmp.Or(usual, last.step)
	if len(all) > 2 { // fewer readings do not reveal their own interval
		usual = last.step
	}
	for i, x := range all {
		var isOld bool
		switch wasTimed := last.Time == last.own; {
		case isUntimed(x):
			isOld = isOldPayload || reading.Last{Time: last.Time}.Outdates(x.Time, m)
		case all[len(all)-1].Stamp < last.own.Stamp: // the readings are late, unless the clock was ahead and has been corrected
			isOld = reading.Last{Time: last.own}.Outdates(x.Time, m)
		case x.Stamp == last.own.Stamp:
			isOld = !wasTimed || i+1 < len(all) && all[i+1].Stamp == x.Stamp || hash(x.said.String()) == last.print
		default:
			isOld = x.Stamp < last.own.Stamp || !wasTimed && x.Arrival < last.Arrival
		}
		if !isOld {
			x.AfterGap = before != 0 && isGap(x.Stamp-before, cmp.Or(int64(x.period), usual))
			fresh = append(fresh, x)
			before = x.Stamp
		}
	}
	return fresh
}

// usualStep returns the interval in nanoseconds that separates the majority of consecutive readings, or
// 0 if the readings are irregular.
func usualStep(all []Reading) int64 {
	counts := map[int64]int{}
	for i := 1; i < len(all); i++ {
		step := all[i].Stamp - all[i-1].Stamp
		counts[step]++
		if counts[step] > max(1, (len(all)-1)/2) {
			return step
		}
	}
	return 0
}

// alarmChanges collects the alarms that the fields of one decoded payload raise, and the alarms that those
// fields no longer keep open.
type alarmChanges struct {
	raised   []devicetype.MappedAlarm
	released []devicetype.MappedAlarm // to be cleared, unless another field keeps them open
	budget   rule.Budget
}

// judge tests x, the newest reading of a decoded field, against the field's alarm mapping a, which may be
// nil. It records whether the field raises the alarm or stops keeping it open.
//
// The argument known is false if the field has no stored last value. That value may have been evicted while
// the alarm was open, so a reading that does not meet the alarm's condition is then treated as ending the
// alarm.
func (c *alarmChanges) judge(last *LastValue, x *Reading, a *devicetype.Alarm, known bool) {
	held := last.holds
	holds := ""
	if a != nil {
		kind := devicetype.Expand(a.Type, last.Path.Instance())
		verdict := rule.Holds
		if a.When != nil && a.When.Type == rule.Number {
			verdict = c.budget.Test(a.When, x.Value, nil)
		} else if a.When != nil {
			verdict = c.budget.Test(a.When, x.said, nil)
		}
		switch follows := a.When != nil && a.Status != devicetype.Cleared; {
		case verdict == rule.Holds:
			c.raise(last.Path, x, a, kind, follows)
			if follows {
				holds = kind
			}
		case verdict != rule.Fails:
			return
		case follows && !known:
			held = kind
		}
	}
	last.holds = holds
	if held != "" {
		c.released = append(c.released, devicetype.MappedAlarm{Time: x.when, Type: held, Status: devicetype.Cleared})
	}
}

func (c *alarmChanges) raise(p lwm2m.Path, x *Reading, a *devicetype.Alarm, kind string, isLasting bool) {
	raised := devicetype.MappedAlarm{Time: x.when, Path: p, Type: kind, Severity: a.Severity, Status: a.Status, Text: devicetype.Text(a.Text, p, x.said, a), Count: 1, Lasting: isLasting}
	if !p.IsRoot() {
		raised.Latest = devicetype.Reading{Path: p, Value: x.said, At: time.Unix(0, x.Order())}
	}
	c.raised = append(c.raised, raised)
}

// trim enforces MaxFields by dropping the fields that have not been reported for the longest time.
func (s *State) trim() {
	if len(s.Fields) > MaxFields {
		slices.SortStableFunc(s.Fields, func(a, b LastValue) int { return cmp.Compare(b.Arrival, a.Arrival) })
		s.Fields = s.Fields[:MaxFields]
	}
}

// Revise updates a device's last known values after a stored payload has been decoded again, with the new
// result r. It discards each last value that came from that payload but that r does not contain. Such a field
// has no numeric value until its next reading, because the values in r are not passed to alarm rules.
func (s *State) Revise(r *Result) {
	fields := make(map[FieldKey]*Field, len(r.Fields))
	for _, f := range r.Fields {
		fields[FieldKey{r.Decoder, r.source, f.Name}] = f
	}
	for i := range s.Fields {
		last := &s.Fields[i]
		if last.payload != r.ID {
			continue
		}
		f := cmp.Or(fields[last.FieldKey], new(Field))
		last.Column = cmp.Or(f.column, last.Column)
		if !slices.ContainsFunc(f.readings, func(x Reading) bool { return x.Value == last.Value }) {
			last.Value = lwm2m.Value{}
		}
	}
}
