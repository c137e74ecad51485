package peers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/cluster/members"
	"dormouse/cluster/provider"
	"dormouse/cluster/stream"
	"dormouse/codec/ids"
	"dormouse/node/ops/health"
)

const (
	// A node probes each peer every probeEvery, but no more than probesPerSecond peers. It probes a peer with a
	// suspect channel in every second round of followHealth, and all peers when its own condition has changed.
	probeEvery        = 2 * time.Second
	probesPerSecond   = 10
	probeSuspectEvery = 2*healthEvery - healthEvery/5
	probeTimeout      = 4 * time.Second

	// probePadding makes a probe over TCP longer than an Ethernet frame.
	probePadding = 1500
)

// probeState is what this node knows about its channels to one incarnation of another node.
type probeState struct {
	channels          [health.Channels]health.ChannelState
	isRunning         [health.Channels]bool
	datagrams, gossip health.DatagramProbe
	loss              health.LossMeter
	startedAt, sentAt time.Time // of the last probes over TCP and over UDP
	isOwedReport      bool
}

// probeRequest and probeResponse are the bodies of the call kindProbe (docs/formats/peers.md).
type probeRequest struct {
	Report health.Report `json:"report"`
	Seeks  []string      `json:"seeks,omitempty"` // see Peers.sought
}

type probeResponse struct {
	// Reports has the responder's report, and those of the nodes that the caller does not reach.
	Reports   []health.Report `json:"reports"`
	Datagrams uint64          `json:"datagrams"` // the probes that have arrived from the caller
	Gossip    uint64          `json:"gossip"`
	Found     []introduction  `json:"found,omitempty"`
}

func (n *node) port(c health.Channel) uint16 {
	switch c {
	case health.Raft:
		return n.Ports.Cluster
	case health.Datagrams:
		return n.Ports.Link
	case health.Calls:
		return n.Ports.Actors
	}
	return n.Addr.Port()
}

// startProbes begins the probes that are due. Each channel has its own goroutine, so a blocked one delays no other.
func (p *Peers) startProbes(ctx context.Context, hasNews bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	usual := max(probeEvery, time.Duration(len(p.nodes))*time.Second/probesPerSecond)
	for _, member := range p.Members() {
		n := p.nodes[member.ID]
		if n == nil || n.Leaving || !p.fits(n) || !n.alive && !p.mesh.Connected(n.ID) {
			continue
		}
		s := &n.probes
		interval := usual
		if slices.ContainsFunc(s.channels[:], health.ChannelState.IsSuspect) {
			interval = probeSuspectEvery
		}
		s.isOwedReport = s.isOwedReport || hasNews
		isDue := time.Since(s.startedAt) >= interval
		if isDue {
			s.startedAt = time.Now()
			p.startProbeLocked(ctx, n, health.Calls, p.probeCalls)
			p.startProbeLocked(ctx, n, health.GossipTCP, p.probeGossip)
		}
		if (isDue || s.isOwedReport && p.mesh.Connected(n.ID)) && !s.isRunning[health.Raft] {
			s.isOwedReport = false
			p.startProbeLocked(ctx, n, health.Raft, p.exchangeReports)
		}
	}
}

func (p *Peers) startProbeLocked(ctx context.Context, n *node, c health.Channel, probe func(context.Context, members.Member) bool) {
	if n.probes.isRunning[c] {
		return
	}
	n.probes.isRunning[c] = true
	m := n.Member
	since := n.since
	p.group.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		hasArrived := probe(ctx, m)
		p.update(m.ID, func(n *node) {
			if n.since.Equal(since) { // otherwise the node has a new probeState
				n.probes.isRunning[c] = false
				n.probes.channels[c].Observe(hasArrived)
			}
		})
	})
}

// hasArrived reports whether the result of a call speaks for its channel. An overloaded node is not a broken link.
func hasArrived(err error) bool {
	_, isResponse := errors.AsType[served](err)
	return err == nil || isResponse || errors.Is(err, stream.ErrBusy) || errors.Is(err, provider.ErrBusy)
}

// ProbeCalls returns how many of this node's calls and commands were probes.
func (p *Peers) ProbeCalls() int64 { return p.health.probeCalls.Load() }

func (p *Peers) probeCalls(ctx context.Context, m members.Member) bool {
	p.health.probeCalls.Add(1)
	_, err := p.actors.Call(ctx, m.ID, kindPing, make([]byte, probePadding))
	return hasArrived(fromActors(err))
}

func (p *Peers) probeGossip(_ context.Context, m members.Member) bool {
	return p.members.ProbeTCP(m) == nil
}

// exchangeReports probes the Raft channel. Its response also tells how the probes over UDP have fared.
func (p *Peers) exchangeReports(ctx context.Context, m members.Member) bool {
	request, _ := json.Marshal(probeRequest{p.Health().Reports[p.o.Self.ID], p.sought()}) // a report is always valid
	p.health.probeCalls.Add(1)
	body, err := p.Call(ctx, m.ID, kindProbe, fmt.Appendf(nil, "%-*s", probePadding, request))
	works := hasArrived(err) && p.mesh.Connected(m.ID)
	p.overruleGossip(m, works)
	works = !p.isLossy(m.ID) && works
	if err != nil {
		return works
	}
	var response probeResponse
	err = json.Unmarshal(body, &response)
	if err == nil {
		p.noteReports(response.Reports...)
		p.meet(response.Found)
		p.probeUDP(m, response)
	}
	return works
}

func (p *Peers) isLossy(id ids.Node) (isLossy bool) {
	sent, repeated := p.mesh.Segments(id)
	p.update(id, func(n *node) { isLossy = n.probes.loss.IsLossy(sent, repeated) })
	return isLossy
}

func (p *Peers) probeUDP(m members.Member, counts probeResponse) {
	var datagrams, gossip int
	p.update(m.ID, func(n *node) {
		s := &n.probes
		if time.Since(s.sentAt) < healthEvery { // the last probes may still be under way
			return
		}
		s.sentAt = time.Now()
		datagrams = s.datagrams.Next(counts.Datagrams, &s.channels[health.Datagrams])
		gossip = s.gossip.Next(counts.Gossip, &s.channels[health.GossipUDP])
		p.detour.nodes.Store(m.ID, s.channels[health.Datagrams].IsAvoided())
	})
	for range datagrams {
		p.link.Probe(m.ID)
	}
	for range gossip {
		p.members.ProbeUDP(m)
	}
}

func (p *Peers) serveProbe(from ids.Node, body []byte) ([]byte, error) {
	var request probeRequest
	err := json.Unmarshal(body, &request)
	if err != nil {
		return nil, fmt.Errorf("cannot read a probe: %w", err)
	}
	isKnown := false
	p.update(from, func(*node) { isKnown = true })
	model := p.Health()
	if !isKnown || request.Report.Node != from || model.Reports == nil {
		return nil, stream.ErrBusy
	}
	p.noteReports(request.Report)
	response := probeResponse{
		Reports: []health.Report{model.Reports[p.o.Self.ID]}, Found: p.introduce(request.Seeks),
		Datagrams: p.link.ProbesFrom(from), Gossip: p.members.ProbesFrom(from),
	}
	for _, b := range request.Report.Broken {
		if b.Channel == health.Raft {
			response.Reports = append(response.Reports, model.Reports[b.To])
		}
	}
	return json.Marshal(response)
}
