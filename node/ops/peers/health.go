package peers

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"dormouse/cluster/placement"
	"dormouse/codec/ids"
	"dormouse/node/ops/health"
)

const (
	healthEvery = 500 * time.Millisecond
	// maxReportAge is how long a report counts if no later one arrives.
	maxReportAge = time.Minute
)

// healthState holds this node's report and the model that it has made of all reports. Nothing here reads the store,
// because it must work while the disk does not.
type healthState struct {
	model       atomic.Pointer[health.Model]
	withoutRoom atomic.Pointer[[]health.Replica] // from the placement loop
	differing   atomic.Pointer[differing]        // from the placement loop
	news        chan struct{}                    // another node's condition has changed
	probeCalls  atomic.Int64

	// Only followHealth uses these.
	judge    health.DiskJudge
	judgedAt time.Time
}

// Health returns the health of the running members, as of at most half a second ago.
func (p *Peers) Health() health.Model {
	if m := p.health.model.Load(); m != nil {
		return *m
	}
	return health.Model{}
}

// ReportOf returns the report of another running node, or the zero Report. Unlike the model, it also covers members
// that this node's replica of the system group does not list, because that replica is damaged or has diverged.
func (p *Peers) ReportOf(id ids.Node) (r health.Report) {
	p.update(id, func(n *node) {
		if n.alive && !n.Leaving && n.hasReport() {
			r = n.report
		}
	})
	return r
}

// followHealth renews this node's report and the model, and starts the probes that are due.
func (p *Peers) followHealth(ctx context.Context) {
	before := p.Health()
	last := before.Reports[p.o.Self.ID]
	own := p.describeSelf()
	own.Sequence = last.Sequence + 1
	now := time.Now()
	own.Disk = p.health.judge.Judge(own, before, min(now.Sub(p.health.judgedAt), 2*healthEvery))
	p.health.judgedAt = now
	model := p.newModel(own)
	model.Absent = p.absentWithDiffering(model)
	p.health.model.Store(&model)
	was := before.Faults(own.Node)
	is := model.Faults(own.Node)
	if !slices.Equal(was, is) {
		p.o.Log.Warn("the health of this node has changed; dormouse doctor has the details", "faults", is, "before", was)
	}
	p.gossipFull(own.Disk.IsFull)
	p.startProbes(ctx, !reflect.DeepEqual(own.Condition, last.Condition))
}

// describeSelf adds what this package knows to the report of Options.Health.
func (p *Peers) describeSelf() (r health.Report) {
	if p.o.Health != nil {
		r = p.o.Health()
	}
	r.Node = p.o.Self.ID
	r.Name = p.o.Name
	r.Incarnation = p.o.Self.Incarnation
	r.Disk.IsFull = r.Disk.IsFull || p.o.Full()
	if list := p.health.withoutRoom.Load(); list != nil {
		r.WithoutRoom = *list
	}
	for _, s := range p.statuses(true) {
		r.Leads = true
		for _, id := range s.Stalled {
			if _, since := p.alive(id); since >= StallAfter {
				r.Stalled = append(r.Stalled, health.Replica{Shard: s.Shard, Node: id})
			}
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(p.nodes)) {
		n := p.nodes[id]
		for c := range health.Channels {
			if n.alive && n.probes.channels[c].IsBroken() {
				r.Broken = append(r.Broken, health.Broken{To: id, Channel: c, Port: n.port(c)})
			}
		}
	}
	return r
}

// StallAfter is how long a running node may lag without progress before that is a fault.
const StallAfter = 30 * time.Second

func (p *Peers) newModel(own health.Report) health.Model {
	reports := []health.Report{own}
	members := 1
	leaders := map[ids.Node]bool{} // 0 stands for an unknown leader
	for _, shard := range p.o.Shards.All() {
		leaders[p.KnownLeader(shard)] = true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, record := range p.Members() {
		if record.ID == own.Node {
			continue
		}
		members++
		n := p.nodes[record.ID]
		switch {
		case n == nil || !n.alive || n.Leaving:
		case n.hasReport():
			r := n.report // it is old if the node is cut off, and no other node can relay it
			r.Leads = r.Leads && (leaders[r.Node] || leaders[0])
			reports = append(reports, r)
		default:
			silent := health.Report{Node: n.ID, Name: n.Name}
			silent.Disk.IsFull = n.Full
			silent.Leads = leaders[n.ID] || leaders[0]
			reports = append(reports, silent)
		}
	}
	return health.NewModel(members, reports...)
}

func (n *node) hasReport() bool {
	return n.report.Incarnation >= n.Incarnation && time.Since(n.reportedAt) < maxReportAge
}

// gossipFull tells the other nodes when this node's disk becomes full, or has room again.
func (p *Peers) gossipFull(isFull bool) {
	was := p.full.Swap(isFull)
	if was != isFull {
		p.members.SetFull(isFull)
	}
}

// noteReports keeps the reports that are newer than those that this node has.
func (p *Peers) noteReports(reports ...health.Report) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range reports {
		n := p.nodes[r.Node]
		if n == nil || !r.Supersedes(n.report) {
			continue
		}
		if !n.hasReport() || !reflect.DeepEqual(r.Condition, n.report.Condition) {
			wake(p.health.news)
		}
		n.report = r
		n.reportedAt = time.Now()
	}
}

// withHealth adds the health of a running member.
func withHealth(m placement.Member, model health.Model) placement.Member {
	r := model.Reports[m.ID]
	m.Full = r.Disk.IsFull
	m.Room = r.Room
	m.CutOff = model.CutOff(m.ID)
	m.Handicap = func(shard ids.Shard) int { return model.Handicap(r.Node, shard) }
	m.Diverged = append(m.Diverged, model.Disputed()...)
	for _, d := range r.Diverged {
		m.Diverged = append(m.Diverged, d.Shard)
	}
	if model.CountsAsDown(m.ID) {
		m.Up = false
		m.Settled = false
	}
	return m
}
