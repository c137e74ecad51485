package doctor

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/node/api"
)

const cureOfMajority = "Start or reconnect the missing nodes to recover without data loss. " +
	"Only if their data is permanently lost, run: dormouse unsafe-recover all --i-accept-data-loss"

// shardCount counts the shards that have the same problem, and collects the nodes that cause it.
type shardCount struct {
	shards int // device shards, not counting the system group
	system bool
	nodes  []string
}

func (c *shardCount) count(shard string, nodes []string) {
	c.nodes = append(c.nodes, nodes...)
	if shard == "system" {
		c.system = true
	} else {
		c.shards++
	}
}

// sentence builds a sentence about the counted shards, such as "3 of 16 shards have no leader". The argument
// all is the total number of shards. The predicate ("have no leader") must be in the plural, and is converted
// to the singular if necessary.
func (c *shardCount) sentence(all int, predicate string) string {
	singular := strings.NewReplacer("have ", "has ", "their ", "its ", "serve ", "serves ", "lack ", "lacks ", "wait ", "waits ").Replace(predicate)
	switch {
	case c.shards == 0:
		return "The system group, which stores users and settings, " + singular
	case c.system:
		return fmt.Sprintf("%d of %d shards and the system group %s", c.shards, all, predicate)
	case c.shards == 1:
		predicate = singular
	}
	return fmt.Sprintf("%d of %d shards %s", c.shards, all, predicate)
}

// unreachable returns those of the named nodes that still gossip, and count as down only because they accept no
// connections from the queried node.
func (e *exam) unreachable(names []string) (running []string) {
	for _, n := range e.Nodes {
		if slices.Contains(names, n.Name) && n.Finding.Code == api.FindingUnreachable {
			running = append(running, n.Name)
		}
	}
	return running
}

// hasRunningMajority reports whether most voters of a shard are running, even if they are unreachable.
func (e *exam) hasRunningMajority(s api.ShardGroup) bool {
	down := slices.DeleteFunc(slices.Clone(s.Voters), e.layout.Runs)
	return 2*(len(down)-len(e.unreachable(down))) < len(s.Voters)
}

// checkShards reports shards that have lost their majority, have no leader, or have missing or lagging
// replicas. It returns the summary to show if there are no findings, or "" if facts are missing.
func (e *exam) checkShards() string {
	all := len(e.Shards) - 1 // without the system group
	if all < 0 {
		e.add(unchecked, "not_asked", "The shards were not checked because the node could not list them in time.", "Run doctor again, or query another node with --api.")
		return ""
	}
	e.checkProgress()
	var lost, unreached, ledElsewhere, leaderless, short, behind shardCount
	for _, s := range e.Shards {
		s.Voters = s.KnownVoters()
		if len(s.Voters) == 0 {
			s.Voters = s.Wanted
		}
		down := slices.DeleteFunc(slices.Concat(s.Holders(), s.Wanted), func(name string) bool {
			return e.layout.Runs(name) || !slices.Contains(s.Voters, name) && !slices.Contains(s.Wanted, name)
		})
		lagging := slices.DeleteFunc(slices.Concat(s.Arriving(), s.Behind), func(name string) bool {
			outdated := slices.ContainsFunc(e.members, func(n Node) bool { return n.Name == name && e.predatesRecovery(n) })
			outdated = outdated || !s.IsIntact(name) || e.cannotCatchUp(name)
			if outdated {
				down = append(down, name)
			}
			return outdated || !e.layout.Runs(name) || len(s.Wanted) > 0 && !slices.Contains(s.Wanted, name)
		})
		switch {
		case len(down) > 0 && !e.hasRunningMajority(s):
			lost.count(s.Shard, down)
		case len(down) > 0 && !e.layout.HasMajority(&s):
			unreached.count(s.Shard, e.unreachable(down))
		case !e.layout.Runs(s.Leader) && len(e.unreachable(down)) > 0:
			ledElsewhere.count(s.Shard, e.unreachable(down))
		case !e.layout.Runs(s.Leader):
			leaderless.count(s.Shard, nil)
		case len(down) > 0:
			short.count(s.Shard, down)
		case len(lagging) > 0:
			behind.count(s.Shard, lagging)
		}
	}
	add := func(c shardCount, severity api.Severity, code, predicate, cure string) {
		if c.shards > 0 || c.system {
			e.add(severity, code, c.sentence(all, predicate), cure, c.nodes...)
		}
	}
	add(unreached, fault, api.FindingNoMajority, "have no majority that the queried node can reach, although {nodes} {is} running.",
		"Check the clocks, the certificates and the network, and query another node with --api. No data has been lost.")
	add(lost, fault, api.FindingNoMajority, "have lost the majority of their replicas and serve no requests, because {nodes} {is} missing.", cureOfMajority)
	add(ledElsewhere, fault, "no_leader", "have no leader that the queried node can reach, and may be led by {nodes}.",
		"Check the network, and query another node with --api.")
	add(leaderless, fault, "no_leader", "have no leader and serve no requests.",
		"A leader election normally takes a few seconds. If this persists, check the network between the nodes. "+
			"Run dormouse shards to list the shards. If a node was lost before it had copied its restored shards to other nodes, "+
			"restore the backup again.")
	add(short, warning, "short_of_copies", "have an unavailable replica on {nodes}.", "Do not stop any other node until the replicas are available again.")
	add(behind, warning, "copies_behind", "have a replica on {nodes} that is still catching up.",
		"Wait, and do not stop any node in the meantime. Run dormouse shards to see the progress.")
	if slices.ContainsFunc(e.members, func(n Node) bool { return n.Status.Missing != "" && n.Formats != "1" }) {
		return "" // the shards may not have noticed yet that this node is gone
	}
	return fmt.Sprintf("All %d shards and the system group have a leader and all their replicas.", all)
}
