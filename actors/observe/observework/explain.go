package observework

import (
	"slices"
	"time"

	"dormouse/actors/observe"
	"dormouse/internal/domain/devicetype"
)

// The methods in this file answer the API's questions about a stored record. They need no endpoint, and change nothing.

// Explain says for each marked resource how it is observed, or why it is not.
func (r Record) Explain(marked []devicetype.Marked, periods Periods) []AutoStatus {
	wanted := r.wanted(marked, periods)
	set := *r.Observations
	if !r.Registered {
		set = nil
	}
	return Explain(wanted, r.History, AutoPlan(wanted, r.History), set, r.attributesInEffect)
}

// LacksPlanned reports whether the plan for the marked resources has an observation that is neither made nor Pending.
func (r Record) LacksPlanned(marked []devicetype.Marked) bool {
	return slices.ContainsFunc(AutoPlan(r.wanted(marked, Periods{}), r.History), func(s AutoStep) bool {
		return !s.Covered && !s.NoRoom && r.indexOf(s.Path) < 0
	})
}

// Quiet reports for each observation whether the device may have lost it. That is so if the device has confirmed the
// observation, but not since a hint, or not for unusually long. heard is the time of the device's last message, and
// isAwake says whether the device is believed to be listening at now. neverSleeps says that no sleep explains a silence.
func (r Record) Quiet(marks []observe.Mark, now, heard time.Time, isAwake, neverSleeps bool) []bool {
	quiet := make([]bool, len(*r.Observations))
	for i := range min(len(quiet), len(marks)) {
		o := &(*r.Observations)[i]
		m := &marks[i]
		if o.Pending {
			quiet[i] = m.Renewal.IsRenewing()
			continue
		}
		pmax := r.maxPeriod(o)
		overdue := m.At.Add(2 * pmax)
		isUnusual := isAwake && neverSleeps && m.Renewal.IsQuiet(&observe.RenewalFacts{Now: now, Confirmed: m.At})
		quiet[i] = isUnusual || m.Renewal.IsSuspected(now) || pmax > 0 && now.After(overdue) && (isAwake || heard.After(overdue))
	}
	return quiet
}
