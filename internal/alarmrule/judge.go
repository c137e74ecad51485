package alarmrule

import (
	"math"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/rhythm"
	"dormouse/internal/reading"
)

// Device is what rules ask about a device. A method is called only if a rule needs it.
type Device interface {
	Subject
	ID() ids.Object
	Created() time.Time
	LastValues(object uint16) []Value // it may return those of other objects too
	Rhythm() rhythm.Facts
	UnderMaintenance() bool
	HasOpenAlarm(kind string) bool
}

// Judge applies rules to one device at one time. The caller commits State and Changes together.
type Judge struct {
	Device Device
	State  *State
	Now    time.Time
	// FloodsKnown is the time up to which floods are decided. Silence that is due later raises no alarm yet.
	FloodsKnown time.Time

	Changes []Change
	// Waiting is since when a silence is due that FloodsKnown holds back, zero for none.
	Waiting time.Time
}

// Readings judges the values of one message. Device.LastValues must be those from before it.
func (j *Judge) Readings(r *Rule, values []Value) {
	if !j.keepInScope(r) {
		return
	}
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

// Review judges without a new reading: the rule, its shelves or the device may have changed, and time has
// passed. It leaves State as it is unless something must be stored.
func (j *Judge) Review(r *Rule) {
	if !j.keepInScope(r) {
		return
	}
	if r.Measure == OfSilence {
		j.reviewSilence(r)
		return
	}
	last := r.lastSamples(j.Device)
	for _, t := range j.State.tracks { // a value that is missing clears nothing
		if t.rule == r.Name && !slices.ContainsFunc(last, func(s sample) bool { return s.path == t.path }) {
			last = append(last, sample{path: t.path, number: none})
		}
	}
	for _, s := range last {
		isNew := j.State.find(r, s.path) == nil
		j.follow(r, s.path, last, func(f *follower) {
			f.passTime(j.Now.UnixNano())
			if isNew && f.severity == 0 && f.current.nextDeadline(r) == 0 { // the last value has all of it
				f.current, f.timed = progress{}, progress{}
			}
		})
	}
}

// keepInScope clears what the rule has raised if the device is out of its scope, or under its former meaning.
func (j *Judge) keepInScope(r *Rule) (inScope bool) {
	inScope = r.Judges(j.Device)
	j.drop(func(t *track) bool { return t.rule == r.Name && (!inScope || t.identity != r.identity) })
	return inScope
}

// KeepOnly clears the alarms of all rules that are not in a set, and forgets them.
func (j *Judge) KeepOnly(s *Set) { j.drop(func(t *track) bool { return s.Rule(t.rule) == nil }) }

// DropInstances does the same for instances that the device does not have any more.
func (j *Judge) DropInstances(gone func(lwm2m.Path) bool) {
	j.drop(func(t *track) bool { return !t.path.IsRoot() && gone(t.path) })
}

// CountOpen counts the alarms of a rule that are open after the Changes.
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

// follower is a Judge at work on one instance.
type follower struct {
	*Judge
	*track
	r         *Rule
	limits    limits
	last      sample // the instance's last value; without one it has no time
	muted     bool   // nothing is raised or made graver
	dismissed bool   // a person has cleared the alarm
}

// follow brings the track of an instance up to the rule, calls do, and keeps the track if it has anything to remember.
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
	f.followShelves()
	if !f.isSilence {
		f.followTerms()
	}
	do(&f)
	if r.Measure != OfChange && f.severity == 0 && f.current.runs == [MaxLevels]run{} && f.current.at != f.timed.at {
		f.current = progress{} // so that further calm readings without a time change nothing
	}
	switch isEmpty := f.severity == 0 && f.current.at == 0 && f.timed.at == 0; {
	case isEmpty:
		j.drop(func(t *track) bool { return t == f.track })
	case isNew:
		j.State.tracks = append(j.State.tracks, f.track)
	}
}

// followShelves acknowledges an open alarm, once for each shelf.
func (f *follower) followShelves() {
	end := f.r.ShelvedUntil(f.Device.ID(), f.Now)
	f.muted = !end.IsZero() || f.Device.UnderMaintenance()
	if !end.IsZero() && f.severity != 0 && f.shelved != end.UnixNano() {
		f.shelved = end.UnixNano()
		f.Changes = append(f.Changes, f.change(Acknowledge, 0))
	}
}

// followTerms begins anew from the last value if the track is new, or its levels or limits have changed.
func (f *follower) followTerms() {
	f.limits, _ = f.r.limitsFor(f.Device)
	p := &f.current
	if terms := f.limits.fingerprint(f.r.terms); terms != f.terms {
		f.terms, f.timed.runs = terms, [MaxLevels]run{}
		if !math.IsNaN(f.last.number) {
			p.step(f.r, &f.limits, f.last.Order(), f.last.number)
		}
		if p.restart(f.r, &f.limits, f.severity); f.last.isTimed() {
			f.timed = *p
		}
	}
	f.show(p, p.at, false)
}

func (f *follower) passTime(until int64) {
	f.current.passTime(f.r, until, func(at int64) { f.show(&f.current, at, false) })
	if f.current.at == f.timed.at {
		f.timed = f.current
	}
}

// takeSamples judges the readings of a message, the oldest first.
func (f *follower) takeSamples(all []sample) {
	all = f.skipKnown(all)
	var late []sample
	for _, s := range all {
		if s.Kind == reading.Old && s.isTimed() && !f.last.isTimed() && s.Order() < f.last.Order() {
			late = append(late, s)
		}
	}
	if len(late) > 0 {
		f.takeLate(late)
	}
	for _, s := range all {
		if s.Kind != reading.Old {
			f.passTime(s.Order())
			if f.current.step(f.r, &f.limits, s.Order(), s.number); s.isTimed() {
				f.timed = f.current
			}
			f.show(&f.current, s.Order(), true)
		}
	}
}

// skipKnown removes the timed readings that are older than the last timed one, or are that one again.
// If its stamp proves no repeat, the clock may stand still. Then it counts from the third time on.
func (f *follower) skipKnown(all []sample) []sample {
	all = slices.DeleteFunc(all, func(s sample) bool { return s.isTimed() && s.Order() < f.timed.at })
	ties := countLeading(all, func(s sample) bool { return s.isTimed() && s.Order() == f.timed.at })
	wasRepeated := f.repeated
	if f.repeated = ties > 0 && all[ties-1].number == f.timed.reading; f.repeated {
		if s := all[0]; s.Kind == reading.Old || s.Telling || ties == 1 && !wasRepeated {
			all = all[ties:]
			f.repeated = len(all) == 0
		}
	}
	return slices.CompactFunc(all, func(a, b sample) bool { return a.isTimed() && a == b })
}

// takeLate judges an upload that is older than a last value without a time. It goes on from the last timed
// reading, and then judges that value again. An open alarm sees only the outcome.
func (f *follower) takeLate(late []sample) {
	p, wasOpen := f.timed, f.severity != 0
	_, inherited := p.gravest(f.r) // that has had its alarm
	show := func(at int64) {
		if _, s := p.gravest(f.r); s == 0 {
			inherited = 0
		}
		if !wasOpen && inherited == 0 {
			f.show(&p, at, false)
		}
	}
	for _, s := range late {
		p.passTime(f.r, s.Order(), show)
		p.step(f.r, &f.limits, s.Order(), s.number)
		f.current.dropRefuted(f.r, &f.limits, &p)
		show(s.Order())
	}
	if f.timed = p; !math.IsNaN(f.last.number) {
		p.passTime(f.r, f.last.Order(), show)
		p.step(f.r, &f.limits, f.last.Order(), f.last.number)
	}
	for i := range p.runs {
		if !wasOpen && inherited != 0 && !f.limits[i].isPassedBy(p.value) { // only hysteresis or clearAfter would bring it back
			p.runs[i] = run{}
		}
	}
	if f.r.Measure != OfChange { // a change is to the reading before, and that is another one now
		p.adoptRuns(&f.current)
	}
	f.current = p
	f.show(&p, p.at, false)
}
