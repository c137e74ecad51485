package peers

import (
	"context"
	"testing"

	"dormouse/cluster/ring"
	"dormouse/codec/ids"
)

func TestSuccessorReadsItsShardBeforeTheHandover(t *testing.T) {
	identity := identities(t)
	first := start(t, options(1, identity("node-"+ids.Node(1).String())))
	prepared := make(chan ids.Shard, 1)
	o := options(2, identity("node-"+ids.Node(2).String()), first.o.Bind.String())
	o.Prepare = func(_ context.Context, shard ids.Shard) { prepared <- shard }
	met(t, first, start(t, o))

	isHandedOver := false
	first.handOver(within(t), ring.Move{Shard: 3, Node: 2}, func(err error) { isHandedOver = err == nil && len(prepared) == 1 })
	if !isHandedOver {
		t.Fatal("the shard was not handed over to a prepared node")
	}
	if shard := <-prepared; shard != 3 {
		t.Errorf("the successor has read shard %d", shard)
	}
}
