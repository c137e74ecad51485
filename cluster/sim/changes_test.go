package sim

import (
	"slices"
	"testing"

	"dormouse/cluster/ring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

// change is a membership change, with the nodes whose failure the groups before and after it both tolerate.
type change struct {
	name     string
	from, to ring.Holders
	lost     ids.Node // fails for good before the change, or 0
	victims  []ids.Node
}

var changes = []change{
	{"a rebuild", ring.Holders{1, 2, 3}, ring.Holders{1, 2, 4}, 3, []ids.Node{4}},
	{"a drain", ring.Holders{1, 2, 3}, ring.Holders{1, 2, 4}, 0, []ids.Node{1, 2, 3, 4}},
	{"a drain of the leader", ring.Holders{1, 2, 3}, ring.Holders{4, 2, 3}, 0, []ids.Node{1, 2, 4}},
	{"the growth of a single node", ring.Holders{1}, ring.Holders{1, 2, 3}, 0, []ids.Node{2, 3}},
	{"a growth to five", ring.Holders{1, 2, 3}, ring.Holders{1, 2, 3, 4, 5}, 0, []ids.Node{1, 4}},
	{"a shrinking to three", ring.Holders{1, 2, 3, 4, 5}, ring.Holders{1, 2, 3}, 0, []ids.Node{1, 2, 5}},
}

// foundCalmly makes a cluster without random faults, and waits until its groups are on the given nodes.
func (w *world) foundCalmly(holders ring.Holders, hasSlowDisks bool) {
	w.profile = profile{
		think: 30 * millisecond, nodes: 5, shards: 1, clients: 1, keys: 4, ordered: true, hasSlowDisks: hasSlowDisks,
		logBytes: 4 << 20, partBytes: 1 << 20, holdBytes: 4 << 10, entryBytes: 1 << 20, maxPending: 1000, valueBytes: 10,
	}
	w.quiet = true
	w.found(holders)
	w.await("the first placement", 60*second, w.hasWantedVoters)
}

func (w *world) await(what string, limit int64, condition func() bool) {
	for end := w.now + limit; w.bad == nil && !condition(); w.until(w.now + 10*millisecond) {
		if w.now > end {
			w.fail("still waiting for %s%s", what, w.describe(ids.System))
		}
	}
}

// hasWantedVoters reports whether the group has its wanted members and leader.
func (w *world) hasWantedVoters() bool {
	want := w.want[ids.System]
	l := w.machine(want.Leader()).life
	if l == nil {
		return false
	}
	s, _ := l.engine.Status(ids.System)
	return s.Leads && len(s.NewVoters)+len(s.Learners) == 0 && slices.Equal(s.Voters, slices.Sorted(slices.Values(want)))
}

// awaitCommit waits until a write that begins from now on has been committed.
func (w *world) awaitCommit(limit int64) {
	isCommitted := false
	var proposedAt int64
	w.await("a commit", limit, func() bool {
		for _, l := range w.live() {
			if s, _ := l.engine.Status(ids.System); s.Leads && !l.m.paused && w.now >= proposedAt+second {
				proposedAt = w.now
				l.propose(ids.System, new(wire.Batch), func(err error) { isCommitted = isCommitted || err == nil })
				l.wake()
			}
		}
		return isCommitted
	})
}

// interrupt makes the change, and lets a node fail at the given point of its work: before or after a write or a frame.
// It reports whether the node reached that point before the change was complete.
func (w *world) interrupt(c change, victim ids.Node, point int, pauses bool) (hasFailed bool) {
	if c.lost != 0 {
		w.machine(c.lost).isGone = true
		w.machine(c.lost).life.die()
		w.bury()
	}
	w.wants(c.to)
	m := w.machine(victim)
	m.isGone = true
	m.life.fuse = point
	m.life.pausesAtFuse = pauses
	w.await("the change", 60*second, func() bool { return !m.isUp() || w.hasWantedVoters() })
	hasFailed = !m.isUp()
	w.awaitCommit(10 * second)
	w.until(w.now + 3*second)
	w.awaitCommit(10 * second)
	return hasFailed
}

// finish ends all faults, and checks everything that a run with random faults is held to.
func (w *world) finish() {
	w.heal()
	if w.bad == nil {
		w.settle()
	}
	if w.bad == nil {
		w.judge()
	}
}

func TestANodeFailsAtEveryPointOfAChange(t *testing.T) {
	suite.Integration(t)
	stride := int(number64(t, "SIM_STRIDE", 23)) // 1 tries every point
	if raced {
		stride *= 5
	}
	for _, c := range changes {
		t.Run(c.name, func(t *testing.T) {
			for _, victim := range c.victims {
				for _, pauses := range []bool{false, true} {
					failEverywhere(t, c, victim, pauses, stride)
				}
			}
		})
	}
}

func failEverywhere(t *testing.T, c change, victim ids.Node, pauses bool, stride int) {
	for point, hasFailed := 1, true; hasFailed; point += stride {
		r := simulateScript(1, none, false, func(w *world) {
			w.foundCalmly(c.from, false)
			hasFailed = w.interrupt(c, victim, point, pauses)
			w.finish()
		})
		if r.bad != nil {
			t.Fatalf("node %d fails at point %d (pause: %v): %v", victim, point, pauses, r.bad)
		}
		if !hasFailed && point == 1 {
			t.Fatalf("node %d takes no part in the change", victim)
		}
	}
}

// With equally slow disks, a group keeps its leader, changes its members, and replaces a leader that fails.
func TestEquallySlowDisks(t *testing.T) {
	suite.Integration(t)
	for _, syncTime := range []int64{300 * millisecond, 700 * millisecond, second, 2 * second, 2900 * millisecond} {
		for seed := uint64(1); seed <= 3; seed++ {
			r := simulateScript(seed, none, false, func(w *world) {
				w.foundCalmly(ring.Holders{1, 2, 3}, true)
				w.profile.syncTime = syncTime
				w.profile.think = 300 * millisecond
				before, _ := w.machine(1).life.engine.Status(ids.System)
				w.until(w.now + 30*second)
				w.awaitCommit(second + 8*syncTime)
				if after, _ := w.machine(1).life.engine.Status(ids.System); after.Term != before.Term {
					w.fail("the group has lost its leader")
				}
				w.wants(ring.Holders{1, 2, 4})
				w.await("the change", 10*second+60*syncTime, w.hasWantedVoters)
				w.machine(1).isGone = true
				w.machine(1).life.die()
				w.bury()
				w.awaitCommit(15*second + 40*syncTime)
				w.profile.syncTime = 0
				w.finish()
			})
			if r.bad != nil {
				t.Errorf("syncs of %d ms, seed %d: %v", syncTime/millisecond, seed, r.bad)
			}
		}
	}
}
