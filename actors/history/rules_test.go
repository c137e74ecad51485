package history

import (
	"testing"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

func TestOnlyANewSeverityIsAnOccurrenceOfARulesAlarm(t *testing.T) {
	log := &changelog.Writer{KeepsFormerFacts: func() bool { return true }}
	log.Want("", changelog.Alarms)
	r := recorder(Place{State: newDisk(), Device: 7}, Mark{})
	start := time.UnixMilli(1_800_000_000_000)
	for minute, c := range []struct {
		action     alarmrule.Action
		severity   series.Severity
		wantMinute int
	}{
		{alarmrule.Raise, series.Minor, 0}, {alarmrule.Refresh, series.Minor, 0}, {alarmrule.Raise, series.Major, 2},
		{alarmrule.Acknowledge, series.Major, 2}, {alarmrule.Lower, series.Minor, 4},
	} {
		now := start.Add(time.Duration(minute) * time.Minute)
		r.LogAs(&changelog.Subject{Log: log, Device: 7, Time: now, Name: func() string { return "meter" }})
		if err := r.ApplyRule(now, &alarmrule.Change{Action: c.action, Type: "heat", Severity: c.severity}, new(wire.Batch)); err != nil {
			t.Fatal(err)
		}
		a, err := r.Alarm("heat")
		if err != nil {
			t.Fatal(err)
		}
		if got := changelog.LastOccurrence(a).Sub(start); got != time.Duration(c.wantMinute)*time.Minute {
			t.Errorf("after minute %d, the alarm has last occurred at %v", minute, got)
		}
	}
}
