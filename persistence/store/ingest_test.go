package store

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/wire"
)

func TestIngestHasTheEffectOfApply(t *testing.T) {
	s, err := Open(Options{Dir: "data", FS: vfs.NewMem(), BallastBytes: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var first, second, rejected wire.Batch
	first.Put(wire.ClassValue, []byte("gone"), []byte("1"))
	second.Put(wire.ClassValue, []byte("twice"), []byte("2"))
	second.Put(wire.ClassContact, []byte("other"), []byte("3"))
	second.Delete(wire.ClassValue, []byte("gone"))
	second.Put(wire.ClassValue, []byte("twice"), []byte("4"))
	if err := errors.Join(s.Ingest(1, &first), s.Ingest(1, &second), s.Compact(t.Context())); err != nil {
		t.Fatal(err)
	}
	rejected.Put(wire.ClassValue, []byte("twice"), []byte("5"))
	rejected.DeleteRange(wire.ClassContact, nil, nil)
	if !errors.Is(s.Ingest(1, &rejected), wire.ErrBatch) || !errors.Is(s.Ingest(defaultShards, &first), ErrShard) {
		t.Error("a range deletion or an unknown shard was not rejected")
	}
	got := ""
	for _, class := range []wire.Class{wire.ClassContact, wire.ClassValue} {
		err = errors.Join(err, s.Scan(1, class, nil, nil, false, func(key, value []byte) bool { got += string(key) + string(value); return true }))
	}
	if err != nil || got != "other3twice4" {
		t.Errorf("%q, %v", got, err)
	}
}
