package backup

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

var testRing = must(seal.New(make([]byte, seal.KeySize)))

// pair is two nodes with the same two shards. One is asked for backups, the other leads.
type pair struct {
	store         *store.Store
	asked, leader *Service
	level         format.Level
	onCall        func(call) error // before the leader gets it; an error stops it
	calling       sync.Mutex
	waited        time.Duration // the sum of the pauses between attempts, which take no real time
}

func newPair(t testing.TB) *pair {
	p := &pair{level: format.LowestInForce, onCall: func(call) error { return nil }}
	p.store = must(store.Open(store.Options{Dir: "data", FS: vfs.NewMem(), Shards: 2, BallastBytes: -1}))
	node := func(others owner.Cluster) *Service {
		door := owner.NewDoor(owner.Options{Cluster: others, Logger: slog.New(slog.DiscardHandler)})
		door.Open(nil)
		return New(Options{
			Door: door, Store: p.store, Ring: testRing, Level: func() format.Level { return p.level },
			SealChecks: func() ([][]byte, error) { return [][]byte{testRing.Seal(nil, nil, nil)}, nil },
		})
	}
	p.asked, p.leader = node(p), node(nil)
	p.asked.sleep = func(ctx context.Context, pause time.Duration) bool {
		p.waited += pause
		return ctx.Err() == nil
	}
	t.Cleanup(func() {
		p.leader.Close()
		check(p.store.Close())
	})
	return p
}

func (p *pair) Owner(ids.Shard) (ids.Node, bool, bool) { return 2, false, true }
func (p *pair) Read(_ ids.Shard, done func(error))     { done(errors.New("not the leader")) }

func (p *pair) Call(ctx context.Context, _ ids.Node, kind byte, request []byte) ([]byte, error) {
	p.calling.Lock()
	defer p.calling.Unlock()
	var c call
	check(json.Unmarshal(request[1:], &c))
	if err := p.onCall(c); err != nil {
		return nil, err
	}
	return p.leader.o.Door.Serve(ctx, 1, kind, request)
}

func (p *pair) put(shard ids.Shard, class wire.Class, key, value []byte) {
	var b wire.Batch
	b.Put(class, key, value)
	check(p.store.Commit([]wire.ShardBatch{{Shard: shard, Batch: &b}}, false))
}

// fetch implements archive.Fetch.
func (p *pair) fetch(have []archive.ID) (io.ReadCloser, error) {
	var out bytes.Buffer
	return io.NopCloser(&out), p.asked.Take(context.Background(), bytes.NewReader(must(json.Marshal(Request{Have: have}))), &out)
}

func (p *pair) backup(t testing.TB) *archive.Backup {
	path := filepath.Join(t.TempDir(), "backup")
	must(archive.SaveFile(path, p.fetch))
	b := must(archive.Open(path))
	t.Cleanup(b.Close)
	return b
}

// recordsOf has the values of a backup by class and key.
func recordsOf(b *archive.Backup) map[string]string {
	all := map[string]string{}
	must(eachChunk(context.Background(), b, testRing, func(_ ids.Shard, records *wire.Batch) error {
		return records.Each(func(w wire.Write) error {
			all[string(w.Class)+string(w.Key)] += string(w.Value)
			return nil
		})
	}))
	return all
}

// TestLargeShard: each record is there once, and one that is added costs a chunk or two.
func TestLargeShard(t *testing.T) {
	suite.Integration(t)
	p, random, want := newPair(t), rand.NewChaCha8([32]byte{1}), map[string]string{}
	put := func(class wire.Class, n uint32, size int) {
		key, value := binary.BigEndian.AppendUint32(nil, n), make([]byte, size)
		must(random.Read(value))
		p.put(1, class, key, value)
		want[string(class)+string(key)] = string(value)
	}
	for _, class := range wire.StateClasses {
		put(class, 0, 0)
	}
	delete(want, string(wire.ClassJournal)+"\x00\x00\x00\x00")
	delete(want, string(wire.ClassChange)+"\x00\x00\x00\x00") // backups leave the log of changes out
	for n := range uint32(10_000) {                           // more than one listing
		put(wire.ClassMeasurement, 2*n, 1000)
	}
	put(wire.ClassValue, 1, maxChunk+1)
	p.put(1, wire.ClassRaft, []byte("h"), []byte("of the replica, not of the shard"))
	b := p.backup(t)
	if got := recordsOf(b); !maps.Equal(got, want) {
		t.Fatalf("the backup has %d records, and not the %d of the store", len(got), len(want))
	}
	put(wire.ClassMeasurement, 101, 1000)
	reads := 0
	p.onCall = func(c call) error {
		if c.Step == stepRead {
			reads++
		}
		return nil
	}
	if must(p.fetch(b.Shards[1].Chunks)); reads < 1 || reads > 2 {
		t.Errorf("%d of %d chunks were read again", reads, len(b.Shards[1].Chunks))
	}
}

// TestOneMomentForEachShard changes two records together before every call.
func TestOneMomentForEachShard(t *testing.T) {
	for name, restarts := range map[string]int{"the leader stays": 0, "it restarts within the shard": 2} {
		t.Run(name, func(t *testing.T) {
			p, version := newPair(t), byte(0)
			p.onCall = func(c call) error {
				version++
				p.put(0, wire.ClassMeasurement, []byte("1"), []byte{version})
				p.put(0, wire.ClassValue, []byte("1"), []byte{version})
				if c.From.Class == wire.ClassValue && restarts > 0 {
					restarts--
					p.leader.snapshots.release(c.Backup)
				}
				return nil
			}
			if got := recordsOf(p.backup(t)); len(got["M1"]) != 1 || got["M1"] != got["v1"] || restarts > 0 {
				t.Errorf("the backup has %q", got)
			}
			if held := len(p.leader.snapshots.held); held > 0 || p.asked.LastSuccess() == 0 {
				t.Errorf("%d snapshots are left; the last success was at %d", held, p.asked.LastSuccess())
			}
		})
	}
}

func TestFailureIsToldInTheStream(t *testing.T) {
	p := newPair(t)
	p.onCall = func(c call) error {
		if c.Step == stepList && c.Shard == 1 {
			return errors.New("connection reset")
		}
		return nil
	}
	stream, failed := p.fetch(nil)
	_, err := archive.Copy(io.Discard, stream)
	if failed == nil || !errors.Is(err, archive.ErrIncomplete) || !strings.Contains(err.Error(), "shard 1") || p.asked.LastSuccess() != 0 {
		t.Errorf("the node has %v, the client %v", failed, err)
	}
}

func TestSnapshotsAreBoundedAndExpire(t *testing.T) {
	p := newPair(t)
	synctest.Test(t, func(t *testing.T) {
		s := &p.leader.snapshots
		defer s.close()
		for backup := range uint64(maxHeld) {
			check(s.take(p.store, backup, 0))
		}
		if err := s.take(p.store, maxHeld, 0); !errors.Is(err, api.ErrBusy) {
			t.Errorf("one too many: %v", err)
		}
		<-time.After(snapshotLifetime - time.Second)
		s.renew(1)
		<-time.After(snapshotLifetime - time.Second)
		for backup, want := range []error{errSnapshotGone, nil, errSnapshotGone} {
			if err := s.read(uint64(backup), 0, testRing, func(*shardReader) error { return nil }); !errors.Is(err, want) {
				t.Errorf("backup %d: %v; want %v", backup, err, want)
			}
		}
	})
}

func TestCallsAreGolden(t *testing.T) {
	at := position{wire.ClassContact, []byte{1}}
	got := must(json.Marshal([]any{owner.KindBackup, call{stepList, 7, 3, at, shardMarks{}}, listing{[]chunkInfo{{archive.ID{0xab}, at, 2, 90, true}}, &at, "0a", []string{"0b"}, 500}}))
	const want = `[10,{"step":"list","backup":7,"shard":3,"from":{"class":104,"key":"AQ=="}},` +
		`{"chunks":[{"id":"ab000000000000000000000000000000","from":{"class":104,"key":"AQ=="},"records":2,"bytes":90,"unread":true}],"next":{"class":104,"key":"AQ=="},"chunkKey":"0a","recordKeys":["0b"],"estimate":500}]`
	if string(got) != want {
		t.Errorf("got %s", got)
	}
}
