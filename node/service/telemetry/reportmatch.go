package telemetry

import (
	"encoding/json"
	"slices"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
)

// matching adds the conditions of a filter that concern an event or alarm itself. It omits the sources and groups.
func (a reportArgs) matching(f *api.ReportFilter) reportArgs {
	a.Types = f.Types
	a.Fragment = f.Fragment
	a.Value = f.Value
	a.Created = f.Created
	a.Updated = f.Updated
	a.From = unix(f.At.From, 0)
	a.To = unix(f.At.To, series.MaxTime+1)
	return a
}

// coversTime reports whether a time in Unix milliseconds is within the requested range.
func (a *reportArgs) coversTime(ms int64) bool { return ms >= a.From && ms < a.To }

// matchesEvent reports whether an event meets the conditions on its content. See coversTime for its time.
func (a *reportArgs) matchesEvent(e *series.Event) bool {
	if a.Fragment != platform.IsBinary || a.Value != nil {
		return a.matchesTypeAndTimes(&e.Report) && a.matchesFragment(&e.Report)
	}
	return e.File != nil && a.matchesTypeAndTimes(&e.Report)
}

// matchesAlarm reports whether an alarm meets the conditions on its content. See coversTime for its time.
func (a *reportArgs) matchesAlarm(alarm *series.Alarm) bool {
	return a.matchesKind(alarm.Type, alarm.Severity, alarm.Status) && a.matchesTypeAndTimes(&alarm.Report) && a.matchesFragment(&alarm.Report)
}

// matchesKind reports whether an alarm matches the filters for type, severity and status.
func (a *reportArgs) matchesKind(alarmType string, severity series.Severity, status series.Status) bool {
	return (len(a.Types) == 0 || slices.Contains(a.Types, alarmType)) &&
		(len(a.Severities) == 0 || slices.Contains(a.Severities, severity)) &&
		(len(a.Statuses) == 0 || slices.Contains(a.Statuses, status))
}

// matchesTypeAndTimes reports whether an event or alarm matches the filters for type, creation time and update time.
func (a *reportArgs) matchesTypeAndTimes(r *series.Report) bool {
	return (len(a.Types) == 0 || slices.Contains(a.Types, r.Type)) && a.Created.Has(r.Created) && a.Updated.Has(r.Updated)
}

// matchesFragment reports whether an event or alarm matches the filter for a fragment (JSON field).
func (a *reportArgs) matchesFragment(r *series.Report) bool {
	if a.Fragment == "" {
		return true
	}
	members, err := platform.ParseFragments(r.Other)
	raw := members.Get(a.Fragment)
	if err != nil || raw == nil {
		return false
	}
	if a.Value == nil {
		return true
	}
	var text string
	return json.Unmarshal(raw, &text) == nil && text == *a.Value
}
