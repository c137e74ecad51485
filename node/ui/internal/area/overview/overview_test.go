package ui

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/triage"
	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func TestOverviewSentence(t *testing.T) {
	type states = map[string]int64
	late := func(n int64, aside *backend.Aside) []backend.Problem {
		return []backend.Problem{{Group: triage.Group{Kind: triage.Late, Count: n}, Aside: aside}}
	}
	for want, o := range map[string]backend.Overview{
		"All 9 devices are on time":                          {Total: 9, States: states{"asleep": 8, "awake": 1}},
		"9 devices have not checked in yet":                  {Total: 9, States: states{"neverSeen": 9}},
		"1 of 9 devices needs attention":                     {Total: 9, Problems: late(1, nil)},
		"None of 9 devices needs attention":                  {Total: 9, States: states{"asleep": 5, "late": 4}, Problems: late(4, &backend.Aside{})},
		"Your first device needs attention":                  {Total: 1, Problems: late(1, nil)},
		"The devices are being counted":                      {Total: 9, States: states{"asleep": 9}, Gaps: backend.Gaps{Counting: 1}},
		"The state of some devices is currently unavailable": {Total: 9, States: states{"asleep": 9}, Gaps: backend.Gaps{Missing: make([]backend.MissingShards, 1)}},
	} {
		if got := overviewSentence(&o); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestEveryCauseAndStateHasWords(t *testing.T) {
	for _, cause := range filter.AllCauses {
		if refusalTexts[cause].text == "" {
			t.Errorf("the overview has no words for the refusal %s", cause)
		}
	}
	for _, name := range filter.States {
		var n int64
		for _, r := range waitReasons {
			n += r.count(&backend.OperationCounts{Open: map[string]int64{name: 1}})
		}
		if n != 1 {
			t.Errorf("an operation for a device that is %s has %d reasons to wait", name, n)
		}
	}
}

// Nodes are a, b, c and d; both shards have the same copies. Those behind a slash have no vote.
func TestClusterInWords(t *testing.T) {
	for _, c := range []struct{ states, voters, wanted, says string }{
		{"alone", "a", "", "One node serves all devices. Add a second and a third"},
		{"up up up", "a b c", "a b c", "All 2 shards are served. The cluster can currently tolerate the failure or shutdown of any one node"},
		{"up up down", "a b c", "a b c", "All 2 shards are served, but 2 of them lack a copy. Down: c."},
		{"up down down", "a b c", "a b c", "2 of 2 shards are not served. Down: b, c."},
		{"up up draining", "a/b", "a b", "All 2 shards are served. Do not stop a,"},
		{"up up draining up", "a b c/d", "a b d", "All 2 shards are served. Shards are being moved."},
	} {
		var cluster clusterState
		for i, state := range strings.Fields(c.states) {
			cluster.Nodes = append(cluster.Nodes, backend.Node{Name: string(rune('a' + i)), State: state})
		}
		for _, name := range []string{"system", "0", "1"} {
			voters, learners, _ := strings.Cut(c.voters, "/")
			s := backend.ShardGroup{Shard: name, Leader: "a", Voters: strings.Fields(voters), Learners: strings.Fields(learners), Wanted: strings.Fields(c.wanted)}
			cluster.Shards = append(cluster.Shards, s)
		}
		if got := cluster.headline() + ". " + cluster.advice(); !strings.HasPrefix(got, c.says) {
			t.Errorf("%s: %q, want %q", c.states, got, c.says)
		}
	}
}

// No node of a browser test is old enough for these charts.
func TestLoadOfADayIsDrawn(t *testing.T) {
	clock := words.Clock{Now: time.Date(2027, 1, 15, 8, 0, 0, 0, time.UTC)}
	day := []backend.NodeLoad{{Time: clock.Now.Add(-time.Hour)}, {Time: clock.Now, Messages: 200}}
	p := nodePage{Started: clock.Moment(day[0].Time), Charts: loadCharts(day, clock)}
	var html strings.Builder
	err := templates.ExecuteTemplate(&html, "node-charts", partData{&frame{}, p})
	for _, want := range []string{"M0 100", "L1000 0", "<span>07:30</span>", "The peak was 200 since 07:00."} {
		if err != nil || !strings.Contains(html.String(), want) {
			t.Fatalf("no %q in %s: %v", want, &html, err)
		}
	}
}

func TestHeadlineNamesSevereAlarms(t *testing.T) {
	alarms := backend.AlarmGroups{Groups: []backend.AlarmGroup{
		{Severity: "CRITICAL", Count: 4}, {Severity: "CRITICAL", Count: 2}, {Severity: "MAJOR", Count: 1}, {Severity: "MINOR", Count: 9},
	}}
	o := backend.Overview{Total: 47}
	if got := headline(&o, describeSevereAlarms(&alarms)); got != "6 critical and 1 major alarms are open" {
		t.Error(got)
	}
	o.Problems, alarms.Groups = make([]backend.Problem, 1), alarms.Groups[2:]
	o.Problems[0].Count = 2
	if got := headline(&o, describeSevereAlarms(&alarms)); got != "2 of 47 devices need attention, and 1 major alarm is open" {
		t.Error(got)
	}
}

func TestRepeatedChangesReadAsSentences(t *testing.T) {
	for want, line := range map[string]auditLine{
		"changed several alarms, more than once":         {Did: "changed several alarms"},
		"added <b>meter-1</b>, and made similar changes": {Did: "added", What: "meter-1"},
	} {
		var b strings.Builder
		err := templates.ExecuteTemplate(&b, "overview-changes", partData{&frame{}, []changeLine{{Audit: &line, Repeated: true}}})
		if err != nil || !strings.Contains(b.String(), want) {
			t.Errorf("%v: %s", err, &b)
		}
	}
}
