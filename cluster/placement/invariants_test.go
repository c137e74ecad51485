package placement

import (
	"fmt"
	"slices"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// zones returns the zones of the members.
func (w *world) zones() (zones []string) {
	for _, m := range w.machines {
		if m.isMember() && !slices.Contains(zones, m.Zone) {
			zones = append(zones, m.Zone)
		}
	}
	return zones
}

// majoritiesOf returns the sets of voters of which a group needs a majority.
func majoritiesOf(s shards.Status) [][]ids.Node {
	if len(s.NewVoters) > 0 {
		return [][]ids.Node{s.OldVoters, s.NewVoters}
	}
	return [][]ids.Node{s.Voters}
}

// checkStep checks what must hold for a group at every moment.
func (w *world) checkStep(s shards.Status) {
	if !w.checksSteps {
		return
	}
	if len(s.Voters) < 3 {
		w.Fatalf("shard %d has only the voters %d\n%s", s.Shard, s.Voters, w.describe())
	}
	if len(s.Voters)%2 == 0 && len(s.NewVoters) == 0 {
		w.Fatalf("shard %d has an even number of voters: %d\n%s", s.Shard, s.Voters, w.describe())
	}
	zones := w.zones()
	for _, zone := range zones {
		hasMajority := func(voters []ids.Node) bool {
			return isMajority(voters, func(id ids.Node) bool { return w.node(id).Zone == zone })
		}
		if len(zones) >= 3 && slices.ContainsFunc(majoritiesOf(s), hasMajority) {
			w.Fatalf("zone %s has the majority of shard %d: %d\n%s", zone, s.Shard, s.Voters, w.describe())
		}
	}
}

// checkData checks that a node has every acknowledged write of a shard. Each new leader is checked in this way.
func (w *world) checkData(m *machine, shard ids.Shard) {
	for _, key := range w.acknowledged[shard] {
		if _, found, _ := m.disk.Get(shard, wire.ClassValue, key, nil); !found {
			w.Fatalf("node %d leads shard %d without the acknowledged write %x\n%s", m.ID, shard, key, w.describe())
		}
	}
}

// checkServes checks that every group commits a write, and has all earlier ones.
func (w *world) checkServes() {
	w.Helper()
	for _, shard := range w.shards.All() {
		for before, began := len(w.acknowledged[shard]), w.now; len(w.acknowledged[shard]) == before; w.run(2 * tick) {
			if w.write(shard); w.now-began > 20*time.Second {
				w.Fatalf("shard %d commits nothing\n%s", shard, w.describe())
			}
		}
		if leader, _ := w.leader(shard); leader != nil {
			w.checkData(leader, shard)
		}
	}
}

// checkWhole checks that every group has only running voters, can lose any of three zones, and has left no replica behind.
func (w *world) checkWhole() {
	w.Helper()
	for _, shard := range w.shards.All() {
		_, s := w.leader(shard)
		w.checkStep(s)
		isFit := func(id ids.Node) bool {
			return w.node(id).isConnected() && !w.node(id).Draining && !slices.Contains(s.Behind, id)
		}
		if count(s.Voters, isFit) != len(s.Voters) || len(s.Voters)%2 == 0 || shard != ids.System && len(s.Voters)+len(s.Learners) != 3 {
			w.Fatalf("shard %d is not whole\n%s", shard, w.describe())
		}
		for _, m := range filter(w.machines, (*machine).isConnected) {
			if _, isHere := m.engine.Status(shard); isHere != isInGroup(s, m.ID) {
				w.Fatalf("node %d has a replica of shard %d: %v\n%s", m.ID, shard, isHere, w.describe())
			}
		}
	}
}

func (w *world) describe() string {
	text := fmt.Sprintf("at %v:\n", w.now)
	for _, m := range filter(w.machines, (*machine).isMember) {
		text += fmt.Sprintf("node %d: zone %s, connected %v, draining %v, outage %v\n", m.ID, m.Zone, m.isConnected(), m.Draining, w.outage(m))
	}
	for _, shard := range w.shards.All() {
		if m, s := w.leader(shard); m != nil {
			t, _ := w.stored(m)
			text += fmt.Sprintf("shard %d: leader %d, voters %d, learners %d, behind %d, wanted %d\n", shard, m.ID, s.Voters, s.Learners, s.Behind, t.Of(shard))
		}
	}
	return text
}
