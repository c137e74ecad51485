package peers

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"dormouse/cluster/members"
	"dormouse/codec/ids"
)

// Gossip takes a node for dead if only its gossip port is blocked. A node therefore stays alive, whatever gossip
// says, for as long as it responds on the Raft channel.

// secondOpinionTimeout delays the failover from a node that has vanished without closing its connections.
const secondOpinionTimeout = 250 * time.Millisecond

// stillRespond reports, for each event, whether it is the failure of a node that still responds.
func (p *Peers) stillRespond(events []members.Event) []bool {
	ctx, cancel := context.WithTimeout(context.Background(), secondOpinionTimeout)
	defer cancel()
	responds := make([]bool, len(events))
	var calls sync.WaitGroup
	for i, e := range events {
		if e.Kind == members.Failed && p.mesh.Connected(e.Member.ID) {
			calls.Go(func() {
				_, err := p.mesh.Call(ctx, e.Member.ID, kindPing, nil)
				responds[i] = err == nil
			})
		}
	}
	calls.Wait()
	return responds
}

// overruleGossip lets a probe decide whether a node is alive, if gossip has given it up.
func (p *Peers) overruleGossip(m members.Member, responds bool) {
	hasChanged := false
	p.update(m.ID, func(n *node) {
		hasChanged = n.isLostToGossip && n.Incarnation == m.Incarnation && n.alive != responds
		if hasChanged && responds {
			p.noteArrivalLocked(m.ID, n)
		}
		if hasChanged {
			n.alive = responds
		}
	})
	if !hasChanged {
		return
	}
	p.setPeers()
	p.LeadsChanged()
	if !responds {
		p.engine.Forget(m.ID)
	}
}

// noteArrivalLocked forgets what was observed of a node before it started or returned.
func (p *Peers) noteArrivalLocked(id ids.Node, n *node) {
	n.since = time.Now()
	n.compared = false
	n.failedDials = 0
	n.probes = probeState{}
	p.upSince.Store(id, n.since)
	p.detour.nodes.Delete(id)
}

// introduction passes on what gossip has said about a node. Two members that cannot gossip would otherwise reject
// each other's connections after one of them has restarted.
type introduction struct {
	Name    string         `json:"name"`
	Address netip.AddrPort `json:"address"`
	Meta    []byte         `json:"meta"`
}

// sought returns the members that are not connected, or that have restarted without a word from gossip.
func (p *Peers) sought() (list []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range p.Members() {
		n := p.nodes[r.ID]
		if r.ID != p.o.Self.ID && (n == nil || n.report.Incarnation > n.Incarnation || !p.mesh.Connected(r.ID)) {
			list = append(list, r.ID.String())
		}
	}
	return list
}

func (p *Peers) introduce(sought []string) (found []introduction) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, n := range p.nodes {
		if !n.alive || n.Leaving || n.outdated || !p.fits(n) || !slices.Contains(sought, id.String()) {
			continue
		}
		meta, err := members.AppendMeta(nil, n.Meta)
		if err == nil {
			found = append(found, introduction{n.Name, n.Addr, meta})
		}
	}
	return found
}

// meet lets this node connect to the introduced nodes. They count as alive only when they respond to a probe.
func (p *Peers) meet(found []introduction) {
	for _, i := range found {
		meta, err := members.ParseMeta(i.Meta)
		if err != nil || meta.ID == p.o.Self.ID {
			continue
		}
		p.mu.Lock()
		n := cmp.Or(p.nodes[meta.ID], &node{})
		isNew := (!n.alive || n.isLostToGossip) && meta.Incarnation > n.Incarnation
		if isNew {
			n.Member = members.Member{Name: i.Name, Addr: i.Address, Meta: meta}
			n.isLostToGossip = true
			p.nodes[meta.ID] = n
			p.noteArrivalLocked(meta.ID, n)
		}
		p.mu.Unlock()
		if isNew {
			p.setPeers()
		}
	}
}
