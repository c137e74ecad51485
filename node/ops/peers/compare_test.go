package peers

import (
	"encoding/json"
	"net/netip"
	"testing"

	"dormouse/cluster/members"
	"dormouse/cluster/shards"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
)

func TestCompareBytes(t *testing.T) {
	for want, v := range map[string]any{
		`{"id":"18446744073709551615","name":"a","address":"10.0.0.1:7946"}`:          compareRequest{1<<64 - 1, "a", netip.MustParseAddrPort("10.0.0.1:7946")},
		`{"nonce":"7","seen":{"incarnation":3,"nonce":"9"},"named":true,"members":3}`: compareAnswer{7, runID{3, 9}, true, 3},
	} {
		if got, err := json.Marshal(v); string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

// withMember is a wire.Reader with the record of one node, which is therefore not forgotten while it is down.
type withMember struct {
	nothing
	id ids.Node
}

func (s withMember) Scan(_ ids.Shard, _ wire.Class, _, _ []byte, _ bool, f func(key, value []byte) bool) error {
	r := Record{ID: s.id, Name: "node-" + s.id.String(), Addr: netip.MustParseAddrPort("127.0.0.1:0"), Weight: 1, Reads: release}
	f(r.key(), r.append(nil))
	return nil
}

// A node comes back with an incarnation that the other has seen, or with a newer one.
func TestNodeWithOlderData(t *testing.T) {
	t.Parallel()
	for name, incarnation := range map[string]uint64{"older": 4, "repeated": 5, "healthy": 6} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := options(1, nil)
			o.State = withMember{id: 2}
			witness := start(t, o)
			o = options(2, nil, witness.Addr().String())
			o.Self.Incarnation = 5
			before := start(t, o)
			hasMet := func(p *Peers) (met bool) {
				witness.update(2, func(n *node) { met = n.seen.Nonce == p.nonce })
				return met
			}
			until(t, "the first start to be seen", func() bool { return hasMet(before) })
			if err := before.Close(); err != nil {
				t.Fatal(err)
			}
			until(t, "the node to be missed", func() bool { return len(witness.Others()) == 0 })

			unfit := make(chan error, 100)
			o.Self.Incarnation, o.Unfit = incarnation, func(err error) { unfit <- err }
			after := start(t, o)
			if name == "healthy" {
				until(t, "the second start to be seen", func() bool { return hasMet(after) })
				if alive, _ := witness.alive(2); !alive || len(unfit) > 0 {
					t.Errorf("alive: %v; told to end: %d times", alive, len(unfit))
				}
				return
			}
			until(t, "the node to be told to end", func() bool { return len(unfit) > 0 })
			if err := <-unfit; err != error(outdatedFinding(o.Name)) {
				t.Errorf("it ends with %v", err)
			}
			until(t, "the witness to notice", func() (noticed bool) {
				witness.update(2, func(n *node) { noticed = n.finding().Code == api.FindingOutdatedData })
				return noticed
			})
		})
	}
}

// A node that lost its disk founds at the newest level. Nodes of an earlier release end if they hear that.
func TestLoneFounderGossipsTheOldestLevel(t *testing.T) {
	newest, err := OpenFormats(format.Program(), nothing{}, format.Program().Newest)
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[ids.Node]format.Level{1: format.Program().Oldest, 2: newest.Level()} { // node 1 is the only voter
		o := options(id, nil)
		o.Formats = newest
		if got := start(t, o).members.List()[0].Writes; got != want {
			t.Errorf("node %v gossips level %d, want %d", id, got, want)
		}
	}
}

// Where a node has no replica, it knows a leader only as long as that says so.
func TestLeaderThatSteppedDownCountsNoMore(t *testing.T) {
	p := open(t, options(1, nil))
	p.engine, p.nodes[2] = noReplicas{}, newNode(true)
	p.believe(2, []claimed{{0, 7}, {1, 7}})
	if changed := p.believe(2, []claimed{{1, 7}}); changed || p.hasLeader(0) || !p.hasLeader(1) {
		t.Errorf("news: %v; shard 0 has a leader: %v; shard 1: %v", changed, p.hasLeader(0), p.hasLeader(1))
	}
}

type noReplicas struct{ engine }

func (noReplicas) Status(ids.Shard) (shards.Status, bool) { return shards.Status{}, false }

// A node that gossips and takes no connection is not up.
func TestUnreachableNodeIsDown(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	o := options(1, nil)
	o.State = withMember{id: 2}
	witness := start(t, o)
	other := start(t, options(2, nil, witness.Addr().String()))
	until(t, "the connection", func() bool { return witness.mesh.Connected(2) })
	if err := other.mesh.Close(); err != nil {
		t.Fatal(err)
	}
	until(t, "the finding", func() bool {
		nodes, _ := witness.Nodes()
		return len(nodes) == 1 && !nodes[0].Alive && nodes[0].Finding.Code == api.FindingUnreachable
	})
}

// Gossip goes by names, so it may tell of the end of a run after the next began under another name.
func TestRenamedNodeStaysUp(t *testing.T) {
	t.Parallel()
	p := start(t, options(1, nil))
	run := func(name string, incarnation uint64) members.Member {
		return members.Member{Name: name, Addr: p.Addr(), Meta: members.Meta{ID: 2, Incarnation: incarnation, Ports: p.ports, Reads: release, Writes: format.LowestInForce}}
	}
	p.gossip([]members.Event{
		{Kind: members.Joined, Member: run("old", 1)}, {Kind: members.Joined, Member: run("new", 2)},
		{Kind: members.Updated, Member: run("old", 1)}, {Kind: members.Left, Member: run("old", 1)},
	}, nil)
	p.update(2, func(n *node) {
		if !n.alive || n.Name != "new" {
			t.Errorf("node %s is alive: %v", n.Name, n.alive)
		}
	})
}
