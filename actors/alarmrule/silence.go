package alarmrule

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/reading"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
)

// usualGap returns the median time between a device's check-ins, or its registration lifetime if too
// few check-ins are known. It returns 0 if neither is available.
func usualGap(f *checkin.Facts) time.Duration {
	median, _ := f.Beats.Usual()
	return cmp.Or(median, f.Lifetime)
}

// silenceLimit returns how long a device may be silent before this severity level of an alarm rule becomes
// active. A result of 0 means that there is no limit.
func (l *Level) silenceLimit(f *checkin.Facts) time.Duration {
	const longest = 100 * 365 * 24 * time.Hour
	if l.Times == 0 {
		return time.Duration(l.For)
	}
	times := time.Duration(l.Times)
	return max(time.Duration(l.For), min(usualGap(f), longest/times)*times)
}

// silenceDeadline returns the time at which a device will have been silent for the given length, if its silence began
// at the time since. Periods in which no server was listening do not count as silence.
func silenceDeadline(f *checkin.Facts, since time.Time, length time.Duration) time.Time {
	if f.Defer == nil {
		return since.Add(length)
	}
	return f.Defer(since, since.Add(length))
}

// overdue describes how seriously overdue a silent device is: the alarm rule's most severe level whose
// maximum silence the device has exceeded.
type overdue struct {
	severity series.Severity // 0 if no level has been reached
	limit    time.Duration
	at       time.Time // when the silence reached the limit
}

// overdueAt returns the alarm rule's most severe level whose maximum silence a device has exceeded at the
// time now. The argument since is when the silence began.
func (r *Rule) overdueAt(now time.Time, f *checkin.Facts, since time.Time) (o overdue) {
	for i := range r.Levels {
		l := &r.Levels[i]
		limit := l.silenceLimit(f)
		if due := silenceDeadline(f, since, limit); limit > 0 && !due.After(now) && isMoreSevere(l.severity(), o.severity) {
			o = overdue{l.severity(), limit, due}
		}
	}
	return o
}

// IsMissing reports whether a device counts as missing when the alarm rule looks for a mass outage. It does
// if it is late or lost, or has been silent long enough to reach one of the rule's severity levels.
func (r *Rule) IsMissing(f *checkin.Facts, now time.Time) bool {
	state := checkin.At(f, now).State
	return state == checkin.Late || state == checkin.Lost || r.overdueAt(now, f, f.Last).severity != 0
}

// IsFlood reports whether so many devices are missing that the alarm rule treats it as a mass outage (a
// flood). The argument all is the total number of devices. The missing devices must be more than half of that
// total, and at least as many as the rule's Flood setting.
func (r *Rule) IsFlood(missing, all int) bool {
	return r.Floods() && missing >= *r.Flood && 2*missing > all
}

// afterFloods returns the time from which a device's silence is measured, so that a mass outage (a flood)
// does not count against individual devices. Normally this is the argument since, the time of the device's
// last message. If a later outage affected the device, the measurement restarts at the end of the outage.
// During the outage, the result is the current time, so no silence accumulates.
func (r *Rule) afterFloods(d Subject, since, now time.Time) time.Time {
	if len(r.Flooded) == 0 {
		return since
	}
	_, fragments := d.ManagedObject()
	for _, cell := range [...]string{WholeScope, search.CellOf(fragments)} {
		if end, found := r.Flooded[cell]; found && end.IsZero() {
			return now
		} else if found {
			since = timing.Max(since, end)
		}
	}
	return since
}

// awaited returns one sample for each resource instance whose silence the alarm rule monitors, holding the
// arrival time of the instance's last value. An instance in the device's object list may never have reported.
// Its sample then holds the creation time of the rule or of the device, whichever is later.
func (r *Rule) awaited(d Device) []sample {
	list := slices.DeleteFunc(r.lastSamples(d), func(s sample) bool { return r.Path.star == 1 && isUnlisted(d, s.path) })
	if r.Field != "" && len(list) > 0 { // other instances may deliver different fields
		return list
	}
	for _, id := range r.Path.listedInstances(d.Objects()) {
		if !slices.ContainsFunc(list, func(s sample) bool { return s.path.Instance() == id }) {
			list = append(list, sample{path: r.Path.inInstance(id), Time: reading.Time{Arrival: timing.Max(r.Created, d.Created()).UnixNano()}})
		}
	}
	return list
}

// reviewSilence evaluates an alarm rule that detects a silent device or silent resource instances. It clears
// the alarms of those that have reported again, and raises or escalates the alarms of those that are overdue.
func (j *Judge) reviewSilence(r *Rule) {
	facts := j.Device.Rhythm()
	if facts.Last.IsZero() {
		return
	}
	awaited := []sample{{Time: reading.Time{Arrival: facts.Last.UnixNano()}}}
	if !r.Path.IsZero() {
		awaited = r.awaited(j.Device)
	}
	for i := range awaited {
		awaited[i].Arrival -= awaited[i].Arrival % int64(time.Millisecond) // stored records have millisecond precision
	}
	j.drop(func(t *track) bool {
		return t.rule == r.Name && !slices.ContainsFunc(awaited, func(s sample) bool { return s.path == t.path && s.Arrival == t.current.at })
	})
	for _, s := range awaited {
		if since := time.Unix(0, s.Arrival); j.State.find(r, s.path) != nil || r.overdueAt(j.Now, &facts, since).severity != 0 {
			j.follow(r, s.path, nil, func(f *follower) { f.followSilence(&facts, since) })
		}
	}
}

// followSilence raises or escalates the alarm for a device or resource that has been silent from the given
// time on. It lowers the alarm's severity only if the rule's severity levels have been edited.
func (f *follower) followSilence(facts *checkin.Facts, since time.Time) {
	o := f.r.overdueAt(f.Now, facts, f.r.afterFloods(f.Device, since, f.Now))
	text := func() string { return f.silenceText(since, o.limit) }
	f.muted = f.muted || facts.Suspended
	switch {
	case f.severity != 0 && f.terms != f.r.terms:
		o = f.r.overdueAt(f.Now, facts, since)
		f.setSeverity(o.severity, f.Now.UnixNano(), true, text)
	case f.muted, !isMoreSevere(o.severity, f.severity):
	case !f.r.Floods() || !o.at.After(f.FloodsKnown):
		f.setSeverity(o.severity, o.at.UnixNano(), true, text)
	case f.Waiting.IsZero() || o.at.Before(f.Waiting):
		f.Waiting = o.at
	}
	f.terms = f.r.terms
	f.current.at = since.UnixNano()
}

// Flood describes the current flood of a silence rule: a mass outage of devices that is reported as a
// single alarm. The zero value means that there is no flood.
type Flood struct {
	Rule    *Rule
	Text    string
	Spreads bool // the flood has reached an additional radio cell
}

// Change returns the modification that brings the named rule's mass outage alarm up to date with f. The
// result changes is false if no modification is needed. The argument open is the mass outage alarm that is
// currently open, or nil.
func (f Flood) Change(now time.Time, name string, open *series.Alarm) (c Change, changes bool) {
	c = Change{Type: FloodPrefix + name, Text: f.Text, Fragment: Fragment{Name: name, Raised: timestamp(now.UnixNano())}}
	if open != nil {
		_ = json.Unmarshal(FieldAt(open.Other, FragmentName), &c.Fragment) // a user may have removed the fragment
	}
	if f.Rule == nil {
		c.Action = Clear
		c.Fragment.Cleared = timestamp(now.UnixNano())
		return c, open != nil
	}
	c.Severity = f.Rule.Gravest()
	switch isShelved := !f.Rule.shelvedUntil(nil, now).IsZero(); {
	case !isShelved && (open == nil || f.Spreads || isMoreSevere(c.Severity, open.Severity)):
		worst, _ := series.ParseSeverity(c.Fragment.Worst)
		c.Action = Raise
		c.Fragment.Worst = graver(c.Severity, worst).String()
	case open == nil:
		return c, false
	case isShelved && open.Status == series.Active:
		c.Action = Acknowledge
	case isMoreSevere(open.Severity, c.Severity):
		c.Action = Lower
	}
	return c, c.Action != Refresh || open.Text != f.Text
}
