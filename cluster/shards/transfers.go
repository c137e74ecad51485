package shards

import (
	"cmp"
	"slices"
	"sync/atomic"

	"dormouse/codec/ids"
)

// TransferStatus describes the progress of a shard snapshot that this node is sending or receiving.
type TransferStatus struct {
	Shard    ids.Shard
	Peer     ids.Node // the node at the other end
	Incoming bool     // this node receives the state
	// Done counts the uncompressed bytes that have been copied or compared. Total is the sender's estimate of
	// the whole state, but at least Done. It is 0 if there is no estimate.
	Done, Total int64
}

// transferProgress counts the completed and the total bytes of a running snapshot transfer. It is safe for concurrent
// use.
type transferProgress struct {
	shard       ids.Shard
	peer        ids.Node
	done, total atomic.Int64
}

func (p *transferProgress) status(incoming bool) TransferStatus {
	s := TransferStatus{Shard: p.shard, Peer: p.peer, Incoming: incoming, Done: p.done.Load()}
	if total := p.total.Load(); total > 0 {
		s.Total = max(total, s.Done)
	}
	return s
}

// Transfers returns the progress of the snapshots that this node is sending or receiving, sorted by shard and peer.
// Queued transfers are not included. It may be called at any time, and does not wait for the engine's goroutine.
func (e *Engine) Transfers() (list []TransferStatus) {
	for _, p := range e.incoming.Range {
		list = append(list, p.(*transferProgress).status(true))
	}
	e.fetches.mu.Lock()
	for _, s := range e.fetches.open {
		list = append(list, s.progress.status(false))
	}
	e.fetches.mu.Unlock()
	slices.SortFunc(list, func(a, b TransferStatus) int {
		return cmp.Or(cmp.Compare(a.Shard, b.Shard), cmp.Compare(a.Peer, b.Peer))
	})
	return list
}
