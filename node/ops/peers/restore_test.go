package peers

import (
	"slices"
	"strings"
	"testing"

	"dormouse/cluster/ring"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestARestoredClusterIgnoresTheOldOne(t *testing.T) {
	topology, err := ring.Place([]ring.Node{{ID: 1}}, 6, 1)
	if err != nil {
		t.Fatal(err)
	}
	oldState, newState, b := at(format.LowestInForce), at(format.LowestInForce), new(wire.Batch)
	oldState.set(string(topologyKey), topology.Append(nil))
	PutRestoredCluster(b, nil, topology)
	_ = b.Each(func(w wire.Write) error { newState.set(string(w.Key), w.Value); return nil })
	run := func(id ids.Node, state *known, join ...string) *Peers {
		o, _ := on(t, options(id, nil, join...), state, format.Program())
		return start(t, o)
	}
	restored := run(1, newState)
	run(2, newState, restored.o.Bind.String())
	old := run(3, oldState, restored.o.Bind.String())
	until(t, "the nodes to meet", func() bool {
		return restored.isOutsider(3) && old.mesh.Connected(1) && slices.Equal(restored.Others(), []ids.Node{2})
	})
	if others := old.Others(); len(others) > 0 {
		t.Errorf("the old node works with %v", others)
	}
	until(t, "a call to be rejected", func() bool {
		_, err := old.Call(within(t), 1, FirstKind, nil)
		if err == nil {
			t.Fatal("the restored node has served the old one")
		}
		return strings.Contains(err.Error(), errOutsider.Error())
	})
	restored.frame(old.o.Self, appendLeads([]byte{frameLeads}, format.LowestInForce, []claimed{{shard: 0, term: 99}}))
	if owner, _ := restored.Owner(0); owner != 1 {
		t.Errorf("shard 0 is routed to node %v", owner)
	}
}

func TestSuccessorsOfRemovedNodes(t *testing.T) {
	records := []Record{
		{ID: 1, Name: "replaced", Removed: true}, {ID: 2, Name: "replaced"}, {ID: 3, Name: "replaced", Removed: true},
		{ID: 4, Name: "gone", Removed: true}, {ID: 5, Name: "still running", Removed: true}, {ID: 6, Name: "down"},
	}
	p := new(Peers)
	p.successors.Store(new(successorsOf(records, func(id ids.Node) bool { return id == 2 || id == 5 })))
	for id, want := range []ids.Node{0, 2, 2, 2, 0, 5, 6, 7} {
		if got := p.Successor(ids.Node(id)); got != want {
			t.Errorf("the successor of node %d is %v, want %v", id, got, want)
		}
	}
}
