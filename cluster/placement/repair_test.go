package placement

import (
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/testkit/suite"
)

func (w *world) runUntil(what string, condition func() bool) {
	w.Helper()
	for began := w.now; !condition(); w.run(tick) {
		if w.now-began > 5*time.Minute {
			w.Fatalf("waiting for %s\n%s", what, w.describe())
		}
	}
}

func TestRepairAndReturn(t *testing.T) {
	suite.Integration(t)
	for _, zones := range []string{"aaaaa", "abcabc", "abcde", "aabbb"} {
		t.Run(zones, func(t *testing.T) {
			w := newWorld(t, 1, zones, 10)
			for _, m := range w.machines[:2] {
				held, _ := w.load(m)
				w.copies = 0
				w.kill(m)
				w.settle()
				w.checkWhole()
				if o := w.outage(m); !o.Lost || o.Remaining != 0 || o.Obstacle != 0 || w.copies != held {
					t.Fatalf("%d copies for the %d replicas of node %d\n%s", w.copies, held, m.ID, w.describe())
				}
			}
			for _, m := range w.machines[:2] {
				w.revive(m)
				w.settle()
				w.checkWhole()
				if votes, leads := w.load(m); votes < 30/len(zones) || leads == 0 || w.outage(m) != (Outage{}) {
					t.Fatalf("node %d lacks its share\n%s", m.ID, w.describe())
				}
			}
			w.checkShares()
			w.checkServes()
		})
	}
}

func TestBlockedRepairSaysWhyAndResumes(t *testing.T) {
	for name, tc := range map[string]struct {
		zones, failing string
		cause, cure    func(*world)
		want           Obstacle
	}{
		"three nodes":  {zones: "aaa", failing: "3", want: NoNode, cure: func(w *world) { w.join("a") }},
		"a whole zone": {zones: "abcabc", failing: "36", want: NoZone, cure: func(w *world) { w.join("d") }},
		"a nearly full disk": {zones: "abcc", failing: "3", want: NoSpace,
			cause: func(w *world) { w.node(4).capacity -= w.room(w.node(4)) - shardBytes }, cure: func(w *world) { w.node(4).capacity *= 3 }},
		"a full disk": {zones: "abcc", failing: "3", want: NoSpace,
			cause: func(w *world) { w.node(4).Full = true }, cure: func(w *world) { w.node(4).Full = false }},
		"a drain of the only other node": {zones: "abcc", failing: "3", want: NoNode,
			cause: func(w *world) { w.node(4).Draining = true }, cure: func(w *world) { w.node(4).Draining = false }},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, tc.zones, 6)
			for _, id := range nodesOf(tc.failing) {
				w.kill(w.node(id))
			}
			if w.run(2 * gossipDelay); tc.cause != nil {
				tc.cause(w)
			}
			w.settle()
			if o := w.outage(w.node(3)); o.Obstacle != tc.want || o.Remaining == 0 || w.copies != 0 {
				t.Fatalf("%d copies\n%s", w.copies, w.describe())
			}
			w.checkServes()
			tc.cure(w)
			w.settle()
			w.checkWhole()
		})
	}
}

func TestShardsWithoutMajorityWait(t *testing.T) {
	w := newWorld(t, 1, "aaaaa", 8)
	_, s := w.leader(0)
	first, second := w.node(s.Voters[0]), w.node(s.Voters[1])
	w.kill(first, second)
	w.settle()
	if w.outage(first).Obstacle != NoMajority {
		t.Fatal(w.describe())
	}
	w.revive(second)
	w.settle()
	w.checkWhole()
}

func TestRepairUsesOnlyTheSpaceThatThereIs(t *testing.T) {
	w := newWorld(t, 1, "abcc", 12)
	tight := w.node(4)
	tight.capacity -= w.room(tight) - 5*shardBytes
	w.kill(w.node(3))
	w.settle()
	if o := w.outage(w.node(3)); w.copies != 3 || w.room(tight) != 2*shardBytes || o.Obstacle != NoSpace || o.Remaining != 3 {
		t.Fatalf("%d copies leave %d bytes\n%s", w.copies, w.room(tight), w.describe())
	}
}

func TestRepairChangesItsTarget(t *testing.T) {
	suite.Integration(t)
	for name, spoil := range map[string]func(*world, *machine){
		"the target fails":  func(w *world, m *machine) { w.kill(m) },
		"its disk fills up": func(_ *world, m *machine) { m.capacity, m.Full = 0, true },
		"it is drained":     func(_ *world, m *machine) { m.Draining = true },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, "abccc", 12)
			w.kill(w.node(3))
			w.runUntil("the first copy", func() bool { return w.copies > 0 })
			spoil(w, w.node(4))
			w.settle()
			w.checkWhole()
		})
	}
}

func TestWaitingTimeSurvivesRestartsOfTheLeader(t *testing.T) {
	w := newWorld(t, 1, "aaaaa", 2)
	w.repairAfter = time.Minute
	failed, began := w.node(5), w.now
	w.kill(failed)
	for range 2 {
		w.run(25 * time.Second)
		for _, m := range w.machines[:4] {
			w.kill(m)
			w.start(m)
		}
	}
	w.runUntil("the repair", func() bool { return w.outage(failed).Lost })
	if took := w.now - began; took < time.Minute || took > 80*time.Second {
		t.Errorf("the repair began after %v", took)
	}
}

func TestShortOutagesMoveNoData(t *testing.T) {
	w := newWorld(t, 1, "abcabc", 6)
	for range 4 {
		w.cutOff(w.node(1))
		w.run(9 * time.Second)
		w.revive(w.node(1))
		w.run(2 * time.Second)
	}
	if w.settle(); w.copies != 0 {
		t.Errorf("%d replicas were copied", w.copies)
	}
}

func TestACrashingNodeGetsNothingBack(t *testing.T) {
	w := newWorld(t, 1, "aaaa", 4)
	w.kill(w.node(4))
	w.settle()
	w.copies = 0
	for range 3 {
		w.revive(w.node(4))
		w.run(5 * time.Second)
		w.kill(w.node(4))
		w.run(3 * time.Second)
	}
	if w.checkWhole(); w.copies != 0 {
		t.Errorf("%d replicas were copied", w.copies)
	}
}

func TestLeadersAreBalancedEvenWithoutRepair(t *testing.T) {
	suite.Integration(t)
	for zones, most := range map[string]int{"aaa": 18, "abcabc": 7} {
		t.Run(zones, func(t *testing.T) {
			w := newWorld(t, 1, zones, 32)
			w.repairAfter = 0
			failed, _ := w.leader(ids.System)
			w.kill(failed)
			w.run(20 * time.Second)
			for _, m := range w.machines {
				if _, leads := w.load(m); leads > most {
					t.Errorf("node %d leads %d shards", m.ID, leads)
				}
			}
			if w.checkServes(); w.copies != 0 || w.outage(failed) != (Outage{}) {
				t.Errorf("%d copies although repair is off\n%s", w.copies, w.describe())
			}
		})
	}
}

func TestAnExistingClusterGetsZones(t *testing.T) {
	w := newWorld(t, 1, "xxxxxxx", 6)
	w.checksSteps = false
	for i, zone := range "aaabbcc" {
		w.machines[i].Zone = string(zone)
		w.run(2 * time.Second)
	}
	w.settle()
	w.checksSteps = true
	w.checkWhole()
	w.kill(w.machines[:3]...)
	w.checkServes()
}
