package overview

import (
	"strings"
	"testing"
	"time"

	"dormouse/internal/domain/triage"
	"dormouse/node/api"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web/webtest"
	"dormouse/node/ui/web/words"
)

func TestOverviewSentence(t *testing.T) {
	type states = map[string]int64
	late := func(n int64, aside *api.Aside) []api.Problem {
		return []api.Problem{{Group: triage.Group{Kind: triage.Late, Count: n}, Aside: aside}}
	}
	for want, o := range map[string]api.Overview{
		"All 9 devices are on time":                                   {Total: 9, States: states{"asleep": 8, "awake": 1}},
		"9 devices have not checked in yet":                           {Total: 9, States: states{"neverSeen": 9}},
		"1 of 9 devices needs attention":                              {Total: 9, Problems: late(1, nil)},
		"No device needs attention, apart from 4 in dismissed groups": {Total: 9, States: states{"asleep": 5, "late": 4}, Problems: late(4, &api.Aside{})},
		"Your first device needs attention":                           {Total: 1, Problems: late(1, nil)},
		"At least 1 device needs attention":                           {Total: 1, Problems: late(1, nil), Gaps: api.Gaps{Missing: make([]api.MissingShards, 1)}},
		"The devices are being counted":                               {Total: 9, States: states{"asleep": 9}, Gaps: api.Gaps{Counting: 1}},
		"The state of some devices is currently unavailable":          {Total: 9, States: states{"asleep": 9}, Gaps: api.Gaps{Missing: make([]api.MissingShards, 1)}},
	} {
		if got := overviewSentence(&o); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestHeadlineNamesSevereAlarms(t *testing.T) {
	alarms := api.AlarmGroups{Groups: []api.AlarmGroup{
		{Severity: "CRITICAL", Count: 4}, {Severity: "CRITICAL", Count: 2}, {Severity: "MAJOR", Count: 1}, {Severity: "MINOR", Count: 9},
	}}
	o := api.Overview{Total: 47}
	if got := headline(&o, describeSevereAlarms(&alarms)); got != "6 critical and 1 major alarms are open" {
		t.Error(got)
	}
	o.Problems, alarms.Groups = make([]api.Problem, 1), alarms.Groups[2:]
	o.Problems[0].Count = 2
	if got := headline(&o, describeSevereAlarms(&alarms)); got != "2 of 47 devices need attention, and 1 major alarm is open" {
		t.Error(got)
	}
	o.Problems[0].Aside = &api.Aside{}
	if got := headline(&o, describeSevereAlarms(&alarms)); !strings.Contains(got, "2 in dismissed groups, and 1 major alarm") {
		t.Error(got)
	}
}

func TestRepeatedChangesReadAsSentences(t *testing.T) {
	for want, line := range map[string]auditlog.Line{
		"changed several alarms, more than once":         {Did: "changed several alarms"},
		"added <b>meter-1</b>, and made similar changes": {Did: "added", What: "meter-1"},
	} {
		var b strings.Builder
		err := webtest.RenderPart(&b, "overview-changes", []changeLine{{Audit: &line, Repeated: true}})
		if err != nil || !strings.Contains(b.String(), want) {
			t.Errorf("%v: %s", err, &b)
		}
	}
}

func TestOverviewWithMissingShardsStatesNoTotals(t *testing.T) {
	o := api.Overview{
		Total: 9, States: map[string]int64{"asleep": 9}, HalfAwakeBy: time.Now(), Operations: &api.OperationCounts{Failed: 2},
		Gaps: api.Gaps{Missing: make([]api.MissingShards, 1)},
	}
	p := newOverviewPage(&o, words.Clock{Now: time.Now()})
	p.CanAudit = true
	var b strings.Builder
	if err := webtest.RenderPage(&b, "overview", p); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"<b>at least 9</b>": true, "<b>unknown</b>": true, "At least 2 operations failed": true,
		"<b>0</b>": false, "9 devices are asleep": false, "No device has checked in": false, "Nothing was changed today": false,
	} {
		if strings.Contains(b.String(), text) != want {
			t.Errorf("the page contains %q: %t", text, !want)
		}
	}
}
