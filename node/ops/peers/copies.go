package peers

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dormouse/cluster/ring"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

// copiesEvery is the interval at which a newly started node checks whether its shard replicas have
// caught up.
const copiesEvery = 200 * time.Millisecond

// Copying reports whether this node is still catching up after its start, and returns a description of the
// progress. The node has caught up once it has all its shard replicas and its Raft voting rights. Until then
// it is not ready, which keeps a rolling restart from stopping the next node too early.
//
// Shards that are moved after the node has caught up are ignored. Otherwise a move would make all nodes
// unready at the same time.
func (p *Peers) Copying() (f api.Finding, copying bool) {
	if p.hasCopies.Load() {
		return f, false
	}
	all := len(p.o.Shards.All())
	return api.Finding{
		Code:     api.FindingCopying,
		Sentence: fmt.Sprintf("The node is catching up: %d of %d shards are done.", p.copiesDone.Load(), all),
		Cure:     "Wait, and do not stop any other node in the meantime. Run dormouse shards to see the progress.",
	}, true
}

// awaitCopies polls the leaders of all shards until this node's replicas have caught up or ctx is done.
func (p *Peers) awaitCopies(ctx context.Context) {
	for range timing.NowAndTicks(ctx.Done(), copiesEvery) {
		done := p.countCopies(ctx)
		p.copiesDone.Store(int64(done))
		if done == len(p.o.Shards.All()) {
			p.hasCopies.Store(true)
			return
		}
	}
}

// countCopies returns the number of shards for which this node has caught up or needs no replica. It
// returns 0 if that cannot be determined yet.
func (p *Peers) countCopies(ctx context.Context) (done int) {
	t := p.place.topology.Load()
	if t == nil {
		return 0
	}
	if _, placed := t.Node(p.o.Self.ID); !placed {
		return 0
	}
	c, err := p.cluster()
	if err != nil {
		return 0 // placeOnce logs the error
	}
	views, err := p.Shards(ctx)
	if err != nil {
		return 0
	}
	for _, v := range views {
		var want ring.Wanted
		if h := v.Wanted; len(h) > 0 {
			want = ring.Wanted{Voters: h.Voters(), Learners: h.Learners()}
		} else { // the topology does not cover the system group
			want = c.SystemWanted(v.Status)
		}
		if p.hasPlannedRole(v, want) {
			done++
		}
	}
	return done
}

// hasPlannedRole reports whether this node has its planned Raft role in a shard, as voter or learner, and has
// caught up with the leader. For a node that has just joined the cluster, the other planned voters must have
// become voters too, because their promotion is part of adding the node.
func (p *Peers) hasPlannedRole(v ShardView, want ring.Wanted) bool {
	self := p.o.Self.ID
	votes := slices.Contains(want.Voters, self)
	learns := slices.Contains(want.Learners, self)
	if !votes && !learns {
		return true
	}
	// Only a status that comes from the leader shows who is behind.
	if _, here := p.engine.Status(v.Shard); !here || !v.Leads || slices.Contains(v.Behind, self) {
		return false
	}
	if len(v.Voters) > len(want.Voters) && slices.ContainsFunc(v.Voters, func(n ids.Node) bool {
		alive, _ := p.alive(n)
		return !alive && !slices.Contains(want.Voters, n)
	}) {
		return false // a replaced node is still a voter, which increases the required majority
	}
	return !slices.ContainsFunc(want.Voters, func(n ids.Node) bool {
		alive, _ := p.alive(n)
		return (n == self || alive && p.o.Self.Incarnation == 1) && !slices.Contains(v.Voters, n)
	})
}
