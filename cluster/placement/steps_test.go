package placement

import (
	"fmt"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/internal/testkit/suite"
)

// membershipChange is something that an operator or a failure does to a settled cluster.
type membershipChange struct {
	name  string
	zones string
	begin func(*world)
	// failures lists the sets of nodes, as digits, that the cluster can lose both before and after the change.
	failures []string
}

func removeThird(w *world) {
	w.kill(w.node(3))
	w.run(2 * gossipDelay)
	w.node(3).isRemoved = true
}

func rebuildThird(w *world) {
	removeThird(w)
	w.join(w.node(3).Zone)
}

func joinTwo(w *world) {
	w.join("a")
	w.join("b")
}

var membershipChanges = []membershipChange{
	{"a rebuild", "aaa", rebuildThird, []string{"4"}},
	{"a repair", "abcc", func(w *world) { w.kill(w.node(3)) }, []string{"4"}},
	{"a join", "abc", func(w *world) { w.join("a") }, []string{"14", "2", "3"}},
	{"a drain", "abcc", func(w *world) { w.node(3).Draining = true }, []string{"1", "2", "34"}},
	{"a drain of the leader", "abca", func(w *world) { w.node(1).Draining = true }, []string{"14", "2"}},
	{"a growth to five votes", "abc", joinTwo, []string{"14", "25", "3"}},
	{"a shrinking to three votes", "abcab", func(w *world) { w.node(5).Draining = true }, []string{"14", "25", "3"}},
	{"a change of zones", "abcc", func(w *world) { w.node(4).Zone = "a" }, []string{"1", "2", "3", "4"}},
	{"a removal", "abcc", removeThird, []string{"4"}},
}

// roles describes what all replicas take to be the members of their groups. A step is any change of that.
func (w *world) roles() (text string) {
	for _, m := range filter(w.machines, (*machine).isRunning) {
		for _, s := range w.replicas(m) {
			text += fmt.Sprintf("%d %d %d %d %d;", m.ID, s.Shard, s.Voters, s.Learners, s.NewVoters)
		}
	}
	return text
}

// failAtStep lets nodes fail as soon as the given number of steps has been made. It reports whether there were so many.
func (w *world) failAtStep(step int, fail func()) (hasFailed bool) {
	before := w.roles()
	w.afterTurn = func() {
		now := w.roles()
		if now == before {
			return
		}
		before = now
		step--
		if step == 0 {
			w.afterTurn = nil
			hasFailed = true
			fail()
		}
	}
	w.settle()
	w.afterTurn = nil
	return hasFailed
}

// TestNoStepToleratesFewerFailures kills or pauses each set of nodes that the cluster can lose, at each step of each
// kind of change. All groups must continue without those nodes, and the change must end once they are back.
func TestNoStepToleratesFewerFailures(t *testing.T) {
	suite.Integration(t)
	for _, c := range membershipChanges {
		for _, failure := range c.failures {
			for _, pauses := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s without %s, pause %v", c.name, failure, pauses), func(t *testing.T) {
					step := 1
					for interruptChange(t, c, nodesOf(failure), pauses, step) {
						step++
					}
					if step == 1 {
						t.Error("the change has no steps")
					}
				})
			}
		}
	}
}

func interruptChange(t *testing.T, c membershipChange, victims []ids.Node, pauses bool, step int) (hasFailed bool) {
	w := newWorld(t, 1, c.zones, 2)
	w.checksSteps = false
	c.begin(w)
	failed := filter(w.machines, func(m *machine) bool { return slices.Contains(victims, m.ID) })
	hasFailed = w.failAtStep(step, func() {
		t.Logf("the nodes fail at step %d", step)
		for _, m := range failed {
			if pauses {
				w.pause(m)
			} else {
				w.kill(m)
			}
		}
	})
	w.checkServes()
	for _, m := range failed {
		w.revive(m)
	}
	w.settle()
	w.checkWhole()
	return hasFailed
}

func TestNoGroupDependsOnASecondVoterWhileTheThirdNodeIsDown(t *testing.T) {
	w := newWorld(t, 1, "aa", 2)
	w.checksSteps = false
	third := w.join("a")
	w.failAtStep(1, func() { w.kill(third) })
	for _, shard := range w.shards.All() {
		if _, s := w.leader(shard); len(s.Voters) != 1 {
			t.Errorf("shard %d has the voters %d", shard, s.Voters)
		}
	}
}

func TestTwoOfThreeNodesKeepEveryWriteOnBothDisks(t *testing.T) {
	w := newWorld(t, 1, "aaa", 4)
	w.checksSteps = false
	w.kill(w.node(3))
	w.node(3).isRemoved = true
	w.settle()
	for _, shard := range w.shards.All() {
		if _, s := w.leader(shard); !slices.Equal(s.Voters, nodesOf("12")) || len(s.Learners) > 0 {
			t.Errorf("shard %d has the voters %d and the learners %d", shard, s.Voters, s.Learners)
		}
	}
	w.join("a")
	w.settle()
	w.checkWhole()
}
