package doctor

import (
	"slices"
	"testing"
	"time"

	"dormouse/node/api"
)

func TestOverload(t *testing.T) {
	type room = api.WaitingRoom
	hourAgo := now.Add(-time.Hour)
	peaked := func(devices, seconds float64) *room {
		return &room{PeakDevices: api.Peak{Value: devices, Time: hourAgo}, PeakWaitSeconds: api.Peak{Value: seconds, Time: hourAgo}}
	}
	waiting := func(devices int64, seconds float64) *room {
		r := peaked(float64(devices), seconds)
		r.Devices, r.WaitSeconds = devices, seconds
		return r
	}
	expired := func(last time.Time) *room {
		r := peaked(900_000, 60)
		r.Expired = api.Drops{Count: 20, Last: last}
		return r
	}
	for name, tc := range map[string]struct {
		a, b     *room
		findings []string
		well     string
	}{
		"calm": {a: &room{}, b: &room{}, well: "No device is waiting now, and no peak was recorded in the last 24 hours."},
		"a short wait": {a: peaked(5000, 29), b: peaked(7000, 2),
			well: "No device is waiting now. In the last 24 hours, the number of devices waiting at one node peaked at 7000 on 2027-03-01 11:00 UTC, and the longest wait was 29 s."},
		"waiting now": {a: waiting(100, 3), b: waiting(200, 2),
			well: "Devices waiting now: 300, for up to 3 s. In the last 24 hours, the number of devices waiting at one node peaked at 200 on 2027-03-01 11:00 UTC, and the longest wait was 3 s."},
		"a long wait": {a: peaked(5000, 29), b: peaked(700_000, 30), findings: []string{"warning long_wait|overload queue of node b.|700000|30 s|add CPUs or nodes"}},
		"expired earlier": {a: expired(hourAgo), b: expired(hourAgo.Add(-time.Hour)),
			findings: []string{"warning datagrams_expired|Nodes a and b dropped|40 in the last 24 hours, most recently on 2027-03-01 11:00 UTC"}},
		"expiring now": {a: expired(now.Add(-time.Second)), b: peaked(500_000, 40),
			findings: []string{"fault datagrams_expired|Node a dropped", "warning long_wait|overload queue of node b."}},
		"shed": {a: &room{}, b: &room{Shed: api.Drops{Count: 5, Last: now}},
			findings: []string{"warning datagrams_shed|Node b dropped|5 in the last 24 hours|memory limit"}},
	} {
		t.Run(name, func(t *testing.T) {
			facts := healthy("a", "b", "c")
			facts.Nodes[0].Status.WaitingRoom, facts.Nodes[1].Status.WaitingRoom = tc.a, tc.b
			d := Diagnose(facts)
			expectFindings(t, d, tc.findings...)
			well := ""
			if at := slices.IndexFunc(d.Checked, func(c api.Check) bool { return c.Topic == topicOverload }); at >= 0 {
				well = d.Checked[at].Sentence
			}
			if well != tc.well {
				t.Errorf("got %q, want %q", well, tc.well)
			}
		})
	}
}
