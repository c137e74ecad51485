package peers

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"dormouse/cluster/members"
	"dormouse/cluster/stream"
	"dormouse/codec/ids"
	"dormouse/node/api"
)

// A node cannot detect on its own that its disk was wiped or rolled back to an older state. Nodes
// therefore compare what they know about each other whenever they meet, and the node with the wrong
// data stops (Options.Unfit).

const (
	compareEvery = time.Second
	// maxFailedDials is the number of consecutive failed connection attempts after which a node is
	// considered down.
	maxFailedDials = 3
)

// runID identifies one start of a node by a start counter (the incarnation) and a random nonce. A node whose
// disk was rolled back repeats a counter value, so only the nonce tells the two starts apart.
type runID struct {
	Incarnation uint64 `json:"incarnation"`
	Nonce       uint64 `json:"nonce,string"` // 0 if unknown
}

// precedes reports whether a node's disk was rolled back between two of its starts. The receiver r is the
// current start, and the argument seen is a start that was observed earlier. The result is true if r began
// with older data than that start.
func (r runID) precedes(seen runID) bool {
	return r.Incarnation < seen.Incarnation ||
		r.Incarnation == seen.Incarnation && r.Nonce != 0 && seen.Nonce != 0 && r.Nonce != seen.Nonce
}

// compareRequest is the request of the call kindCompare, with which two nodes compare what they know
// about each other. The response is a compareAnswer (docs/formats/peers.md).
type compareRequest struct {
	ID      uint64         `json:"id,string"`
	Name    string         `json:"name"`
	Address netip.AddrPort `json:"address"`
}

type compareAnswer struct {
	Nonce   uint64 `json:"nonce,string"` // the nonce of the responding node's current run
	Seen    runID  `json:"seen"`         // the caller's newest run that the responding node has seen
	Named   bool   `json:"named"`        // whether the responder's cluster has a record with the caller's name or address
	Members int    `json:"members"`      // number of members in the responder's cluster
}

// serveCompare responds to a compareRequest from another node with what this node knows about the
// caller.
func (p *Peers) serveCompare(request []byte) ([]byte, error) {
	var r compareRequest
	if err := json.Unmarshal(request, &r); err != nil {
		return nil, fmt.Errorf("cannot read a request to compare cluster data: %w", err)
	}
	records, err := p.records()
	if err != nil {
		return nil, err
	}
	answer := compareAnswer{Nonce: p.nonce, Named: namedIn(records, r.Name, r.Address), Members: countMembers(records)}
	p.mu.Lock()
	if n := p.nodes[ids.Node(r.ID)]; n != nil {
		answer.Seen = n.seen
	}
	p.mu.Unlock()
	return json.Marshal(answer)
}

func countMembers(records []Record) (n int) {
	for _, r := range records {
		if !r.Removed {
			n++
		}
	}
	return n
}

func listedIn(records []Record, id ids.Node) bool {
	return slices.ContainsFunc(records, func(r Record) bool { return r.ID == id })
}

// hasOtherMembers reports whether the records list a current member besides the node self.
func hasOtherMembers(records []Record, self ids.Node) bool {
	return slices.ContainsFunc(records, func(r Record) bool { return r.ID != self && !r.Removed })
}

func namedIn(records []Record, name string, address netip.AddrPort) bool {
	return slices.ContainsFunc(records, func(r Record) bool { return r.Name == name || r.Addr == address })
}

// compareAll checks the other live nodes for signs of a rolled-back disk or of a second cluster, by calling
// compareWith. It contacts the nodes that are new since the last call or are not connected. It also contacts
// nodes that already have a shard placement plan (topology) but are not recorded as members, because they may
// belong to another cluster.
func (p *Peers) compareAll(ctx context.Context) {
	var met []node
	p.mu.Lock()
	for _, n := range p.nodes {
		if n.alive && !n.Leaving {
			met = append(met, *n)
			n.compared = true
		}
	}
	p.mu.Unlock()
	// The records must be read after the nodes, because a member of this cluster gets its record before
	// it gets a topology.
	records, err := p.records()
	if err != nil {
		p.o.Log.Error("cannot read the stored list of cluster nodes", "error", err)
	}
	var calls sync.WaitGroup
	for _, n := range met {
		foreign := len(records) > 0 && n.Topology > 0 && !listedIn(records, n.ID)
		if foreign || !n.compared || !p.mesh.Connected(n.ID) {
			calls.Go(func() {
				if err := p.compareWith(ctx, n.Member, records, foreign); err != nil {
					p.o.Log.Debug("cannot compare cluster data with another node", "name", n.Name, "error", err)
					p.update(n.ID, func(n *node) { n.compared = false })
				}
			})
		}
	}
	calls.Wait()
}

// update calls change on the state of the node with the given ID, while holding p.mu. It does nothing
// if the node is no longer known.
func (p *Peers) update(id ids.Node, change func(*node)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := p.nodes[id]; n != nil {
		change(n)
	}
}

// compareWith asks the node m what it knows about this node, and stops this node if the response shows that
// this node's data is outdated or belongs to a second cluster. It also records the current start of m. The
// connection uses a random node ID, because m would reject this node's real ID if this node's disk was rolled
// back.
func (p *Peers) compareWith(ctx context.Context, m members.Member, records []Record, foreign bool) error {
	ctx, cancel := context.WithTimeout(ctx, askEach)
	defer cancel()
	c, err := p.dialAsStranger(ctx, netip.AddrPortFrom(m.Addr.Addr(), m.Ports.Cluster).String())
	if err == nil {
		defer c.Close()
		if c.Peer().ID != m.ID {
			err = fmt.Errorf("a different node (%v) responds at that node's address", c.Peer().ID)
		}
	}
	if err != nil {
		p.update(m.ID, func(n *node) {
			n.failedDials++
			n.dialError = err
		})
		return err
	}
	answer, err := p.callCompare(ctx, c)
	if err != nil {
		return err
	}
	p.noteRun(m, runID{c.Peer().Incarnation, answer.Nonce})
	if (runID{p.o.Self.Incarnation, p.nonce}).precedes(answer.Seen) {
		p.o.Unfit(outdatedFinding(p.o.Name))
	}
	if foreign {
		return p.stopIfSecondCluster(ctx, c, m, records, answer)
	}
	return nil
}

// callCompare sends a compareRequest to another node, and returns the response.
func (p *Peers) callCompare(ctx context.Context, c *stream.Client) (answer compareAnswer, err error) {
	body, err := json.Marshal(compareRequest{uint64(p.o.Self.ID), p.o.Name, p.members.Addr()})
	if err == nil {
		body, err = c.Call(ctx, kindCompare, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &answer)
	}
	return answer, err
}

// noteRun records which start (run) of a node has just responded. If that start used older data than an
// earlier start did, noteRun marks the node as outdated and logs an error once.
func (p *Peers) noteRun(m members.Member, now runID) {
	found := false
	p.update(m.ID, func(n *node) {
		outdated := now.precedes(n.seen)
		found = outdated && !n.outdated
		n.outdated = outdated
		n.failedDials = 0
		if !outdated {
			n.seen = now
		}
	})
	if found {
		p.o.Log.Error(outdatedFinding(m.Name).Error())
	}
}

// stopIfSecondCluster stops this node if it belongs to a second cluster that was founded by mistake next to the real
// cluster of the node m.
//
// The cluster of m counts as the real one if all of the following hold:
//
//   - It lists this node's name or address as a member.
//   - It is at least as large as this node's cluster.
//   - This node's cluster does not list m.
//
// If this node is alone in its cluster, a weaker test also applies, provided that the node was told to join a
// cluster. It is then enough that the cluster of m is larger, as judged by the topology version, which increases
// as nodes join.
func (p *Peers) stopIfSecondCluster(ctx context.Context, c *stream.Client, m members.Member, records []Record, answer compareAnswer) error {
	t, err := p.topology()
	if err != nil {
		return err
	}
	alone := !hasOtherMembers(records, p.o.Self.ID)
	second := answer.Named && !namedIn(records, m.Name, m.Addr) && answer.Members >= countMembers(records)
	if alone && len(p.o.Join) > 0 {
		second = second || m.Topology > max(t.Version, 1) || m.Topology == t.Version && len(p.members.List()) > 2
	}
	if !second || p.o.Welcome == nil {
		return nil
	}
	w, err := callWelcome(ctx, c)
	if err != nil {
		return err
	}
	if w.Key == p.o.Welcome().Key {
		// This cluster was restored from a backup of the other cluster. This node yields only if no
		// node has joined it and the other cluster still works.
		if !alone {
			return nil
		}
		if led, err := p.askLed(ctx, m.ID); err != nil || len(led) == 0 {
			return err
		}
	}
	p.o.Unfit(api.Finding{
		Code:     api.FindingSecondCluster,
		Sentence: fmt.Sprintf("The data of node %s belongs to a second cluster, which was created separately from the cluster of node %s.", p.o.Name, m.Name),
		Cure:     fmt.Sprintf("Move the node's data directory away, and start the node empty with --join %s --replace.", m.Addr),
	})
	return nil
}

// reachAbsent contacts every cluster member that is not connected, at its recorded address. Such a member may
// not find the cluster by itself: a node that has lost its disk knows no other nodes, and gossip does not
// notice a restart that takes less than a second.
func (p *Peers) reachAbsent(context.Context) {
	records, _ := p.records() // placeOnce logs the error
	var dials sync.WaitGroup
	for _, r := range records {
		if !r.Removed && r.ID != p.o.Self.ID && !p.mesh.Connected(r.ID) && !p.leaving.Load() {
			dials.Go(func() { p.members.Reach(r.Addr) })
		}
	}
	dials.Wait()
}

func outdatedFinding(name string) api.Finding {
	return api.Finding{
		Code: api.FindingOutdatedData,
		Sentence: fmt.Sprintf("Node %s has older data than it had before. Its disk was rolled back, so it has lost writes "+
			"that it had acknowledged to the other nodes.", name),
		Cure: "Move the node's data directory away, and start the node empty with --join and --replace.",
	}
}

// finding explains why a cluster member does not take part in the cluster: its data is outdated, or it
// accepts no connections. It returns the zero Finding if no problem is known.
func (n *node) finding() (f api.Finding) {
	switch {
	case n.outdated:
		return outdatedFinding(n.Name)
	case n.alive && n.failedDials >= maxFailedDials:
		return api.Finding{
			Code:     api.FindingUnreachable,
			Sentence: fmt.Sprintf("Node %s is running but does not accept connections (%v).", n.Name, n.dialError),
			Cure:     fmt.Sprintf("Check the node's certificate and clock, and that TCP port %d is open.", n.Ports.Cluster),
		}
	}
	return f
}

// strangerFinding explains why a node that takes part in gossip is not a cluster member: it was
// removed, or it has another cluster's data. It returns the zero Finding for a node that is still
// joining.
func strangerFinding(n *node, removed bool) (f api.Finding) {
	const cure = "Stop the node. To make it a member, start it with an empty data directory and --join."
	switch {
	case removed:
		return api.Finding{Code: api.FindingRemovedNode, Sentence: fmt.Sprintf("Node %s at %s was removed from the cluster but is still running.", n.Name, n.Addr), Cure: cure}
	case n.Topology > 0:
		return api.Finding{Code: api.FindingForeignNode, Sentence: fmt.Sprintf("Node %s at %s has the data of another cluster.", n.Name, n.Addr), Cure: cure}
	}
	return f
}
