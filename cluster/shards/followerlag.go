package shards

import (
	"context"

	"go.etcd.io/raft/v3"

	"dormouse/codec/ids"
)

// FollowerLags returns, for each other node, the number of committed Raft entries that it has not yet acknowledged. The
// numbers are summed over all shards that this node leads. It fails if the engine is closed or ctx ends, and must not
// be called from an engine callback.
func (e *Engine) FollowerLags(ctx context.Context) (map[ids.Node]uint64, error) {
	result := make(chan map[ids.Node]uint64, 1)
	if !e.inbox.call(func() { result <- e.sumFollowerLags() }) {
		return nil, ErrClosed
	}
	select {
	case lags := <-result:
		return lags, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (e *Engine) sumFollowerLags() map[ids.Node]uint64 {
	lags := map[ids.Node]uint64{}
	for _, g := range e.list {
		if !g.serving {
			continue
		}
		committed := g.node.BasicStatus().Commit
		g.node.WithProgress(func(id uint64, _ raft.ProgressType, p progress) {
			// If a member has not responded since this node became the leader, only the entries since then are counted.
			acknowledged := p.Match
			if acknowledged == 0 { // unknown so far, and Next is the entry with which the leader probes
				acknowledged = p.Next - 1
			}
			if ids.Node(id) != e.o.Self {
				lags[ids.Node(id)] += committed - min(acknowledged, committed)
			}
		})
	}
	return lags
}
