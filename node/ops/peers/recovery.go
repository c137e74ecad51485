package peers

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"dormouse/cluster/placement"
	"dormouse/codec/ids"
)

// NewerReplica returns the name of the running node that has applied the most entries of a shard, or "" if no node
// has applied more than this one. Recovering the shard from an older replica would lose writes that have survived.
func (p *Peers) NewerReplica(ctx context.Context, shard ids.Shard) (name string, err error) {
	reports := p.fetchReports(ctx)
	if _, found := reports[p.o.Self.ID]; !found {
		return "", fmt.Errorf("cannot read the local replica of shard %d", shard)
	}
	if newest := newestReplica(reports, shard, p.o.Self.ID); newest != p.o.Self.ID {
		name, _ = p.nameOf(newest)
		if name == "" {
			name = newest.String()
		}
	}
	return name, ctx.Err()
}

// newestReplica returns the node that has applied the most entries of a shard. In a tie, it prefers self.
func newestReplica(reports map[ids.Node]placement.Report, shard ids.Shard, self ids.Node) ids.Node {
	newest := self
	most := uint64(0)
	for _, n := range append([]ids.Node{self}, slices.Sorted(maps.Keys(reports))...) {
		for _, r := range reports[n].Replicas {
			if r.Group.Shard == shard && r.Applied > most {
				newest = n
				most = r.Applied
			}
		}
	}
	return newest
}
