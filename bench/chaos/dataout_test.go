//go:build servers

package chaos

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"dormouse/bench/server/servertest"
)

// Three nodes deliver values under load. Nodes are killed and stopped, and the webhook fails in each
// of its ways. Every node leads shards, so each kill is that of a leader.
func TestThreeNodesDeliverThroughFaults(t *testing.T) {
	t.Parallel()
	var events bytes.Buffer
	o := Options{
		Program: servertest.Build(t), Dir: t.TempDir(), Nodes: 3, Devices: 1000, Secure: 0.2, Late: 0.05, Observe: 300, Rate: 500, Orders: 4,
		DataOut: true, Faults: []string{"kill", "away-kill", "away", "stop", "away", "away-kill"}, once: true,
		Every: 3 * time.Second, lasting: 4 * time.Second, Recovery: time.Minute, History: &events,
	}
	r, text := passes(t, o, 8*time.Minute)
	if d := r.Verdict.Figures.DataOut; d.Acknowledged < 1000 || d.Messages < d.Acknowledged || d.Duplicates == 0 || d.Kills != 1 {
		t.Errorf("too little happened:\n%s", text)
	}
	for _, how := range webhookFailures {
		if !strings.Contains(events.String(), how) {
			t.Errorf("the history has no webhook that %s", how)
		}
	}
	t.Logf("\n%s", text)
}
