package devicetype

import (
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/rule"
)

// alarm applies the alarm mapping a to the value n, raising or clearing the alarm according to its
// rule. It ignores values that are outdated, already applied, or overruled by a newer value.
func (m *mapper) alarm(n *lwm2m.Node, when Time, a *Alarm) {
	if m.news.old {
		return
	}
	r := m.resource(n.Path)
	compared, ok := InLimitUnit(r, n.Value, m.stated)
	if !ok {
		what := "is in " + m.stated.String() + ", and cannot be compared with the alarm's limit in " + limitUnit(r).String()
		m.raiseProblem(failed, n, when, what)
		return
	}
	if m.isApplied(n, compared, a) || m.overruled(n, a) {
		return
	}
	if a.When == nil {
		if !m.news.idle {
			m.raise(n, compared, when, a)
		}
		return
	}
	switch m.budget(n.Path).Test(a.When, compared, m.last) {
	case rule.Holds:
		if a.Status != Cleared {
			m.raise(n, compared, when, a)
			m.rememberRaised(expand(a.Type, n.Path), n.Path)
		} else if !m.news.idle {
			m.raise(n, compared, when, a)
		}
	case rule.Fails:
		if a.Status != Cleared {
			m.release(Raised{expand(a.Type, n.Path), n.Path}, when)
		}
	case rule.TooCostly:
		m.raiseProblem(failed, n, when, "is too expensive to evaluate with the alarm's rule: shorten the value, or simplify the rule")
	case rule.Unclear:
		if a.When.Type != rule.ObjectLink {
			m.raiseProblem(failed, n, when, "cannot be evaluated by the alarm's rule, "+a.When.String())
		}
	}
}

// isApplied reports whether the value n is a repeat that has already raised or cleared the alarm a. Such a
// value is skipped, because applying it again could undo a user's change to the alarm. The result is false if
// the alarm has a condition but is not recorded as raised by this resource, because the condition may be new.
func (m *mapper) isApplied(n *lwm2m.Node, compared lwm2m.Value, a *Alarm) bool {
	switch {
	case !m.news.repeated:
		return false
	case a.When == nil || a.Status == Cleared:
		return true
	}
	held := m.state.Lost || slices.Contains(m.state.Raised, Raised{expand(a.Type, n.Path), n.Path})
	return held && m.budget(n.Path).Test(a.When, compared, m.last) == rule.Holds
}

// budget returns the limit on the work for evaluating an alarm condition on the current value of the resource
// p. If a message has several values of p, the older values share a separate budget, so that they cannot use
// up the budget of the newest value.
func (m *mapper) budget(p lwm2m.Path) *rule.Budget {
	if r := m.repeat(p); r != nil && r.left > 0 {
		return &m.budgets[1]
	}
	return &m.budgets[0]
}

// overruled reports whether a newer value of another resource has had the opposite effect on the alarm,
// by clearing what n would raise or raising what n would clear.
func (m *mapper) overruled(n *lwm2m.Node, a *Alarm) bool {
	if n.At == 0 {
		return false
	}
	for _, other := range m.device.Protocols.Opposites(a) {
		p := lwm2m.NewPath(other.Object, n.Path.Instance(), other.Resource)
		if m.outdated(p, n.At) {
			v, _ := m.last(p)
			v, ok := InLimitUnit(m.resource(p), v, m.Units.Of(p).Unit)
			if other.When == nil || ok && m.budgets[1].Test(other.When, v, m.last) == rule.Holds {
				return true
			}
		}
	}
	return false
}

// raise adds the alarm defined by the mapping a to the result, or increases its count if this message
// has already raised it. If a has the status CLEARED, raise instead clears the alarm of that type,
// whichever resource raised it. The text quotes the value compared, which is in the unit of the alarm's limit.
func (m *mapper) raise(n *lwm2m.Node, compared lwm2m.Value, when Time, a *Alarm) {
	p := n.Path
	type_ := expand(a.Type, p)
	count := 0
	if a.Status == Cleared {
		m.forgetAll(type_)
		m.clear(p, when, type_)
		return
	}
	if m.news.counts() {
		count = 1
	}
	latest := Reading{p, n.Value, when.At}
	if n.At != 0 && m.isPlausibleTime(when.Device) {
		latest.At = when.Device
	}
	if latest.At.After(m.now) {
		latest.At = m.now
	}
	if last := m.lastAlarm(type_); last == nil || last.Status != a.Status || isMoreSevere(a.Severity, last.Severity) {
		m.Alarms = append(m.Alarms, MappedAlarm{
			Time: when, Path: p, Type: type_, Severity: a.Severity, Status: a.Status,
			Text: Text(a.Text, p, compared, a), Count: count, Latest: latest,
		})
	} else if count > 0 {
		last.Count++
		last.Time = when
		if !latest.At.Before(last.Latest.At) {
			last.Latest = latest
		}
	}
}

// isMoreSevere compares the names of two severities.
func isMoreSevere(name, than string) bool {
	severity, _ := series.ParseSeverity(name)
	other, _ := series.ParseSeverity(than)
	return severity < other
}

// released is an alarm that is about to be cleared, because no resource value meets its condition any more.
// [mapper.clearReleased] clears it.
type released struct {
	Raised
	when Time
}

// release records that the resource r.Path no longer meets the condition of its alarm. Clearing the alarm is
// left to [mapper.clearReleased], because another instance's value with the same timestamp may still meet the
// condition.
func (m *mapper) release(r Raised, when Time) {
	if m.forgetRaised(r.Type, r.Path) {
		m.released = append(m.released, released{r, when})
	}
}

// releaseGone handles instances that no longer exist on the device. It schedules the alarms that they raised
// for clearing, and resolves their mapping problems.
func (m *mapper) releaseGone() {
	if m.device.Gone == nil {
		return
	}
	for _, r := range m.state.Raised {
		if m.device.Gone(r.Path) {
			m.release(r, Time{At: m.now})
		}
	}
	for i, p := range m.state.Problems {
		m.marks[i].fine = m.marks[i].fine || m.device.Gone(p.Path)
	}
}

// clearReleased clears the alarms whose conditions are no longer met (see [mapper.release]), unless another
// value has raised them again in the meantime.
func (m *mapper) clearReleased() {
	for _, r := range m.released {
		if !slices.ContainsFunc(m.state.Raised, func(held Raised) bool { return held.Type == r.Type }) {
			m.clear(r.Path, r.when, r.Type)
		}
	}
	m.released = m.released[:0]
}

func (m *mapper) clear(p lwm2m.Path, when Time, type_ string) {
	if last := m.lastAlarm(type_); last != nil && last.Status == Cleared {
		return
	}
	m.Alarms = append(m.Alarms, MappedAlarm{Time: when, Path: p, Type: type_, Status: Cleared, Count: 1})
}

// lastAlarm returns the most recent entry in the result that raises or clears the given alarm type, or
// nil if there is none. It searches only the last 64 entries; missing an older one merely causes a
// harmless duplicate.
func (m *mapper) lastAlarm(type_ string) *MappedAlarm {
	for i := len(m.Alarms) - 1; i >= max(0, len(m.Alarms)-64); i-- {
		if m.Alarms[i].Type == type_ {
			return &m.Alarms[i]
		}
	}
	return nil
}

// last returns the last known value of the resource p, for use in rules. It prefers a value already
// mapped from this message, if that value is not outdated and is among the 256 most recent. Otherwise
// it asks Device.Last.
func (m *mapper) last(p lwm2m.Path) (lwm2m.Value, bool) {
	for i := len(m.Values) - 1; i >= max(0, len(m.Values)-256); i-- {
		if v := &m.Values[i]; v.Path == p && (v.Device.IsZero() || !m.outdated(p, lwm2m.Stamp(v.Device.UnixNano()))) {
			return v.Value, true
		}
	}
	if m.device.Last == nil {
		return lwm2m.Value{}, false
	}
	return m.device.Last(p)
}
