package placement

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"dormouse/codec/ids"
)

const maxSimulatedNodes = 30

// TestSimulation joins, drains, removes, kills, cuts off and returns nodes in random order. The first four seeds
// begin with 3, 12, 21 and 30 nodes, and 28 consecutive seeds cover every size in between.
func TestSimulation(t *testing.T) {
	seeds := "7"
	if testing.Short() {
		seeds = "1"
	}
	first := numberFromEnv(t, "PLACEMENT_SEED", "0")
	for i := range numberFromEnv(t, "PLACEMENT_SEEDS", seeds) {
		t.Run(fmt.Sprint("seed ", first+i), func(t *testing.T) { simulate(t, first+i) })
	}
}

func numberFromEnv(t *testing.T, name, otherwise string) uint64 {
	n, err := strconv.ParseUint(cmp.Or(os.Getenv(name), otherwise), 10, 64)
	if err != nil {
		t.Fatalf("reading %s: %v", name, err)
	}
	return n
}

func simulate(t *testing.T, seed uint64) {
	w := newWorld(t, seed, "abc", ids.Shards(4+seed%9))
	for range seed * 9 % (maxSimulatedNodes - 2) {
		w.join(w.anyZone())
	}
	for range 3 {
		for range 10 {
			w.run(time.Duration(w.rand.IntN(60)) * tick)
			w.disturb()
		}
		w.reviveWhatIsNeeded()
		w.checkWhole()
		zone := w.anyZone()
		failed := filter(w.machines, func(m *machine) bool { return m.Zone == zone && m.isConnected() })
		w.kill(failed...)
		w.checkServes()
		for _, m := range failed {
			w.revive(m)
		}
	}
	for _, m := range filter(w.machines, (*machine).isAbsent) {
		w.revive(m)
	}
	w.settle()
	w.checkWhole()
	w.checkServes()
	w.checkShares()
}

func (m *machine) isAbsent() bool { return m.isMember() && !m.isConnected() }

func (w *world) anyZone() string { return w.zones()[w.rand.IntN(3)] }

func (w *world) stayingIn(zone string) []*machine {
	return filter(w.machines, func(m *machine) bool { return m.Zone == zone && m.isMember() && !m.Draining })
}

// withAny applies an action to a random one of the members that match, if there is any.
func (w *world) withAny(matches func(*machine) bool, act func(*machine)) {
	if list := filter(filter(w.machines, (*machine).isMember), matches); len(list) > 0 {
		act(list[w.rand.IntN(len(list))])
	}
}

// disturb causes one random event.
func (w *world) disturb() {
	isSpare := func(m *machine) bool { return m.Draining || len(w.stayingIn(m.Zone)) > 1 }
	switch w.rand.IntN(11) {
	case 0:
		if count(w.machines, (*machine).isMember) < maxSimulatedNodes {
			w.join(w.anyZone())
		}
	case 1:
		w.withAny(isSpare, func(m *machine) { m.Draining = !m.Draining })
	case 2:
		w.withAny((*machine).isRunning, func(m *machine) { w.kill(m) })
	case 3, 4: // the next event happens in the middle of the repair
		w.withAny((*machine).isRunning, func(m *machine) { w.kill(m) })
		w.run(w.repairAfter + gossipDelay + time.Duration(w.rand.IntN(40))*tick)
		w.disturb()
	case 5:
		w.withAny((*machine).isConnected, w.cutOff)
	case 6:
		if m, _ := w.leader(ids.System); m != nil {
			w.kill(m)
			w.start(m)
		}
	case 7:
		w.withAny(func(m *machine) bool { return !m.isRunning() && isSpare(m) && w.mayRemove(m) }, func(m *machine) { m.isRemoved = true })
	default:
		w.withAny((*machine).isAbsent, w.revive)
	}
}

// mayRemove reports whether every group has a leader, and keeps a majority without a node that is down.
func (w *world) mayRemove(m *machine) bool {
	return !slices.ContainsFunc(w.shards.All(), func(shard ids.Shard) bool {
		_, s := w.leader(shard)
		return !isMajority(s.Voters, func(id ids.Node) bool { return id != m.ID && w.node(id).isConnected() })
	})
}

// reviveWhatIsNeeded returns nodes until each zone has one and every group has a leader. The other nodes stay down.
func (w *world) reviveWhatIsNeeded() {
	for _, zone := range w.zones() {
		if nodes := w.stayingIn(zone); !slices.ContainsFunc(nodes, (*machine).isConnected) {
			w.revive(nodes[w.rand.IntN(len(nodes))])
		}
	}
	lacksLeader := func(shard ids.Shard) bool {
		m, _ := w.leader(shard)
		return m == nil || m.isCutOff
	}
	for w.settle(); slices.ContainsFunc(w.shards.All(), lacksLeader) && slices.ContainsFunc(w.machines, (*machine).isAbsent); w.settle() {
		w.withAny((*machine).isAbsent, w.revive)
	}
}

// checkShares checks that the nodes of each zone hold the same number of replicas, give or take one.
func (w *world) checkShares() {
	w.Helper()
	for _, zone := range w.zones() {
		var loads []int
		for _, m := range w.stayingIn(zone) {
			votes, _ := w.load(m)
			loads = append(loads, votes)
		}
		if slices.Max(loads) > slices.Min(loads)+1 {
			w.Fatalf("the nodes of zone %s hold %d replicas\n%s", zone, loads, w.describe())
		}
	}
}
