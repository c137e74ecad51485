package searchindex

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// keptShard is one shard with a Roster whose Keep runs.
type keptShard struct {
	storetest.Store
	*Roster
	t       *testing.T
	scans   atomic.Int32
	scanned atomic.Int32 // records
	follows atomic.Bool  // another node leads the shard
}

func (k *keptShard) Scan(s ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	k.scans.Add(1)
	return k.Store.Scan(s, c, from, to, reverse, func(key, value []byte) bool {
		k.scanned.Add(1)
		return f(key, value)
	})
}

func keepShard(t *testing.T, dir string) *keptShard {
	k := &keptShard{t: t}
	k.Roster = New(Options{State: k, Shards: 1, Leads: func(ids.Shard) bool { return !k.follows.Load() }})
	k.register(1, 1000, "first")
	go k.Keep(t.Context(), dir, slog.New(slog.DiscardHandler))
	k.pass(keepEvery)
	return k
}

func (k *keptShard) pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (k *keptShard) commit(b *wire.Batch) {
	k.Apply(0, b)
	k.Wrote([]wire.ShardBatch{{Batch: b}})
}

// register writes the devices from first to last. Some have a name that is too long for a table.
func (k *keptShard) register(first, last int, name string) {
	var b wire.Batch
	for i := first; i <= last; i++ {
		r := endpoint.Registration{Name: fmt.Sprint("device-", i), Created: time.Now()}
		r.Settings.Fragments = fmt.Sprintf(`{"name":"%s %d%s","c8y_Position":{"lat":-%d.5,"lng":7}}`, name, i, strings.Repeat("x", i%100/99*maxText), i%80)
		b.Put(wire.ClassRegistration, wire.EndpointKey(ids.Endpoint(i)), r.Append(nil))
	}
	k.commit(&b)
}

// ask compares the table with one that is built now. scans is how often the question may scan the store.
func (k *keptShard) ask(when string, scans int32) {
	k.t.Helper()
	if devices, _ := k.Size(); devices != 0 {
		k.t.Errorf("%s: %d devices are in memory before the question", when, devices)
	}
	k.scans.Store(0)
	got, err := k.Table(k.t.Context(), 0)
	if err != nil || k.scans.Load() != scans {
		k.t.Fatalf("%s: %d scans, %v; want %d", when, k.scans.Load(), err, scans)
	}
	want, err := build(k, 0)
	if err != nil || !slices.Equal(describe(got), describe(want)) {
		k.t.Errorf("%s: the table differs from the store, %v", when, err)
	}
	k.pass(Idle)
}

func describe(t *Table) (all []string) {
	for e := range t.All() {
		all = append(all, fmt.Sprint(e.ID(), e.Name(), e.kind(), e.own(ownEndpoint), e.row.created, e.row.position, e.row.cut))
	}
	return all
}

// No question builds a table, and each one sees all commits.
func TestSavedTableFollowsCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		k := keepShard(t, dir)
		k.ask("after the start", 0)
		k.register(990, 1010, "renamed")
		var b wire.Batch
		b.Delete(wire.ClassRegistration, wire.EndpointKey(5))
		k.commit(&b)
		k.ask("after a few changes", 0)
		k.register(1, maxChanged+1, "imported")
		k.pass(minRefresh)
		k.ask("soon after an import", 0)
		k.register(1, maxChanged+1, "again")
		k.ask("right after an import", 1)
		if names, err := os.ReadDir(dir); err != nil || len(names) > 0 {
			t.Errorf("files with names: %v, %v", names, err)
		}
	})
}

func TestStormRefreshesRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := keepShard(t, t.TempDir())
		k.scans.Store(0)
		for range Idle / time.Second * 3 / 2 {
			var b wire.Batch
			b.DeleteRange(wire.ClassRegistration, wire.EndpointKey(2000), wire.EndpointKey(3000))
			k.commit(&b)
			k.pass(time.Second)
		}
		if got := k.scans.Load(); got != 1 {
			t.Errorf("the table was built %d times", got)
		}
	})
}

func TestTableIsBuiltWithoutItsFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keepShard(t, filepath.Join(t.TempDir(), "missing")).ask("without a directory", 1)

		k := keepShard(t, t.TempDir())
		if _, err := k.slots[0].saved.data.(*os.File).WriteAt([]byte("damage"), 100); err != nil {
			t.Fatal(err)
		}
		k.ask("with a damaged file", 1)

		k.follows.Store(true)
		k.pass(keepEvery)
		if tables, _ := k.Saved(); tables != 0 {
			t.Error("a follower keeps a table")
		}
		k.register(1, 10, "meanwhile")
		k.follows.Store(false)
		k.pass(keepEvery)
		k.ask("with a new lead", 0)
	})
}

// A query for a group's name makes the roster track a shard, although the shard may have no table yet.
func TestAQueryByNameDoesNotStandInForTheTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := keepShard(t, t.TempDir())
		askByName := func() {
			_, err := k.ObjectsNamed(t.Context(), 0, []string{"North"})
			if err != nil {
				t.Fatal(err)
			}
		}
		k.follows.Store(true)
		k.pass(keepEvery)
		askByName()
		k.pass(keepEvery)
		if k.kept.Load() != 0 {
			t.Error("a shard that another node leads is still tracked")
		}

		k.follows.Store(false)
		askByName()
		k.pass(keepEvery)
		k.ask("after a change of leader", 0)
	})
}
