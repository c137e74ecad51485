package store

import (
	"fmt"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestStateBytesIgnoresCompressionAndOtherShards(t *testing.T) {
	s, err := Open(Options{Dir: t.TempDir(), Shards: 3, LowSpace: -1, FullSpace: -1, BallastBytes: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var batches []wire.ShardBatch
	for shard := range ids.Shard(3) {
		b := new(wire.Batch)
		for i := range 5000 << shard {
			b.Put(wire.ClassMeasurement, fmt.Appendf(nil, "%020d", i), make([]byte, 20))
		}
		batches = append(batches, wire.ShardBatch{Shard: shard, Batch: b})
	}
	if err := s.Apply(batches); err != nil {
		t.Fatal(err)
	}
	if err := s.db.Flush(); err != nil {
		t.Fatal(err)
	}
	for _, b := range batches {
		want := int64(len(b.Batch.Bytes()))
		if got, err := s.StateBytes(b.Shard); err != nil || got < want*9/10 || got > want*11/10 {
			t.Errorf("shard %d is estimated at %d bytes, want about %d: %v", b.Shard, got, want, err)
		}
	}
}
