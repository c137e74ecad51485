package alarmrule

import (
	"math"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/reading"
)

// Device provides the information about a device that alarm rules need. Each method is called only if a
// rule requires its result.
type Device interface {
	Subject
	ID() ids.Object
	Created() time.Time
	LastValues(object uint16) []Value // may also return the values of other objects
	LastFields() []decoder.LastValue
	Rhythm() checkin.Facts
	UnderMaintenance() bool
	HasOpenAlarm(kind string) bool
}

// History provides a device's stored measurements to a rule that begins to evaluate a counter.
type History interface {
	// ReadingsBefore returns a few stored readings, oldest first, that precede the last known value which rule r
	// evaluates at path. That value has the time at and the number last. The readings have strictly increasing times
	// in Unix nanoseconds, all before at.Order(). isStored is false if the last known value was not stored as a
	// measurement, or if the stored measurements may have another source, so that nothing is known about the
	// readings before it.
	ReadingsBefore(r *Rule, path lwm2m.Path, at reading.Time, last float64) (earlier []metering.CounterReading, isStored bool)
}

// Judge evaluates alarm rules for one device at one point in time. It updates State and collects the
// resulting alarm modifications in Changes. The caller must commit both together.
type Judge struct {
	Device  Device
	History History // may be nil
	State   *State
	Now     time.Time
	// FloodsKnown is the time up to which it is known whether there was a flood, which is a mass outage
	// of devices. A silence that becomes overdue after this time does not raise an alarm yet.
	FloodsKnown time.Time

	Changes []Change
	// Waiting is the earliest due time of a silence alarm that is held back because of FloodsKnown. It
	// is zero if no alarm is held back.
	Waiting time.Time

	message []Value // the values that Readings is evaluating
}

// Readings evaluates the alarm rule r against the values of one message. Call it before storing those values
// as the device's last known values, because Device.LastValues must still return the earlier ones.
func (j *Judge) Readings(r *Rule, values []Value) {
	if !j.keepInScope(r) {
		return
	}
	j.message = values
	last := r.lastSamples(j.Device)
	all := r.samples(values, func() []Value { return j.Device.LastValues(location.Object()) })
	all = slices.DeleteFunc(all, func(s sample) bool { return math.IsNaN(s.number) || s.Kind == reading.Repeat })
	for len(all) > 0 {
		path := all[0].path
		n := countLeading(all, func(s sample) bool { return s.path == path })
		j.follow(r, path, last, func(f *follower) { f.takeSamples(all[:n]) })
		all = all[n:]
	}
}

func countLeading[T any](list []T, has func(T) bool) (n int) {
	for n < len(list) && has(list[n]) {
		n++
	}
	return n
}

// Review evaluates the alarm rule r without a new reading. It accounts for elapsed time, and for changes to
// the rule, to the periods in which the rule is muted, or to the device. It modifies j.State only if
// something has to be stored.
func (j *Judge) Review(r *Rule) {
	if !j.keepInScope(r) {
		return
	}
	if r.Measure == OfSilence {
		j.reviewSilence(r)
		return
	}
	last := r.lastSamples(j.Device)
	for _, t := range j.State.tracks { // a missing value does not clear an alarm
		if t.rule == r.Name && !slices.ContainsFunc(last, func(s sample) bool { return s.path == t.path }) {
			last = append(last, sample{path: t.path, number: none})
		}
	}
	for _, s := range last {
		isNew := j.State.find(r, s.path) == nil
		j.follow(r, s.path, last, func(f *follower) {
			if !f.half.IsRoot() && j.Now.UnixNano() >= f.halfUntil {
				f.evaluateLoneCoordinate()
			}
			f.passTime(j.Now.UnixNano())
			if isNew && f.severity == 0 && f.current.nextDeadline(r) == 0 { // the state can be rebuilt from the last value
				f.current = progress{}
				f.timed = progress{}
			}
		})
	}
}

// keepInScope reports whether the alarm rule applies to the device. If it does not, keepInScope clears the
// rule's alarms and drops its evaluation state. Alarms and state are also discarded if they date from before
// an edit that changed the rule's meaning.
func (j *Judge) keepInScope(r *Rule) (inScope bool) {
	inScope = r.Judges(j.Device)
	j.drop(func(t *track) bool { return t.rule == r.Name && (!inScope || t.identity != r.identity) })
	return inScope
}

// KeepOnly clears the alarms and drops the state of all rules that are not in s.
func (j *Judge) KeepOnly(s *Set) { j.drop(func(t *track) bool { return s.Rule(t.rule) == nil }) }

// DropInstances clears the alarms and drops the evaluation state of the instances that the device no longer
// has. The callback gone reports whether the instance at a path has been removed.
func (j *Judge) DropInstances(gone func(lwm2m.Path) bool) {
	j.drop(func(t *track) bool { return !t.path.IsRoot() && gone(t.path) })
}

// CountOpen returns the number of the rule's alarms on the device that will be open once j.Changes are
// applied.
func (j *Judge) CountOpen(r *Rule) (n int) {
	for _, t := range j.State.tracks {
		raises := func(c Change) bool { return c.Action == Raise && c.Type == t.alarmType() }
		if t.rule == r.Name && t.severity != 0 && (slices.ContainsFunc(j.Changes, raises) || j.Device.HasOpenAlarm(t.alarmType())) {
			n++
		}
	}
	return n
}

func (j *Judge) drop(unwanted func(*track) bool) {
	j.State.tracks = slices.DeleteFunc(j.State.tracks, func(t *track) bool {
		drops := unwanted(t)
		if drops && t.severity != 0 {
			j.Changes = append(j.Changes, t.change(Clear, j.Now.UnixNano()))
		}
		return drops
	})
}
