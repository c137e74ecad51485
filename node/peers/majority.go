package peers

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/timing"
	"dormouse/node/backend"
)

// missingMajority returns a finding if shards have no leader because most of their voters are down.
func (p *Peers) missingMajority() (f backend.Finding, missing bool) {
	all, lost, down := p.o.Shards.All(), 0, map[ids.Node]bool{}
	for _, shard := range all {
		if p.hasLeader(shard) {
			continue
		}
		voters := p.voters(shard)
		absent := slices.DeleteFunc(slices.Clone(voters), func(n ids.Node) bool {
			alive, _ := p.alive(n)
			return alive || n == p.o.Self.ID
		})
		if len(absent) > 0 && 2*len(absent) >= len(voters) {
			lost++
			for _, n := range absent {
				down[n] = true
			}
		}
	}
	if lost == 0 {
		return f, false
	}
	var names []string
	for n := range down {
		name, known := p.nameOf(n)
		if !known {
			name = n.String()
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return backend.Finding{
		Code:     backend.FindingNoMajority,
		Sentence: fmt.Sprintf("%d of %d shards have lost their majority, because these nodes are down or cut off: %s.", lost, len(all), strings.Join(names, ", ")),
		Cure:     "Start or reconnect them. Only if their data is lost for good, run: dormouse unsafe-recover all",
	}, true
}

// leaderSilence is longer than an election timeout.
const leaderSilence = 3 * time.Second

// ForgetLostLeader lets the replica of a shard drop a leader that gossip has lost, before a recovery.
// A replica without a vote has no election timeout, so the last heartbeat of a node that stopped
// would bar the recovery for good. It then waits, so that a leader that lives is heard again.
func (p *Peers) ForgetLostLeader(ctx context.Context, shard ids.Shard) {
	s, here := p.engine.Status(shard)
	if alive, _ := p.alive(s.Leader); !here || s.Leads || s.Leader == 0 || alive {
		return
	}
	p.engine.Forget(s.Leader)
	timing.Sleep(ctx, leaderSilence)
}

// hasLeader is stricter than Owner, which guesses where this node has no replica.
func (p *Peers) hasLeader(shard ids.Shard) bool {
	if _, here := p.engine.Status(shard); here {
		_, known := p.Owner(shard)
		return known
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.leads[shard]
	return !l.over && p.isThere(l.node)
}

// voters returns those of the replica here, or else those of the topology.
func (p *Peers) voters(shard ids.Shard) []ids.Node {
	if s, here := p.engine.Status(shard); here {
		return s.Voters
	}
	if t := p.place.topology.Load(); t != nil && len(t.Of(shard)) > 0 {
		return t.Of(shard).Voters()
	}
	return nil
}
