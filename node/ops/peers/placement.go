package peers

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/cluster/placement"
	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/ops/health"
)

// placing is what the placement loop keeps between two rounds.
type placing struct {
	topology atomic.Pointer[ring.Topology]

	mu     sync.Mutex
	moving map[ids.Shard]ring.MoveKind // changes that were asked for and not answered

	writing atomic.Bool // a plan of this node's is on its way

	// Only the placement loop uses these.
	planner   placement.Planner
	plannedAt time.Time
	sizes     map[ids.Shard]int64 // see shardBytes
	sizedAt   time.Time
}

// placeOnce looks at all that this node leads.
func (p *Peers) placeOnce(ctx context.Context) {
	p.followFormat()
	// This is decided before anything is read, so that a plan never builds on a topology that is being replaced.
	system, _ := p.engine.Status(ids.System)
	mayPlan := system.Leads && !p.place.writing.Load()
	t, err := p.topology()
	if err != nil {
		p.o.Log.Error("the topology cannot be read", "error", err)
		return
	}
	if before := p.place.topology.Load(); t.Version != 0 && (before == nil || before.Version != t.Version) {
		p.place.topology.Store(&t)
		p.members.SetTopology(t.Version)
		if before == nil {
			p.setPeers() // this node now knows its lineage
		}
	}
	p.forget()
	p.followSuccessors()
	c, err := p.cluster()
	if err == nil {
		err = p.readDiffering()
	}
	if err != nil {
		p.o.Log.Error("cannot read the stored list of cluster nodes", "error", err)
		return
	}
	if mayPlan {
		p.plan(c, system, t)
	}
	p.place.mu.Lock()
	pending := maps.Clone(p.place.moving)
	p.place.mu.Unlock()
	keeps := p.leaving.Load() || p.o.KeepsLeaders != nil && p.o.KeepsLeaders()
	leader := placement.Leader{Groups: p.statuses(true), Pending: pending, KeepsLeaderships: keeps, ShardBytes: p.shardBytes}
	for _, m := range c.Moves(t, leader) {
		p.move(ctx, m)
	}
	var withoutRoom []health.Replica
	for _, m := range c.MovesWithoutRoom(t, leader) {
		withoutRoom = append(withoutRoom, health.Replica{Shard: m.Shard, Node: m.Node})
	}
	p.health.withoutRoom.Store(&withoutRoom)
}

// yieldShards hands shards to healthier nodes. Unlike placeOnce, it works while the store cannot be read.
func (p *Peers) yieldShards(context.Context) {
	for _, m := range p.clusterOf(p.Members()).Handovers(p.statuses(true)) {
		p.engine.Change(m.Shard, shards.Transfer, m.Node, func(error) {}) // the next round repeats it if necessary
	}
}

// shardBytes returns a recent estimate of a shard's size on the disk.
func (p *Peers) shardBytes(shard ids.Shard) int64 {
	if time.Since(p.place.sizedAt) > maxSurveyAge {
		p.place.sizes, p.place.sizedAt = map[ids.Shard]int64{}, time.Now()
	}
	if _, isKnown := p.place.sizes[shard]; !isKnown && p.o.Disk != nil {
		p.place.sizes[shard], _ = p.o.Disk.ShardBytes(shard) // a copy also stops when its node runs out of room
	}
	return p.place.sizes[shard]
}

// cluster reads the members and their outages.
func (p *Peers) cluster() (c placement.Cluster, err error) {
	records, err := p.records()
	if err != nil {
		return c, err
	}
	c = p.clusterOf(records)
	c.Outages, err = p.outages()
	return c, err
}

// clusterOf combines the records of the members with what gossip and the health model say about them.
func (p *Peers) clusterOf(records []Record) (c placement.Cluster) {
	model := p.Health()
	for _, r := range records {
		if r.Removed {
			continue
		}
		m := placement.Member{ID: r.ID, Zone: r.Zone, Weight: r.Weight, Draining: r.Draining}
		if r.ID == p.o.Self.ID {
			m.Up, m.Settled = true, true
		} else if alive, since := p.alive(r.ID); alive && p.acceptsConnections(r.ID) {
			m.Up, m.Settled = true, since >= settledAfter
		}
		m.AwaitsReport = model.Reports[r.ID].Sequence == 0
		c.Members = append(c.Members, withHealth(m, model))
	}
	return c
}

// acceptsConnections reports whether another node is known, and has not been found unreachable.
func (p *Peers) acceptsConnections(id ids.Node) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.nodes[id]
	return n != nil && n.failedDials < maxFailedDials
}

// plan stores the next topology and the outages, if they differ from those in force. Only the leader of the
// system group calls it.
func (p *Peers) plan(c placement.Cluster, system shards.Status, t ring.Topology) {
	if t.Version == 0 {
		t = ring.Topology{Replicas: p.o.Replicas, Shards: make([]ring.Holders, p.o.Shards)}
	}
	now := time.Now()
	next, outages, err := p.place.planner.Plan(placement.Facts{
		Cluster: c, System: system, Topology: t, Survey: p.recentSurvey(), Elapsed: now.Sub(p.place.plannedAt), RepairAfter: p.repairAfter(),
	})
	p.place.plannedAt = now
	if err != nil {
		p.o.Log.Error("cannot assign the shards to nodes", "error", err)
		return
	}
	b := new(wire.Batch)
	if next.Version != t.Version {
		b.Put(wire.ClassMeta, topologyKey, next.Append(nil))
	}
	if !maps.Equal(outages, c.Outages) {
		putOutages(b, outages)
	}
	p.putDiffering(b)
	if b.Len() == 0 {
		return
	}
	p.place.writing.Store(true)
	p.engine.Propose(ids.System, b, func(err error) {
		p.place.writing.Store(false)
		if err == nil && next.Version != t.Version {
			p.o.Log.Info("stored a new cluster topology", "version", next.Version, "nodes", len(next.Nodes))
		}
	})
}

var changes = map[ring.MoveKind]shards.Change{
	ring.AddLearner: shards.AddLearner, ring.Promote: shards.Promote,
	ring.Demote: shards.Demote, ring.Remove: shards.Remove, ring.Replace: shards.Replace,
}

// moveMessages has the log message for each kind of completed move.
var moveMessages = map[ring.MoveKind]string{
	ring.AddLearner: "gave a node a new replica of a shard, which does not vote yet",
	ring.Promote:    "made a node's replica of a shard a voter",
	ring.Transfer:   "handed the leadership of a shard to another node",
	ring.Demote:     "made a node's replica of a shard a non-voter",
	ring.Remove:     "removed a node's replica from a shard",
	ring.Replace:    "gave a node's replica of a shard the vote of another replica",
}

// move makes a change of a group that this node leads.
func (p *Peers) move(ctx context.Context, m ring.Move) {
	p.place.mu.Lock()
	if p.place.moving == nil {
		p.place.moving = map[ids.Shard]ring.MoveKind{}
	}
	p.place.moving[m.Shard] = m.Kind
	p.place.mu.Unlock()
	name, _ := p.nameOf(m.Node)
	log := p.o.Log
	if m.Other != 0 {
		log = log.With("other_node", m.Other.String())
	}
	done := func(err error) {
		p.place.mu.Lock()
		delete(p.place.moving, m.Shard)
		p.place.mu.Unlock()
		if err == nil {
			log.Info(moveMessages[m.Kind], "shard", int(m.Shard), "name", name, "node", m.Node.String())
		} else if !errors.Is(err, shards.ErrMove) {
			p.o.Log.Debug("could not move "+m.String(), "error", err)
		}
	}
	if m.Kind == ring.Transfer {
		p.group.Go(func() { p.handOver(ctx, m, done) })
		return
	}
	p.engine.ChangePair(m.Shard, changes[m.Kind], m.Node, m.Other, done)
}

// put writes a record and waits for the commit.
func (p *Peers) put(ctx context.Context, r *Record) error {
	b := new(wire.Batch)
	b.Put(wire.ClassMeta, r.key(), r.append(nil))
	return p.commit(ctx, b)
}

// commit writes to the system group and waits.
func (p *Peers) commit(ctx context.Context, b *wire.Batch) error {
	done := make(chan error, 1)
	p.engine.Propose(ids.System, b, func(err error) { done <- err })
	return timing.Await(ctx, done)
}
