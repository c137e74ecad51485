package backup

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/persistence/archive"
	"dormouse/persistence/store"
)

// openDamagedStore returns a store whose only record of shard 1 has a flipped bit in its table file.
func openDamagedStore(t *testing.T) *store.Store {
	options := store.Options{Dir: t.TempDir(), Shards: 2, BallastBytes: -1}
	value := []byte(rand.Text())
	var b wire.Batch
	b.Put(wire.ClassValue, []byte("1"), value)
	s := must(store.Open(options))
	check(s.Commit([]wire.ShardBatch{{Shard: 1, Batch: &b}}, true))
	check(s.Close())
	check(must(store.Open(options)).Close()) // a start moves the logged records into a table
	s = must(store.Open(options))
	t.Cleanup(func() { check(s.Close()) })
	for _, table := range must(filepath.Glob(filepath.Join(options.Dir, "*.sst"))) {
		content := must(os.ReadFile(table))
		at := bytes.Index(content, value)
		if at >= 0 {
			content[at] ^= 1
			check(os.WriteFile(table, content, 0o600))
			return s
		}
	}
	t.Fatal("no table holds the record")
	return nil
}

// newPairWithDamage returns a pair whose leader cannot read shard 1 until the backup has waited for repairTakes.
func newPairWithDamage(t *testing.T, repairTakes time.Duration) *pair {
	damaged := openDamagedStore(t)
	p := newPair(t)
	p.put(1, wire.ClassValue, []byte("1"), []byte("intact"))
	p.onCall = func(call) error {
		p.leader.o.Store = p.store
		if p.waited < repairTakes {
			p.leader.o.Store = damaged
		}
		return nil
	}
	return p
}

func TestBackupWaitsForTheRepairOfDamage(t *testing.T) {
	for _, repairTakes := range []time.Duration{time.Second, 10 * time.Second} {
		p := newPairWithDamage(t, repairTakes)
		got := recordsOf(p.backup(t))
		if got["v1"] != "intact" || p.waited < repairTakes {
			t.Errorf("with a repair of %v, the backup waited for %v and has %q", repairTakes, p.waited, got)
		}
	}
}

func TestBackupNamesLastingDamage(t *testing.T) {
	const want = "cannot back up shard 1: Some of the stored data is damaged."
	stream, failed := newPairWithDamage(t, time.Hour).fetch(nil)
	_, err := archive.Copy(io.Discard, stream)
	if failed == nil || err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the node has the error %v, and the client has %v", failed, err)
	}
}

func TestCauseOfAFailedShard(t *testing.T) {
	const lost = "3 of 3 shards have lost their majority."
	unavailable := api.Refuse(api.ErrBusy, "Try again.")
	for _, c := range []struct {
		cause        error
		outage, want string
	}{
		{unavailable, "", "Try again."},
		{unavailable, lost, lost},
		{errClient, lost, errClient.Error()},
	} {
		r := run{Service: &Service{o: Options{Outage: func() string { return c.outage }}}}
		err := r.explainFailure(2, c.cause)
		if err.Error() != "cannot back up shard 2: "+c.want || !errors.Is(err, c.cause) {
			t.Errorf("%v with the outage %q became %v", c.cause, c.outage, err)
		}
	}
}
