package store

import (
	"testing"

	"dormouse/codec/wire"
)

func TestATableHasOneClass(t *testing.T) {
	s, err := Open(Options{Dir: t.TempDir(), LowSpace: -1, FullSpace: -1, BallastBytes: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var b wire.Batch
	for _, class := range []wire.Class{wire.ClassRegistration, wire.ClassContact, wire.ClassValue} {
		b.Put(class, []byte("a"), []byte("1"))
		b.Put(class, []byte("b"), []byte("2"))
	}
	if err := s.Apply([]wire.ShardBatch{{Shard: 1, Batch: &b}}); err != nil {
		t.Fatal(err)
	}
	if err := s.db.Flush(); err != nil {
		t.Fatal(err)
	}
	levels, err := s.db.SSTables()
	if err != nil || len(levels[0]) < 3 {
		t.Fatalf("tables %v, %v", levels, err)
	}
	for _, table := range levels[0] {
		if first, last := table.Smallest.UserKey, table.Largest.UserKey; first[0] != last[0] {
			t.Errorf("a table reaches from %q to %q", first, last)
		}
	}
}
