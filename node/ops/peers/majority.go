package peers

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

// missingMajority reports whether any shard has no leader because at least half of its voters are down.
// If so, it returns a finding that names the missing nodes.
func (p *Peers) missingMajority() (f api.Finding, missing bool) {
	var lost []ids.Shard
	down := map[ids.Node]bool{}
	for _, shard := range p.o.Shards.All() {
		if p.hasLeader(shard) {
			continue
		}
		voters := p.voters(shard)
		absent := p.notRunning(voters)
		if len(absent) > 0 && 2*len(absent) >= len(voters) {
			lost = append(lost, shard)
			for _, n := range absent {
				down[n] = true
			}
		}
	}
	if len(lost) == 0 {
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
	return api.Finding{
		Code:     api.FindingNoMajority,
		Sentence: fmt.Sprintf("%s, because these nodes are down or unreachable: %s.", describeLoss(lost, p.o.Shards), strings.Join(names, ", ")),
		Cure:     "Start or reconnect these nodes. Only if their data is permanently lost, run: dormouse unsafe-recover all",
	}, true
}

// notRunning returns those of the nodes that are down.
func (p *Peers) notRunning(nodes []ids.Node) []ids.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n ids.Node) bool {
		alive, _ := p.alive(n)
		return alive || n == p.o.Self.ID
	})
}

// decisiveVoters returns the voters of a group. If the group was interrupted in a joint configuration, and either its
// old or its new voters have lost their majority, it returns only those, because the others cannot make up for them.
func (p *Peers) decisiveVoters(s shards.Status) []ids.Node {
	for _, voters := range [][]ids.Node{s.OldVoters, s.NewVoters} {
		if len(voters) > 0 && !s.Leads && 2*len(p.notRunning(voters)) >= len(voters) {
			return voters
		}
	}
	return s.Voters
}

// describeLoss says how many shards have lost their majority. Like the cluster page and the doctor, it does not count
// the system group as a shard.
func describeLoss(lost []ids.Shard, all ids.Shards) string {
	n := len(lost)
	system := ""
	if slices.Contains(lost, ids.System) {
		n--
		system = " and the system group"
	}
	if n == 0 {
		return "The members of the system group have lost their majority"
	}
	count := fmt.Sprintf("%d of %d", n, all)
	if n < int(all) { // this node knows little about the shards of which it has no replica
		count = "At least " + count
	}
	return count + " shards" + system + " have lost their majority"
}

// leaderSilence is how long ForgetLostLeader waits to hear from a leader that is still alive. It is
// longer than an election timeout.
const leaderSilence = 3 * time.Second

// ForgetLostLeader prepares the recovery of a shard by making the local Raft replica forget its leader, if
// that leader is down or has resigned. A non-voting replica has no election timeout, so it would otherwise
// remember the leader forever and block the recovery. The method then waits for leaderSilence, which gives a
// leader that is actually alive time to contact the replica again.
func (p *Peers) ForgetLostLeader(ctx context.Context, shard ids.Shard) {
	s, here := p.engine.Status(shard)
	if alive, _ := p.alive(s.Leader); !here || s.Leads || s.Leader == 0 || alive && p.KnownLeader(shard) != 0 {
		return
	}
	p.engine.Forget(s.Leader)
	timing.Sleep(ctx, leaderSilence)
}

// hasLeader reports whether a shard is known to have a leader. It is stricter than Owner, which guesses
// the leader of a shard that has no replica on this node.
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

// voters returns the Raft voters of a shard according to the local replica, or according to the
// topology if this node has no replica.
func (p *Peers) voters(shard ids.Shard) []ids.Node {
	if s, here := p.engine.Status(shard); here {
		return p.decisiveVoters(s)
	}
	if t := p.place.topology.Load(); t != nil && len(t.Of(shard)) > 0 {
		return t.Of(shard).Voters()
	}
	return nil
}
