package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
)

func commit(t *testing.T, s *Store, sync bool, batches ...wire.ShardBatch) {
	t.Helper()
	noError(t, s.Commit(batches, sync))
}

// patient opens a store whose waiting writes are not released by time during a test.
func patient(t testing.TB, fs vfs.FS) *Store {
	t.Helper()
	s := opened(t, small(fs))
	for i := range s.deferred {
		s.deferred[i].maxTime = time.Hour
	}
	return s
}

func (s *Store) waitingBytes() (n int) {
	for i := range s.deferred {
		d := &s.deferred[i]
		d.mu.Lock()
		n += len(d.batch.Bytes())
		d.mu.Unlock()
	}
	return n
}

// edgyKey returns a key that often equals another one, or differs from it just before or after a filtered prefix.
func edgyKey(r *rand.Rand) []byte {
	key := []byte("\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00")
	for _, at := range []int{0, 3, 4, 7, 8} {
		key[at] = "\x00\x00\x01\xff"[r.IntN(4)]
	}
	return key[:[]int{0, 3, 4, 5, 7, 8, 8, 8, 9, 10}[r.IntN(10)]]
}

// edgyRange returns the bounds of a scan or of a range deletion.
func edgyRange(r *rand.Rand) (from, to []byte) {
	from = edgyKey(r)
	if r.IntN(2) == 0 {
		return from, wire.PrefixEnd(from)
	}
	return from, edgyKey(r)
}

func isInRange(key string, from, to []byte) bool {
	return key >= string(from) && (len(to) == 0 || key < string(to))
}

// shardModel is what one shard should hold: the class and the key of each record, and its value.
type shardModel map[string]string

// change returns some random writes, and applies them to the model.
func (m shardModel) change(r *rand.Rand, shard ids.Shard) wire.ShardBatch {
	b := new(wire.Batch)
	for range 1 + r.IntN(3) {
		class := deferredClasses[r.IntN(len(deferredClasses))]
		key := edgyKey(r)
		switch n := r.IntN(100); {
		case n == 0:
			from, to := edgyRange(r)
			b.DeleteRange(class, from, to)
			maps.DeleteFunc(m, func(k, _ string) bool { return k[0] == byte(class) && isInRange(k[1:], from, to) })
		case n < 25:
			b.Delete(class, key)
			delete(m, string(class)+string(key))
		default:
			value := strconv.Itoa(r.Int()) + strings.Repeat("v", r.IntN(1+r.IntN(600)))
			b.Put(class, key, []byte(value))
			m[string(class)+string(key)] = value
		}
	}
	return wire.ShardBatch{Shard: shard, Batch: b}
}

var deferredClasses = []wire.Class{wire.ClassContact, wire.ClassValue, wire.ClassLog}

func scanned(t *testing.T, records Records, shard ids.Shard, class wire.Class, from, to []byte) shardModel {
	t.Helper()
	got := shardModel{}
	noError(t, records.Scan(shard, class, from, to, shard%2 == 0, func(key, value []byte) bool {
		got[string(class)+string(key)] = string(value)
		return true
	}))
	return got
}

func wholeShard(t *testing.T, records Records, shard ids.Shard) shardModel {
	t.Helper()
	got := shardModel{}
	for _, class := range deferredClasses {
		maps.Copy(got, scanned(t, records, shard, class, nil, nil))
	}
	return got
}

func TestEveryReadSeesDeferredWrites(t *testing.T) {
	r := rand.New(rand.NewPCG(seedtest.Next(t), 0))
	s := patient(t, vfs.NewMem())
	models := []shardModel{{}, {}}
	readsBesideWaitingWrites := 0
	for step := range 6000 {
		shard := ids.Shard(r.IntN(len(models)))
		m := models[shard]
		class := deferredClasses[r.IntN(len(deferredClasses))]
		switch n := r.IntN(100); {
		case n < 40:
			commit(t, s, n < 3, m.change(r, shard))
			continue
		case n < 70:
			key := edgyKey(r)
			want, exists := m[string(class)+string(key)]
			got, found, err := s.Get(shard, class, key, nil)
			if err != nil || found != exists || string(got) != want {
				t.Fatalf("step %d: Get(%x) = %q, %v, %v; want %q", step, key, got, found, err, want)
			}
		case n < 99:
			from, to := edgyRange(r)
			if len(to) > 0 && string(from) > string(to) {
				from, to = to, from
			}
			want := maps.Clone(m)
			maps.DeleteFunc(want, func(k, _ string) bool { return k[0] != byte(class) || !isInRange(k[1:], from, to) })
			if got := scanned(t, s, shard, class, from, to); !maps.Equal(got, want) {
				t.Fatalf("step %d: Scan(%x, %x) = %q, want %q", step, from, to, got, want)
			}
		default:
			moment, err := s.Moment()
			noError(t, err)
			want := maps.Clone(m)
			commit(t, s, false, m.change(r, shard))
			got := wholeShard(t, moment, shard)
			noError(t, moment.Close())
			if !maps.Equal(got, want) {
				t.Fatalf("step %d: the snapshot has %q, want %q", step, got, want)
			}
		}
		if s.deferred[shard].batch.Len() > 0 {
			readsBesideWaitingWrites++
		}
	}
	if readsBesideWaitingWrites < 500 {
		t.Errorf("only %d reads left writes waiting", readsBesideWaitingWrites)
	}
}

// The writer counts in shard 0 and then in shard 1, so no reader may find shard 1 ahead.
func TestConcurrentReadsSeeDeferredWritesInOrder(t *testing.T) {
	s := patient(t, vfs.NewMem())
	count := func(records Records, shard ids.Shard) int {
		value, _, err := records.Get(shard, wire.ClassMeta, []byte("count"), nil)
		if err != nil {
			t.Error(err)
		}
		n, _ := strconv.Atoi(string(value))
		return n
	}
	const last = 3000
	var readers sync.WaitGroup
	for _, takesSnapshots := range []bool{false, true} {
		readers.Go(func() {
			for second := 0; second < last && !t.Failed(); {
				var records Records = s
				done := func() error { return nil }
				if takesSnapshots {
					moment, err := s.Moment()
					if err != nil {
						t.Error(err)
						return
					}
					records, done = moment, moment.Close
				}
				second = count(records, 1)
				first := count(records, 0)
				err := done()
				if first < second || err != nil {
					t.Errorf("shard 0 is at %d and shard 1 at %d: %v", first, second, err)
				}
			}
		})
	}
	for n := 1; n <= last; n++ {
		commit(t, s, false, put(0, wire.ClassMeta, "count", strconv.Itoa(n)))
		commit(t, s, false, put(1, wire.ClassMeta, "count", strconv.Itoa(n)))
	}
	readers.Wait()
}

// After a crash, a shard has the state after one of its batches, and at least that of the last synced write.
func TestACrashLosesOnlyTheLastDeferredBatches(t *testing.T) {
	r := rand.New(rand.NewPCG(seedtest.Next(t), 0))
	fs := vfs.NewCrashableMem()
	s := patient(t, fs)
	models := []shardModel{{}, {}}
	allowed := [][]shardModel{{{}}, {{}}}
	for range 25 {
		for range r.IntN(60) {
			shard := ids.Shard(r.IntN(len(models)))
			sb := models[shard].change(r, shard)
			isSynced := r.IntN(40) == 0
			if isSynced {
				sb.Batch.Put(wire.ClassRaft, []byte("vote"), nil)
			}
			commit(t, s, isSynced, sb)
			allowed[shard] = append(allowed[shard], maps.Clone(models[shard]))
			for i := range allowed {
				if isSynced {
					allowed[i] = allowed[i][len(allowed[i])-1:]
				}
			}
			if r.IntN(10) == 0 {
				get(t, s, shard, wire.ClassContact, string(edgyKey(r)))
			}
		}
		commit(t, s, true, put(2, wire.ClassLog, "entry", "syncs what has been released"))
		found := start(t, small(fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * r.IntN(3), RNG: r})))
		for shard, states := range allowed {
			got := wholeShard(t, found, ids.Shard(shard))
			if !slices.ContainsFunc(states, func(m shardModel) bool { return maps.Equal(m, got) }) {
				t.Fatalf("shard %d has none of its last %d states", shard, len(states))
			}
		}
		noError(t, found.Close())
	}
}

// The test writes like the Raft engine: a synced log entry, and then its change with the trimming of the log.
func TestTheLogOutlivesTheDeferredChangesOfItsEntries(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := patient(t, fs)
	key := func(n int) string { return string(binary.BigEndian.AppendUint64(nil, uint64(n))) }
	fromLog := 0
	for n := 1; n <= 300; n++ {
		commit(t, s, true, put(0, wire.ClassLog, key(n), "entry"))
		commit(t, s, false, in(0, func(b *wire.Batch) {
			b.Put(wire.ClassValue, []byte(key(n)), make([]byte, 200))
			b.Delete(wire.ClassLog, []byte(key(n)))
		}))
		if n%25 != 0 {
			continue
		}
		found := start(t, small(fs.CrashClone(vfs.CrashCloneCfg{})))
		for i := 1; i <= n; i++ {
			hasEntry := get(t, found, 0, wire.ClassLog, key(i)) != "-"
			hasChange := get(t, found, 0, wire.ClassValue, key(i)) != "-"
			if hasEntry == hasChange {
				t.Fatalf("after %d entries: entry %d exists: %v, its change exists: %v", n, i, hasEntry, hasChange)
			}
			if hasEntry && i < n {
				fromLog++
			}
		}
		noError(t, found.Close())
	}
	if fromLog == 0 {
		t.Error("the appends have not overtaken any write")
	}
}

func TestCloseKeepsDeferredWrites(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := patient(t, fs)
	commit(t, s, false, put(3, wire.ClassContact, "key", "value"))
	noError(t, s.Close())
	found := opened(t, small(fs.CrashClone(vfs.CrashCloneCfg{})))
	if got := get(t, found, 3, wire.ClassContact, "key"); got != "value" {
		t.Errorf("got %q", got)
	}
}

func TestALoadedTableFollowsDeferredWrites(t *testing.T) {
	s := patient(t, vfs.NewMem())
	commit(t, s, false, in(1, func(b *wire.Batch) { b.DeleteRange(wire.ClassContact, nil, nil) }))
	noError(t, s.Ingest(1, put(1, wire.ClassContact, "key", strings.Repeat("v", minLoadedTable)).Batch))
	if got := get(t, s, 1, wire.ClassContact, "key"); len(got) != minLoadedTable {
		t.Errorf("the record has %d bytes", len(got))
	}
}

func TestAnInvalidBatchIsRejectedBeforeAnythingIsDeferred(t *testing.T) {
	s := patient(t, vfs.NewMem())
	for want, invalid := range map[error]wire.ShardBatch{ErrClass: put(1, 0xff, "k", "v"), ErrShard: put(shards, 'h', "k", "v")} {
		err := s.Commit([]wire.ShardBatch{put(0, 'h', "k", "v"), invalid}, false)
		if !errors.Is(err, want) || get(t, s, 0, 'h', "k") != "-" {
			t.Errorf("got %v and %q, want %v and no record", err, get(t, s, 0, 'h', "k"), want)
		}
	}
}

func TestDeferredWritesAreLimitedInBytes(t *testing.T) {
	for _, count := range []ids.Shards{1, 32, ids.MaxShards} {
		sum := 0
		limits := map[int]bool{}
		all := newDeferred(count, 1<<30, nil)
		for i := range all {
			sum += all[i].maxBytes
			limits[all[i].maxBytes] = true
		}
		if sum > maxDeferredBytes || len(limits) != min(int(count), 32) {
			t.Errorf("%d shards may defer %d bytes, with %d different limits", count, sum, len(limits))
		}
	}
	s := patient(t, vfs.NewMem())
	most := 0
	for n := range 3000 {
		commit(t, s, false, put(ids.Shard(n%shards), wire.ClassContact, fmt.Sprint(n), strings.Repeat("v", 100)))
		most = max(most, s.waitingBytes())
	}
	if most < minMemTable/8 || most > minMemTable/4 {
		t.Errorf("up to %d bytes have waited", most)
	}
}

func TestDeferredWritesAreLimitedInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := open(small(vfs.NewMem()).withDefaults(), time.Second)
		noError(t, err)
		defer s.Close()
		for range 2 {
			commit(t, s, false, put(0, wire.ClassContact, "k", "v"))
			<-time.After(maxDeferredTime / 2)
			commit(t, s, false, put(0, wire.ClassContact, "k", "w"))
			before := s.waitingBytes()
			<-time.After(maxDeferredTime / 2)
			synctest.Wait()
			if after := s.waitingBytes(); before == 0 || after != 0 {
				t.Errorf("%d bytes were waiting before the limit, and %d after it", before, after)
			}
		}
	})
}
