package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"dormouse/codec/wire"
)

// listing has the names, sizes and times of the files in a directory.
func listing(t *testing.T, dir string) (text string) {
	entries, err := os.ReadDir(dir)
	noError(t, err)
	for _, e := range entries {
		info, err := e.Info()
		noError(t, err)
		text += fmt.Sprintln(e.Name(), info.Size(), info.ModTime())
	}
	return text
}

func verify(dir string) error {
	_, err := Verify(dir, func(*Store) error { return nil })
	return err
}

func TestVerifyReadsAndChangesNothing(t *testing.T) {
	o := stoppedStore(t)
	noError(t, os.Remove(filepath.Join(o.Dir, "LOCK")))
	before, got := listing(t, o.Dir), ""
	free, err := Verify(o.Dir, func(s *Store) error {
		got = get(t, s, 1, wire.ClassContact, "new")
		return nil
	})
	if after := listing(t, o.Dir); err != nil || free <= 0 || got != "19" || after != before {
		t.Errorf("%d bytes free, read %q, %v; the files were\n%s and are\n%s", free, got, err, before, after)
	}
	for _, dir := range []string{t.TempDir(), filepath.Join(o.Dir, "missing")} {
		if err := verify(dir); !errors.Is(err, ErrNoData) {
			t.Errorf("%s: %v", dir, err)
		}
	}
}

// Open does not read the blocks of tables, so it takes such data.
func TestVerifyFindsAFlippedBit(t *testing.T) {
	o := stoppedStore(t)
	path, content := newestFile(t, o, "*.sst")
	content[20] ^= 1
	noError(t, os.WriteFile(path, content, 0o600))
	wantDamage(t, verify(o.Dir))
}

// BenchmarkPreflight measures what the checks at a start cost, with a log that
// is nearly a memtable long.
func BenchmarkPreflight(b *testing.B) {
	o := Options{Dir: b.TempDir(), BallastBytes: -1, LowSpace: -1, FullSpace: -1}.withDefaults()
	s, err := Open(o)
	for i := 0; err == nil && s.db.Metrics().WAL.Size < 7<<20; i++ {
		var batch wire.Batch
		for j := range 100 {
			batch.Put(wire.ClassContact, fmt.Append(nil, j, "-", i), make([]byte, 200))
		}
		err = s.Commit([]wire.ShardBatch{{Shard: 1, Batch: &batch}}, false)
	}
	if err != nil || s.Close() != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if err := newStore(o).preflight(o); err != nil {
			b.Fatal(err)
		}
	}
}
