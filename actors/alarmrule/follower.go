package alarmrule

import (
	"math"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/reading"
)

// follower holds the temporary state that is needed while one alarm rule is being evaluated for one instance
// of a resource on a device.
type follower struct {
	*Judge
	*track
	r         *Rule
	limits    limits
	last      sample // the instance's last known value; its time is zero if there is no such value
	muted     bool   // the alarm must not be raised or made more severe
	dismissed bool   // a user has cleared the alarm
}

// follow evaluates the alarm rule r for the resource instance at path. It finds or creates the instance's
// evaluation state (its track), and updates that state if the rule has been edited or shelved (temporarily
// muted). It then calls the function do. Afterwards, the state stays in j.State only if it is not empty.
//
// If the rule already has state for MaxInstances other instances, follow does nothing.
func (j *Judge) follow(r *Rule, path lwm2m.Path, last []sample, do func(*follower)) {
	f := follower{Judge: j, track: j.State.find(r, path), r: r, last: sample{number: none}}
	isNew := f.track == nil
	if isNew {
		if !j.State.hasRoom(r) {
			return
		}
		f.track = &track{rule: r.Name, identity: r.identity, path: path, star: r.Path.star, isSilence: r.Measure == OfSilence}
	}
	if i := slices.IndexFunc(last, func(s sample) bool { return s.path == path }); i >= 0 && !(isNew && isUnlisted(j.Device, path)) {
		f.last = last[i]
	}
	f.dismissed = f.severity != 0 && !j.Device.HasOpenAlarm(f.alarmType())
	f.applyShelving()
	if !f.isSilence {
		f.applyThresholdChanges()
	}
	do(&f)
	if r.Measure != OfChange && f.severity == 0 && f.current.isCalm() && f.current.at != f.timed.at {
		f.current = progress{} // so that further normal readings without a timestamp do not change the state
	}
	switch isEmpty := f.severity == 0 && f.current.at == 0 && f.timed.at == 0 && f.half.IsRoot(); {
	case isEmpty:
		j.drop(func(t *track) bool { return t == f.track })
	case isNew:
		j.State.tracks = append(j.State.tracks, f.track)
	}
}

// applyShelving mutes the alarm rule while an operator has shelved (temporarily suppressed) it, or while the
// device is under maintenance. It also acknowledges the rule's open alarm, once for each shelving period.
func (f *follower) applyShelving() {
	end := f.r.shelvedUntil(f.Device, f.Now)
	f.muted = !end.IsZero() || f.Device.UnderMaintenance()
	if !end.IsZero() && f.severity != 0 && f.shelved != end.UnixNano() {
		f.shelved = end.UnixNano()
		f.Changes = append(f.Changes, f.change(Acknowledge, 0))
	}
}

// applyThresholdChanges adapts the evaluation of an alarm rule to changed thresholds. It restarts the evaluation from
// the last known value if the rule's severity levels or the device's own limits have changed, or if the
// instance has no evaluation state yet. It then updates the alarm.
func (f *follower) applyThresholdChanges() {
	f.limits, _ = f.r.limitsFor(f.Device)
	f.limits.setUncertainty(f.last.uncertainty)
	p := &f.current
	if terms := f.limits.fingerprint(f.r.terms); terms != f.terms {
		f.terms = terms
		f.timed.runs = [MaxLevels]run{}
		f.carried = f.severity != 0
		if !math.IsNaN(f.last.number) {
			isFirst := p.at == 0
			p.step(f.r, &f.limits, f.last.Order(), f.last.number)
			if isFirst {
				f.resumeCounter()
			}
		}
		p.restart(f.r, &f.limits, f.severity)
		if f.severity != 0 && f.limits.isUnclear(p.value, len(f.r.Levels)) { // the alarm keeps showing the last reading that was evaluated
			p.value = f.value
		}
		if f.last.isTimed() {
			f.timed = *p
		}
	}
	f.updateAlarm(p, p.at)
}

// resumeCounter prepares a rule for a counter that starts from the last known value, which may be a glitch. The
// stored readings before that value tell whether it is. They are not evaluated, and raise no alarm themselves.
func (f *follower) resumeCounter() {
	if !f.r.Counter {
		return
	}
	last := metering.CounterReading{At: f.current.at, Total: f.current.reading}
	var earlier []metering.CounterReading
	var isStored bool
	// Review discards the state of a new rule, so it need not read anything. Stored readings are in the device's unit.
	if f.History != nil && f.message != nil && !f.last.isConverted {
		earlier, isStored = f.History.ReadingsBefore(f.r, f.path, f.last.Time, last.Total)
	}
	if isStored && (len(earlier) > 0 || last.Total > 0) { // a series may also have begun during a glitch
		f.current.memory = metering.ResumeCounter(earlier, last, f.r.Rollover).CounterMemory
	} else {
		f.current.doubtReading(f.r)
	}
}

func (f *follower) passTime(until int64) {
	f.current.passTime(f.r, until, func(at int64) { f.updateAlarm(&f.current, at) })
	if f.current.at == f.timed.at {
		f.timed = f.current
	}
}

// takeSamples evaluates the readings that one message contains for the instance. They must be sorted
// oldest first.
func (f *follower) takeSamples(all []sample) {
	if f.r.Field != "" { // old and repeated readings of a decoded field have already been filtered out
		f.timed = progress{}
	}
	if len(all) > 0 && max(f.current.at, f.timed.at)-max(all[0].Arrival, f.Now.UnixNano()) > int64(time.Hour) {
		f.timed = progress{} // the server's clock was ahead, and has been corrected
		f.current.breakRuns()
	}
	if slices.ContainsFunc(all, func(s sample) bool { return s.Rewinds }) {
		f.timed = progress{} // the device's clock is behind, so its timestamps cannot be compared with the earlier times
		f.calm = progress{}
		f.current.breakRuns()
		all = slices.DeleteFunc(all, func(s sample) bool { return s.Kind == reading.Old })
	}
	all = f.skipKnown(f.holdBackLoneCoordinate(all))
	if len(all) > 0 && f.last.IsSetForward(all[0].Time) {
		f.current.breakRuns() // before the jump can pass as time
		all[0].afterGap = true
	}
	var late []sample
	for _, s := range all {
		if s.Kind == reading.Old && s.isTimed() && !f.last.isTimed() && s.Order() < f.last.Order() {
			late = append(late, s)
		}
	}
	if len(late) > 0 {
		f.replayLateSamples(late)
	}
	for _, s := range all {
		if s.Kind != reading.Old {
			f.takeSample(s)
		}
	}
}

// takeSample evaluates one new reading and updates the alarm.
func (f *follower) takeSample(s sample) {
	f.passTime(s.Order())
	wasCalm := f.current.isCalm()
	value := f.current.value
	if s.afterGap {
		// A counter's jump must be recognized, or the next change would start from it.
		counterFalls := f.r.Counter && (s.number < f.current.reading || f.current.isSuspect() && s.number == f.current.reading)
		f.current.breakRuns()
		if f.r.Measure == OfChange && !counterFalls {
			f.current.at = 0 // reset to the state before the first reading
		}
	}
	f.limits.setUncertainty(s.uncertainty)
	f.current.step(f.r, &f.limits, s.Order(), s.number)
	isUnclear := f.current.isSuspect() || f.limits.isUnclear(f.current.value, len(f.r.Levels))
	if isUnclear && f.severity != 0 { // the alarm keeps showing the last reading that was evaluated
		f.current.value = value
	}
	if passed := f.current; f.dismissed && !isUnclear { // only a reading beyond a limit reopens an alarm that a user cleared
		passed.keepExceededLevels(&f.limits)
		if _, severity := passed.mostSevere(f.r); severity != 0 {
			f.current = passed
			f.shown = shown{}
			f.dismissed = false
		}
	}
	switch {
	case s.isTimed():
		f.timed = f.current
		f.calm = progress{}
	case wasCalm && !f.current.isCalm() && !f.last.isTimed() && !math.IsNaN(f.last.number):
		f.calm = progress{at: f.last.Order(), reading: f.last.number}
	}
	f.updateAlarm(&f.current, s.Order())
}

// skipKnown filters out timestamped readings that the alarm rule has already evaluated: those older than the
// newest evaluated timestamp, and those that repeat the reading with that timestamp.
//
// The same timestamp and value can also come from a device whose clock has stopped. Where that is possible,
// only the first repetition is skipped, and further repetitions count as new readings.
func (f *follower) skipKnown(all []sample) []sample {
	all = slices.DeleteFunc(all, func(s sample) bool { return s.isTimed() && s.Order() < f.timed.at })
	ties := countLeading(all, func(s sample) bool { return s.isTimed() && s.Order() == f.timed.at })
	wasRepeated := f.repeated
	f.repeated = ties > 0 && all[ties-1].number == f.timed.reading
	if f.repeated {
		if s := all[0]; s.Kind == reading.Old || s.Telling || ties == 1 && !wasRepeated {
			all = all[ties:]
			f.repeated = len(all) == 0
		}
	}
	return slices.CompactFunc(all, func(a, b sample) bool { return a.isTimed() && a == b })
}

// replayLateSamples evaluates buffered readings that arrive late: their timestamps precede the last known value, which
// had no timestamp and has already been evaluated. It rewinds to the state after the last timestamped
// reading, replays the late readings, and then evaluates the last known value again.
//
// If the alarm is already open, the intermediate steps of the replay can only increase its severity. The
// final result is always applied.
func (f *follower) replayLateSamples(late []sample) {
	p := f.timed
	wasOpen := f.severity != 0
	_, inherited := p.mostSevere(f.r) // an alarm has already been raised for this severity
	show := func(at int64) {
		_, s := p.mostSevere(f.r)
		if isMoreSevere(inherited, s) {
			inherited = s
		}
		if !wasOpen && inherited == 0 || isMoreSevere(s, graver(inherited, f.severity)) {
			f.updateAlarm(&p, at)
		}
	}
	replay := func(at int64, number, uncertainty float64) {
		p.passTime(f.r, at, show)
		f.limits.setUncertainty(uncertainty)
		p.step(f.r, &f.limits, at, number)
	}
	for _, s := range late {
		replay(s.Order(), s.number, s.uncertainty)
		f.current.dropRefuted(f.r, &f.limits, &p)
		show(s.Order())
	}
	f.timed = p
	if f.calm.at > p.at && f.calm.at < f.last.Order() { // replay the normal reading, because it interrupts any run
		replay(f.calm.at, f.calm.reading, 0)
		show(p.at)
	}
	if !math.IsNaN(f.last.number) {
		replay(f.last.Order(), f.last.number, f.last.uncertainty)
	}
	if !wasOpen && inherited != 0 {
		p.keepExceededLevels(&f.limits)
	}
	if f.r.Measure != OfChange { // a change is relative to the previous reading, which the late readings have replaced
		p.adoptRuns(&f.current)
	}
	f.current = p
	f.updateAlarm(&p, p.at)
}
