package peers

import (
	"context"
	"encoding/binary"
	"sync"
	"time"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A follower rarely reads its replicas. Before a planned handover, the leader therefore lets its successor read the
// shard's devices, and keeps serving them meanwhile. These limits keep a slow successor from delaying the handover.
const (
	prepareMoveFor = 5 * time.Second
	prepareStopFor = time.Second
)

// prepare returns when a node has filled its caches for a shard, or after the given time. A handover does not depend on
// the result.
func (p *Peers) prepare(ctx context.Context, n ids.Node, shard ids.Shard, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, _ = p.mesh.Call(ctx, n, kindPrepare, binary.BigEndian.AppendUint16(nil, uint16(shard)))
}

func (p *Peers) servePrepare(ctx context.Context, request []byte) error {
	f := wire.NewFields(request)
	shard := ids.Shard(f.Uint16())
	if f.Err() == nil && p.o.Prepare != nil {
		p.o.Prepare(ctx, shard)
	}
	return f.Err()
}

// prepareHeirs prepares the nodes to which StepDown will hand the shards.
func (p *Peers) prepareHeirs(ctx context.Context) {
	var calls sync.WaitGroup
	for _, s := range p.statuses(true) {
		if heir, found := p.heir(s); found {
			calls.Go(func() { p.prepare(ctx, heir, s.Shard, prepareStopFor) })
		}
	}
	calls.Wait()
}

// handOver prepares the next leader of a shard, and then hands the shard over unless that node has meanwhile become unfit.
func (p *Peers) handOver(ctx context.Context, m ring.Move, done func(error)) {
	before := p.Health().Handicap(m.Node, m.Shard)
	p.prepare(ctx, m.Node, m.Shard, prepareMoveFor)
	isAlive, _ := p.alive(m.Node)
	if !isAlive || p.Health().Handicap(m.Node, m.Shard) > before {
		done(shards.ErrMove)
		return
	}
	p.engine.Change(m.Shard, shards.Transfer, m.Node, done)
}
