package fleet

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/triage"
	"dormouse/node/api"
)

// addMeter stores a device that checked in four times, every 10 minutes, the last time now.
func (n *node) addMeter(i int) ids.Endpoint {
	return n.device(fmt.Sprint("meter-", i), func(r *endpoint.Registration, c *endpoint.Contact) {
		r.Settings.Fragments = fmt.Sprintf(`{"c8y_Mobile":{"cellId":"%d"}}`, i/20)
		r.Lifetime, c.Lifetime, r.Queue, c.Queue, c.Active = 86400, 86400, true, true, uint32(i%2)
		c.LastContact = time.Time{}
		for ago := 30 * time.Minute; ago >= 0; ago -= 10 * time.Minute {
			at := time.Now().Add(-ago)
			c.Beats.Heard(c.LastContact, at, time.Minute, 0)
			c.LastContact, c.LastUpdate = at, at
		}
	})
}

// wantProblems compares the overview's problems, and checks that the search of each finds as many
// devices as it counts.
func (n *node) wantProblems(t *testing.T, want string) api.Overview {
	t.Helper()
	o, err := n.Overview(t.Context())
	var got []string
	for _, p := range o.Problems {
		got = append(got, fmt.Sprint(p.Count, " ", p.ID))
		if listed := len(n.findNames(t, p.Filter, 7)); p.Kind != triage.Unlisted && int64(listed) != p.Count {
			t.Errorf("%s lists %d of %d", p.Filter, listed, p.Count)
		}
	}
	if got := strings.Join(got, "; "); err != nil || got != want {
		t.Errorf("problems: %q, %v; want %q", got, err, want)
	}
	return o
}

func TestOverviewFollowsAnOutage(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		var all []ids.Endpoint
		for i := range 100 {
			all = append(all, n.addMeter(i))
		}
		n.operation(ids.NextOperation(n.env.Shards.Of(all[0]), time.Now(), 0), all[0], operations.Failed)
		n.wantProblems(t, "")

		// Cell 0 is silent. Three devices have a wrong key, and so has one that never came.
		pass(10 * time.Minute)
		for i := 23; i < 100; i++ {
			n.addMeter(i)
		}
		keyOnly, deleted := n.env.Key.Endpoint("key only"), n.env.Key.Endpoint("deleted")
		n.put(n.env.Shards.Of(keyOnly), wire.ClassCredentials, wire.EndpointKey(keyOnly), []byte{1})
		for _, id := range []ids.Endpoint{all[20], all[21], all[22], keyOnly, deleted} {
			if err := n.NoteRefusal(t.Context(), id, "wrong_key"); err != nil {
				t.Fatal(err)
			}
		}
		pass(2*time.Minute + time.Second)
		o := n.wantProblems(t, "20 late cell:0; 3 refused wrong_key; 1 unlisted wrong_key")
		if ops := o.Operations; o.States["late"] != 23 || ops.Open["late"] != 11 || ops.Open["asleep"] != 39 || ops.Failed != 1 || ops.Done != 0 {
			t.Errorf("states %v, operations %+v", o.States, ops)
		}
		if o.CheckIns[11].Came != 100 || o.CheckIns[12].Expected != 77 {
			t.Errorf("check-ins %v", o.CheckIns)
		}
		if other, err := n.In("acme").Overview(t.Context()); err != nil || other.Total+other.Operations.Failed != 0 || len(other.Problems) > 0 {
			t.Errorf("another tenant sees %+v, %v", other, err)
		}

		for i := range 22 {
			n.addMeter(i)
		}
		pass(3 * time.Second)
		n.wantProblems(t, "1 refused wrong_key; 1 unlisted wrong_key")
		pass(49 * time.Hour)
		n.wantProblems(t, "100 lost")
	})
}

func TestTrimKeepsTheBiggestCohortsAndAllDevices(t *testing.T) {
	s := newOverviewPart()
	for i := range maxCohorts + 100 {
		s.addCohort(triage.Cohort{Kind: triage.Late, Count: 1, Traits: []triage.Trait{{Word: "cell", Value: fmt.Sprint(i)}}})
	}
	s.addCohort(triage.Cohort{Kind: triage.Late, Count: 400, Traits: []triage.Trait{{Word: "cell", Value: "dead"}}})
	s.trim()
	if first, rest := s.Cohorts[0], s.Cohorts[maxCohorts:]; !s.Cut || first.Count != 400 || len(rest) != 1 || rest[0].Count != 101 {
		t.Errorf("first %+v, rest %+v", first, rest)
	}
}

// Nodes of two releases exchange these.
func TestOverviewCallsAreGolden(t *testing.T) {
	s := newOverviewPart()
	s.addCohort(triage.Cohort{Kind: triage.Late, Count: 2, Traits: []triage.Trait{{Word: "cell", Value: "7"}}, Since: timeAt(0)})
	const summary = `{"cohorts":[{"kind":"late","traits":[{"word":"cell","value":"7"}],"count":2,"since":"2027-01-15T08:00:00Z"}],` +
		`"checkIns":{"came":[0],"missed":[0],"toCome":[0]},"sleeps":[0],"waits":[0],"operations":{"open":{},"done":0,"failed":0}}`
	for want, v := range map[string]any{
		summary:                        s,
		`{"id":7,"cause":"wrong_key"}`: refusalArgs{7, "wrong_key"},
		`{"shard":3,"filter":{"device":0,"status":"FAILED"},"behind":9,"limit":6}`: findOperationsArgs{3, api.OperationFilter{Status: "FAILED"}, 9, 6},
	} {
		raw, err := json.Marshal(v)
		if got := strings.ReplaceAll(string(raw), ",0", ""); err != nil || got != want {
			t.Errorf("%s, %v\nwant %s", got, err, want)
		}
	}
}

func TestOverviewShowsOnlyDevicesThatUsedToRespond(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		lamp := n.device("lamp", func(_ *endpoint.Registration, c *endpoint.Contact) {
			c.Asleep = true
			c.NotResponding = true
		})
		sleeper := n.device("sleeper", func(_ *endpoint.Registration, c *endpoint.Contact) { c.Asleep = true })
		o, err := n.Overview(t.Context())
		if err != nil || len(o.Problems) != 1 || o.Problems[0].Kind != triage.NotResponding || o.States["asleep"] != 1 {
			t.Fatalf("%+v, %v", o, err)
		}
		if names := n.findNames(t, o.Problems[0].Filter, 7); len(names) != 1 || names[0] != "lamp" {
			t.Errorf("%s finds %q", o.Problems[0].Filter, names)
		}
		for id, want := range map[ids.Endpoint]string{lamp: "notResponding false", sleeper: "asleep true"} {
			r, err := n.Rhythm(t.Context(), id.Object())
			if got := fmt.Sprint(r.State, " ", r.SleepAssumed); err != nil || got != want {
				t.Errorf("%s, want %s; %v", got, want, err)
			}
		}
	})
}
