package cluster

import (
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/node/ui/web/webtest"
	"dormouse/node/ui/web/words"
)

// No node of a browser test is old enough for these charts.
func TestLoadOfADayIsDrawn(t *testing.T) {
	clock := words.Clock{Now: time.Date(2027, 1, 15, 8, 0, 0, 0, time.UTC)}
	day := []api.NodeLoad{{Time: clock.Now.Add(-time.Hour)}, {Time: clock.Now, Messages: 200}}
	p := nodePage{Started: clock.Moment(day[0].Time), Charts: loadCharts(day, clock)}
	var html strings.Builder
	err := webtest.RenderPart(&html, "node-charts", p)
	for _, want := range []string{"M0 100", "L1000 0", "<span>07:30</span>", "The peak was 200 since 07:00."} {
		if err != nil || !strings.Contains(html.String(), want) {
			t.Fatalf("no %q in %s: %v", want, &html, err)
		}
	}
}

func TestFindingsLeadToThePlaceToAct(t *testing.T) {
	p := &clusterPage{Nodes: []nodeRow{{Name: "c"}}, Diagnosis: api.Diagnosis{Findings: []api.RatedFinding{
		{Finding: api.Finding{Code: "drained", Cure: "Run: dormouse members remove c"}, Nodes: []string{"c", "stranger"}},
		{Finding: api.Finding{Code: "no_backup", Cure: "Run dormouse backup."}},
	}}}
	var html strings.Builder
	err := webtest.RenderPart(&html, "cluster-findings", p)
	for text, isWanted := range map[string]bool{
		`<a href="/ui/cluster/c">Node c</a>`: true, "Remove a stopped node": true, "members remove": false, "stranger": false,
		"Run dormouse backup.": true, `href="/ui/help/backup#scheduled-backups"`: true,
	} {
		if err != nil || strings.Contains(html.String(), text) != isWanted {
			t.Errorf("%q is wanted: %t, in %s: %v", text, isWanted, &html, err)
		}
	}
}

// The transfers of a browser test end too quickly to be seen.
func TestProgressIsShown(t *testing.T) {
	p := clusterPage{
		Progress: health.Progress{ReplicasLeft: 2, BytesDone: 10e6, BytesTotal: 30e6, SecondsLeft: 4},
		Repairs:  []string{"The repair is running."},
	}
	var html strings.Builder
	err := webtest.RenderPart(&html, "cluster-progress", p)
	for _, want := range []string{"10 MB of about 30 MB done, about 4 s left.", p.Repairs[0]} {
		if err != nil || !strings.Contains(html.String(), want) {
			t.Fatalf("no %q in %s: %v", want, &html, err)
		}
	}
}
