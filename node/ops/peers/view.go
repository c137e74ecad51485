package peers

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"dormouse/cluster/placement"
	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/node/api"
)

// NodeView is a node as this one sees it.
type NodeView struct {
	Record
	Incarnation uint64
	Alive       bool
	Leaving     bool
	Full        bool // its disk has no room for anything new
	Replicas    int  // that it should hold
	Leads       int  // shards, as far as is known here

	Failing bool   // it runs, but counts as down because it cannot store or read
	Fault   string // the most severe kind of fault that it has, if any

	Stranger bool        // it gossips, and is no member, or none yet
	Finding  api.Finding // why it takes no part; zero: nothing is known
	Repair   api.Repair  // of a member that is down
}

// Nodes are those of the records and those that gossip has, by name.
func (p *Peers) Nodes() ([]NodeView, error) {
	records, err := p.records()
	if err != nil {
		return nil, err
	}
	views := map[ids.Node]*NodeView{}
	removed := map[ids.Node]bool{}
	for _, r := range records {
		if removed[r.ID] = r.Removed; !r.Removed {
			views[r.ID] = &NodeView{Record: r}
		}
	}
	p.mu.Lock()
	for id, n := range p.nodes {
		v := views[id]
		if v == nil && !n.alive {
			continue // one that was removed, or never belonged here
		}
		if v == nil {
			v = &NodeView{Record: Record{ID: id, Name: n.Name, Zone: n.Zone, Addr: n.Addr, Reads: n.Reads}}
			views[id] = v
			if v.Stranger = len(records) > 0; v.Stranger {
				v.Finding = strangerFinding(n, removed[id])
			}
		} else {
			v.Finding = n.finding()
		}
		v.Alive, v.Leaving, v.Incarnation = n.alive && p.fits(n) && v.Finding.Code == "", n.Leaving, n.Incarnation
	}
	p.mu.Unlock()
	if v := views[p.o.Self.ID]; v != nil {
		v.Alive, v.Leaving, v.Incarnation = true, p.leaving.Load(), p.o.Self.Incarnation
	}
	model := p.Health()
	for id, v := range views {
		if v.Alive {
			v.Full, v.Failing, v.Fault = model.Reports[id].Disk.IsFull, model.CountsAsDown(id), cmp.Or(model.Faults(id)...)
		} else {
			v.Finding = cmp.Or(v.Finding, p.rebuildFinding(v.Record))
		}
	}
	if t := p.place.topology.Load(); t != nil {
		for _, l := range t.Loads() {
			if v := views[l.Node]; v != nil {
				v.Replicas = l.Replicas
			}
		}
	}
	for shard := range ids.Shard(p.o.Shards) {
		if owner := p.KnownLeader(shard); views[owner] != nil {
			views[owner].Leads++
		}
	}
	if err := p.describeRepairs(views); err != nil {
		return nil, err
	}
	list := make([]NodeView, 0, len(views))
	for _, v := range views {
		list = append(list, *v)
	}
	slices.SortFunc(list, func(a, b NodeView) int {
		switch {
		case a.Name != b.Name:
			return strings.Compare(a.Name, b.Name)
		case a.Stranger: // so that a name finds the member
			return 1
		}
		return -1
	})
	return list, nil
}

// Doubles are the nodes that ask this one to join under the name of a member. Nodes does not
// have them. It must not be called before Start has returned.
func (p *Peers) Doubles() (list []api.Node) {
	for _, m := range p.members.Doubles() {
		list = append(list, api.Node{Name: m.Name, ID: m.ID.String(), Address: m.Addr.String(), State: "joining"})
	}
	return list
}

// ShardView is a shard with who should hold it.
type ShardView struct {
	shards.Status
	Wanted       ring.Holders
	RemoteVoters []ids.Node // see api.ShardGroup
}

// askEach bounds what one node is given for its part.
const askEach = 2 * time.Second

// Shards asks every node for what it leads, and fills in what is known here of
// those that nobody says to lead.
func (p *Peers) Shards(ctx context.Context) ([]ShardView, error) {
	known := map[ids.Shard]shards.Status{}
	take := func(list []shards.Status) {
		for _, s := range list {
			if have, ok := known[s.Shard]; !ok || s.Term > have.Term || s.Term == have.Term && s.Leads {
				known[s.Shard] = s
			}
		}
	}
	take(p.statuses(false))
	others := p.Others()
	led := make([][]shards.Status, len(others))
	var asking sync.WaitGroup // all at once, so that nodes which hang cost askEach together
	for i, n := range others {
		asking.Go(func() {
			var err error
			if led[i], err = p.askLed(ctx, n); err != nil {
				p.o.Log.Debug("cannot fetch the list of shards that another node leads", "node", n.String(), "error", err)
			}
		})
	}
	asking.Wait()
	take(slices.Concat(led...))
	var topology ring.Topology
	if t := p.place.topology.Load(); t != nil {
		topology = *t
	}
	views := make([]ShardView, 0, len(known))
	for _, shard := range p.o.Shards.All() {
		s, ok := known[shard]
		if !ok {
			s = shards.Status{Shard: shard}
		}
		s.Voters = p.decisiveVoters(s)
		views = append(views, ShardView{Status: s, Wanted: topology.Of(shard)})
	}
	if slices.ContainsFunc(views, func(v ShardView) bool { return len(v.Voters) == 0 }) {
		records, err := p.records()
		if err != nil {
			return nil, err
		}
		addRemoteVoters(views, p.fetchReports(ctx), records)
	}
	return views, ctx.Err()
}

// addRemoteVoters completes the views without voters from the replica with the highest term. If no node reports a
// replica, although a planned holder has responded, the shard is still on the members that have not responded.
func addRemoteVoters(views []ShardView, reports map[ids.Node]placement.Report, records []Record) {
	hasResponded := func(n ids.Node) bool { _, found := reports[n]; return found }
	var silent []ids.Node
	for _, r := range records {
		if !r.Removed && !hasResponded(r.ID) {
			silent = append(silent, r.ID)
		}
	}
	newest := map[ids.Shard]shards.Status{}
	for _, report := range reports {
		for _, r := range report.Replicas {
			if len(r.Group.Voters) > 0 && r.Group.Term >= newest[r.Group.Shard].Term {
				newest[r.Group.Shard] = r.Group
			}
		}
	}
	for i, v := range views {
		switch reported := newest[v.Shard].Voters; {
		case len(v.Voters) > 0:
		case len(reported) > 0:
			views[i].RemoteVoters = reported
		case slices.ContainsFunc(v.Wanted, hasResponded):
			views[i].RemoteVoters = silent
		}
	}
}

// askLed asks a node for the groups that it leads.
func (p *Peers) askLed(ctx context.Context, n ids.Node) (list []shards.Status, err error) {
	ctx, cancel := context.WithTimeout(ctx, askEach)
	defer cancel()
	answer, err := p.mesh.Call(ctx, n, kindLed, nil)
	if err == nil {
		err = json.Unmarshal(answer, &list)
	}
	return list, err
}

// statuses are those of the replicas here, or of those that are led alone.
func (p *Peers) statuses(led bool) (list []shards.Status) {
	for _, shard := range p.o.Shards.All() {
		if s, ok := p.engine.Status(shard); ok && (s.Leads || !led) {
			list = append(list, s)
		}
	}
	return list
}

func (p *Peers) serveLed() ([]byte, error) {
	b, err := json.Marshal(p.statuses(true))
	if err != nil {
		return nil, fmt.Errorf("cannot encode the list of shards that this node leads: %w", err)
	}
	return b, nil
}

// Ready says what is not well yet; nil: nothing. A lost majority is a api.Finding.
func (p *Peers) Ready() error {
	if !p.ready.Load() {
		return fmt.Errorf("the node is starting")
	}
	if _, here := p.engine.Status(ids.System); !here {
		if fault := p.fault.Load(); fault != nil {
			return fmt.Errorf("the cluster has not accepted this node yet: %s", *fault)
		}
		return fmt.Errorf("the cluster has not accepted this node yet")
	}
	if f, missing := p.missingMajority(); missing {
		return f
	}
	for _, shard := range p.o.Shards.All() {
		if _, known := p.Owner(shard); !known {
			return fmt.Errorf("shard %s has no known leader", api.ShardName(shard))
		}
	}
	return nil
}
