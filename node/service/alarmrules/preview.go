package alarmrules

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/telemetry"
)

// maxRange is the longest period of history that a preview can cover.
const maxRange = 366 * 24 * time.Hour

type previewArgs struct {
	shardScope
	Rule  ruleRecord    `json:"rule"`
	From  time.Time     `json:"from"`
	To    time.Time     `json:"to"`
	Limit int           `json:"limit"` // the maximum number of devices to test
	Time  time.Duration `json:"time"`  // after this time, devices are only counted and not tested
}

var previewMethod = owner.New("previewAlarmRule", owner.Again, (*Service).previewShard)

// Preview reports the alarms that an alarm rule would have raised for the stored history of a time range. It
// saves nothing. The argument members holds the rule's JSON fields. If the end of the range (to) is zero, it
// defaults to now. If the start (from) is zero, it defaults to DefaultRange before the end.
func (s *Service) Preview(ctx context.Context, members platform.Fragments, from, to time.Time) (all Preview, err error) {
	began := time.Now()
	to = cmp.Or(to, began.UTC().Truncate(time.Millisecond))
	from = cmp.Or(from, to.Add(-DefaultRange))
	record, err := s.parse(ctx, members, "unnamed")
	if err == nil && (!from.Before(to) || to.Sub(from) > maxRange) {
		err = api.Refuse(api.ErrUnprocessable, "%s must be before %s, and the range must not exceed 366 days.", platform.Field("dateFrom"), platform.Field("dateTo"))
	}
	if err != nil {
		return all, err
	}
	possible, err := s.candidatesOf(ctx, &record)
	if err != nil {
		return all, err
	}
	all = Preview{Sentence: s.sentence(&record.Rule), From: from, To: to, Alarms: []PreviewAlarm{}, BlindDevices: []BlindDevice{}, Warnings: s.warnings(&record)}
	for shard := range ids.Shard(s.env.Shards) {
		scope, isNeeded := possible.in(shard)
		if !isNeeded {
			continue
		}
		left := PreviewTime - time.Since(began)
		if left <= 0 {
			all.warn("The preview reached its time limit, so the counts cover only %d of %d shards.", shard, s.env.Shards)
			break
		}
		part, err := previewMethod.Call(ctx, s, previewArgs{scope, record, from, to, MaxTested - all.Tested, left - PreviewTime/4})
		if err != nil {
			return all, err
		}
		all.add(&part)
	}
	if column, found := s.columnOf(record.Rule.Path.First(), new(endpoint.Registration)); found && all.Series == "" {
		all.Series = column.plain
	}
	if untested := all.Devices - all.Tested - all.WithoutHistory; untested > 0 {
		all.warn("%d devices were not tested, because a preview stops after %d devices or %s.", untested, MaxTested, PreviewTime)
	}
	return all, nil
}

func (p *Preview) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(p.Warnings, text) {
		p.Warnings = append(p.Warnings, text)
	}
}

func (p *Preview) add(part *Preview) {
	p.Devices += part.Devices
	p.Blind += part.Blind
	p.Tested += part.Tested
	p.WithoutHistory += part.WithoutHistory
	p.Total += part.Total
	p.Series = cmp.Or(p.Series, part.Series)
	p.AtOnce += part.AtOnce
	p.BlindDevices = append(p.BlindDevices, part.BlindDevices[:min(len(part.BlindDevices), MaxListedBlind-len(p.BlindDevices))]...)
	for _, text := range part.Warnings {
		p.warn("%s", text)
	}
	p.addAlarms(part.Alarms)
}

func (p *Preview) addAlarms(list []PreviewAlarm) {
	p.Alarms = append(p.Alarms, list...)
	slices.SortStableFunc(p.Alarms, func(a, b PreviewAlarm) int { return a.Raised.Compare(b.Raised.Time) })
	p.Alarms = p.Alarms[max(0, len(p.Alarms)-MaxListed):]
}

// previewShard computes one shard's part of a preview, from the devices in that shard that the rule
// applies to.
func (s *Service) previewShard(ctx context.Context, at owner.Here, a *previewArgs) (part Preview, err error) {
	r := a.Rule.prepare()
	r.LabelOf = s.labeller(&r.Definition)
	now := time.Now()
	err = s.Data.In(s.tenant).Replay(ctx, at, func(stored *telemetry.Replay) error {
		t := previewRun{s, a, r, stored, &part}
		return s.eachInScope(ctx, &a.shardScope, 0, r, func(d *device) bool {
			part.Devices++
			if why, p := r.BlindFor(d, now, d.isObserved); why != "" {
				part.Blind++
				if part.Blind <= MaxListedBlind {
					part.BlindDevices = append(part.BlindDevices, s.explainBlind(r, d, why, p))
				}
			}
			var replayed []alarmrule.Fragment
			if r.Measure == alarmrule.OfSilence || part.Tested < a.Limit && time.Since(now) < a.Time {
				replayed = t.replayHistory(now, d)
			}
			if r.Measure != alarmrule.OfSilence && now.Sub(a.To) < time.Minute { // last known values are irrelevant to a range in the past
				t.testLastValues(now, d, replayed)
			}
			return true
		})
	})
	part.addAlarms(nil)
	return part, err
}

// previewRun holds the state of an alarm rule preview while it runs in one shard.
type previewRun struct {
	*Service
	args   *previewArgs
	rule   *alarmrule.Rule
	stored *telemetry.Replay
	part   *Preview
}

// replayHistory replays a device's stored history through the previewed alarm rule, adds the resulting alarms to the
// preview, and returns them.
func (t *previewRun) replayHistory(now time.Time, d *device) []alarmrule.Fragment {
	var values []alarmrule.Value
	if t.rule.Measure != alarmrule.OfSilence {
		values = t.readHistory(d)
		if len(values) == 0 {
			t.part.WithoutHistory++
			return nil
		}
		if !t.rule.CanRaise(values) {
			t.part.warn("The preview says nothing about some devices, because their readings are too few or too far " +
				"apart for this rule to raise an alarm.")
		}
		now = timing.Min(now, t.args.To)
	}
	alarms := slices.DeleteFunc(t.rule.Replay(d, values, now), func(a alarmrule.Fragment) bool {
		return !a.Cleared.IsZero() && a.Cleared.Before(t.args.From)
	})
	t.part.Tested++
	t.listAlarms(d, alarms, false)
	return alarms
}

// testLastValues counts the alarms that the previewed rule would raise as soon as it is saved, based on the
// device's last known values. It also lists each such alarm in the preview, unless the replay of the device's
// history (the argument replayed) has already left the same alarm open.
func (t *previewRun) testLastValues(now time.Time, d *device, replayed []alarmrule.Fragment) {
	alarms := t.rule.RaisedByLastValues(d, now)
	t.part.AtOnce += len(alarms)
	t.listAlarms(d, slices.DeleteFunc(alarms, func(a alarmrule.Fragment) bool {
		return slices.ContainsFunc(replayed, func(old alarmrule.Fragment) bool { return old.Path == a.Path && old.Cleared.IsZero() })
	}), true)
}

func (t *previewRun) listAlarms(d *device, alarms []alarmrule.Fragment, byLastValue bool) {
	t.part.Total += len(alarms)
	if len(alarms) > 0 {
		list := make([]PreviewAlarm, len(alarms))
		name := d.name()
		for i, f := range alarms {
			list[i] = PreviewAlarm{d.ID().String(), name, f.Path, f.Raised, f.Worst, f.Cleared, byLastValue}
		}
		t.part.Alarms = append(t.part.Alarms, list...)
		if len(t.part.Alarms) > 2*MaxListed {
			t.part.addAlarms(nil) // sort in batches; sorting per device would be slow if a whole fleet raises alarms
		}
	}
}

// readHistory returns the device's stored readings for the rule within the preview's time range, in the
// order in which they were stored. If there are any, the earlier readings on which the rule's state at the start of the
// range depends precede them.
func (t *previewRun) readHistory(d *device) (values []alarmrule.Value) {
	read, to, byArrival := 0, t.args.To, t.usesArrivalTime(d)
	if time.Since(to) < time.Minute { // include readings that a fast device clock has dated in the future
		to = to.Add(24 * time.Hour)
	}
	timeOf := func(stamp time.Time, stored int64) reading.Time {
		if byArrival {
			stamp = time.Time{}
		}
		return reading.TimeOf(stamp, time.UnixMilli(stored))
	}
	hasRoom := func() bool {
		read++
		if read == MaxReadings {
			t.part.warn("For some devices, only the newest %d measurements or events were read.", MaxReadings)
		}
		return read < MaxReadings
	}
	leadTime, leadReadings := t.rule.LeadIn()
	from := t.args.From.Add(-maxRange)
	recent := 0
	// isNeeded is called before each record is used, newest first. One reading has valuesEach values.
	isNeeded := func(at int64, valuesEach int) bool {
		if at >= t.args.From.UnixMilli() {
			return true
		}
		if len(values) == 0 || at >= t.args.From.Add(-leadTime).UnixMilli() {
			return len(values) > 0
		}
		recent = cmp.Or(recent, len(values))
		return len(values)-recent < leadReadings*valuesEach
	}
	if t.rule.Measure == alarmrule.OfDistance {
		d.fail(t.stored.Events(d.ID(), from, to, func(at int64, e *series.Event) bool {
			if !isNeeded(at, 2) {
				return false
			}
			var fix struct {
				Position   *alarmrule.Point `json:"c8y_Position"`
				DeviceTime time.Time
			}
			if e.Type == "c8y_LocationUpdate" && json.Unmarshal(e.Other, &fix) == nil && fix.Position != nil {
				values = append(values, alarmrule.Position(*fix.Position, timeOf(fix.DeviceTime, at))...)
			}
			return hasRoom()
		}))
	} else if paths := t.recordedPaths(d); len(paths) > 0 {
		d.fail(t.stored.Measurements(d.ID(), from, to, func(p *series.Point, shape *series.Shape) bool {
			if !isNeeded(p.Time, len(paths)) {
				return false
			}
			for i, one := range shape.Series {
				if path, found := paths[[3]string{shape.Type, one.Fragment, one.Name}]; found {
					values = append(values, alarmrule.Value{
						Path: path, Value: lwm2m.Float(p.Values[i].Float64()), Unit: lwm2m.ParseUnit(one.Unit),
						Time: timeOf(time.UnixMilli(p.Device), p.Time),
					})
				}
			}
			return hasRoom()
		}))
	}
	slices.Reverse(values)
	return values
}

// usesArrivalTime reports whether a preview must use the arrival times of the device's readings rather than
// the device's own timestamps. This applies to a device that reports its time only in a resource such as 5518
// (Timestamp), and is not configured to have that time trusted. The stored history has both times, but a live
// alarm rule would ignore the device's time, so the preview must too.
func (t *previewRun) usesArrivalTime(d *device) bool {
	object := t.rule.Source().First().Object()
	return slices.ContainsFunc(d.LastValues(object), func(v alarmrule.Value) bool {
		return v.Path.Object() == object && devicetype.IsTimestamp(v.Path) && v.Stamp == v.Arrival
	})
}

// recordedPaths returns the resource paths that the previewed rule reads and that the device has reported.
// Each path is keyed by the type, fragment and series name of the measurements that store its values.
func (t *previewRun) recordedPaths(d *device) map[[3]string]lwm2m.Path {
	paths := map[[3]string]lwm2m.Path{}
	if t.rule.Field != "" {
		for _, f := range d.LastFields() {
			if c := f.Column; t.rule.ReadsField(f.FieldKey) && c.Series != "" {
				paths[[3]string{c.Type, c.Fragment, c.Series}] = f.Path
				t.part.Series = cmp.Or(t.part.Series, c.Fragment+"."+c.Series)
			}
		}
		return paths
	}
	for _, v := range d.LastValues(t.rule.Path.First().Object()) {
		if !t.rule.Path.Matches(v.Path) {
			continue
		}
		if column, found := t.columnOf(v.Path, d.registration()); found {
			paths[column.key] = v.Path
			if !t.rule.Path.HasStar() {
				column.plain = column.key[1] + "." + column.key[2]
			}
			t.part.Series = cmp.Or(t.part.Series, column.plain)
		}
	}
	return paths
}

// column identifies the measurement series in which the values of a resource path are stored.
type column struct {
	key   [3]string // type, fragment and series
	plain string    // the fragment.series that the path would have as the first instance
}

// columnOf returns the measurement series in which a device's values of path p are stored. The result found
// is false if the device type does not record that resource as a measurement.
func (s *Service) columnOf(p lwm2m.Path, r *endpoint.Registration) (c column, found bool) {
	types := s.env.ProtocolsOf(s.tenant)
	resource := types.Resource(p, link.VersionOf(p.Object(), r.Objects.Version(p.Object()), r.Version))
	if resource == nil || resource.Mapping == nil || resource.Mapping.Measurement == nil {
		return c, false
	}
	to := resource.Mapping.Measurement
	fragment, name := types.SeriesName(to, p, true)
	c.key[0] = devicetype.Expand(to.Type, p.Instance())
	c.plain = fragment + "." + name
	c.key[1], c.key[2] = types.SeriesName(to, p, r.IsFirstInstance(p))
	return c, true
}
