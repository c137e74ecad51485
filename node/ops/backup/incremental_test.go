package backup

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/cluster/shards"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/journal"
	"dormouse/node/core/owner"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// journaled is a node with one device shard and a real Raft engine, on a disk that can crash.
type journaled struct {
	*Service
	disk      *vfs.MemFS
	engine    *shards.Engine
	ring      *seal.Ring
	meanwhile func()      // runs after each commit of a backup
	rejects   func() bool // decides whether such a commit fails
	version   uint64
}

type engineStore struct{ *store.Store }

func (s engineStore) Moment() (shards.Moment, error) { return s.Store.Moment() }

func newJournaled(t *testing.T) *journaled {
	n := &journaled{ring: testRing.Clone(), meanwhile: func() {}, rejects: func() bool { return false }}
	n.start(vfs.NewCrashableMem())
	t.Cleanup(n.shutDown)
	return n
}

func (n *journaled) start(disk *vfs.MemFS) {
	quiet, led := slog.New(slog.DiscardHandler), make(chan ids.Shard, 2)
	s := must(store.Open(store.Options{Dir: "data", FS: disk, Shards: 1, BallastBytes: -1, Logger: quiet}))
	n.disk, n.engine = disk, must(shards.Open(shards.Options{
		Self: 1, Shards: 1, Found: true, Storage: engineStore{s}, Log: quiet,
		Events: shards.Events{Led: func(shard ids.Shard, _ uint64) { led <- shard }},
	}))
	n.engine.Start()
	<-led
	<-led
	door := owner.NewDoor(owner.Options{Logger: quiet})
	door.Open(nil)
	n.Service = New(Options{
		Door: door, Store: s, Ring: n.ring, Level: func() format.Level { return format.LowestInForce },
		SealChecks: func() ([][]byte, error) { return nil, nil },
		Propose: func(shard ids.Shard, b *wire.Batch, done func(error)) {
			if n.rejects() {
				done(store.ErrFull)
				return
			}
			n.apply(shard, b)
			n.meanwhile()
			done(nil)
		},
	})
}

func (n *journaled) shutDown() {
	n.Close()
	n.engine.Close()
	check(n.o.Store.Close())
}

func (n *journaled) apply(shard ids.Shard, b *wire.Batch) {
	done := make(chan error, 1)
	n.engine.Propose(shard, b, func(err error) { done <- err })
	check(<-done)
}

const (
	historyRecords = 64
	historyValue   = 40 << 10 // bytes, so that a few records make a chunk
)

// historyKey returns the key of a record in one of four time buckets.
func historyKey(i int) []byte { return []byte{0, 0, 0, byte(i / 32), byte(i % 32 / 2), 0, byte(i)} }

func (n *journaled) put(b *wire.Batch, class wire.Class, i, size int) {
	n.version++
	b.Put(class, historyKey(i), binary.BigEndian.AppendUint64(make([]byte, size, size+8), n.version))
}

func (n *journaled) fill(class wire.Class) {
	var b wire.Batch
	for i := range historyRecords {
		n.put(&b, class, 2*i, historyValue)
	}
	n.apply(0, &b)
}

func (n *journaled) fetch(have []archive.ID) (io.ReadCloser, error) {
	var out bytes.Buffer
	return io.NopCloser(&out), n.Take(context.Background(), Request{Have: have, Progress: true}.Body(nil), &out)
}

// chunkShelf is a destination that only remembers which chunks it has got.
type chunkShelf map[archive.ID]bool

// save takes a backup, which is interrupted after the given number of chunks unless that is negative.
func (s chunkShelf) save(n *journaled, chunks int) (archive.Received, error) {
	from, to := io.Pipe()
	request, ended := Request{Have: slices.Collect(maps.Keys(s)), Progress: true}, make(chan error)
	go func() { ended <- to.CloseWithError(n.Take(context.Background(), request.Body(nil), to)) }()
	defer func() { check(errors.Join(from.Close(), <-ended)) }()
	return archive.Receiver{Has: func(id archive.ID) bool { return s[id] }, Keep: func(id archive.ID, _ []byte) error {
		if chunks--; chunks == -1 {
			return io.ErrShortWrite
		}
		s[id] = true
		return nil
	}}.Receive(from)
}

// scanChunks returns the IDs of the device shard's chunks, without using the catalog.
func (n *journaled) scanChunks() (list []archive.ID) {
	var records wire.Batch
	for _, class := range stateClasses {
		for at, more := (position{Class: class}), true; more; more = at.Key != nil {
			if at.Key = must(readChunk(n.o.Store, 0, at, &records)); records.Len() > 0 {
				list = append(list, archive.IDOf(n.ring, &records))
			}
		}
	}
	return list
}

func recordsIn(s wire.Scanner, classes ...wire.Class) map[string]string {
	all := map[string]string{}
	for _, class := range classes {
		check(s.Scan(0, class, nil, nil, false, func(key, value []byte) bool {
			all[string(class)+string(key)] = string(value)
			return true
		}))
	}
	return all
}

func TestIncrementalBackupReadsWhatHasChanged(t *testing.T) {
	n, shelf := newJournaled(t), chunkShelf{}
	n.fill(wire.ClassChunk)
	const nothing, part, all = "nothing", "a part", "everything"
	for _, step := range []struct {
		name, reads string
		change      func(*wire.Batch)
	}{
		{"the first writes", all, func(*wire.Batch) {}},
		{"no change", nothing, func(*wire.Batch) {}},
		{"a late reading", part, func(b *wire.Batch) { n.put(b, wire.ClassChunk, 51, 0) }},
		{"an expired bucket", part, func(b *wire.Batch) { b.DeleteRange(wire.ClassChunk, nil, historyKey(32)[:4]) }},
		{"a damaged chunk", part, func(*wire.Batch) { delete(shelf, n.scanChunks()[1]) }},
		{"an interrupted backup", part, func(*wire.Batch) {
			clear(shelf)
			_, _ = shelf.save(n, len(n.scanChunks())-1)
		}},
		{"99 days", nothing, func(*wire.Batch) { check(n.expireEpochs(t.Context(), 0, time.Now().AddDate(0, 0, 99))) }},
		{"101 days", all, func(*wire.Batch) { check(n.expireEpochs(t.Context(), 0, time.Now().AddDate(0, 0, 101))) }},
		{"a new seal key", all, func(*wire.Batch) { n.ring.Replace(must(seal.New(bytes.Repeat([]byte{1}, seal.KeySize)))) }},
		{"a write that bypasses the log", all, func(*wire.Batch) {
			var b wire.Batch
			delete(shelf, n.scanChunks()[0])
			n.put(&b, wire.ClassChunk, 0, 0)
			n.put(&b, wire.ClassChunk, 127, 0)
			check(n.o.Store.Ingest(0, &b))
		}},
	} {
		var b wire.Batch
		step.change(&b)
		n.apply(0, &b)
		reusedBefore := n.ReusedBytes()
		r := must(shelf.save(n, -1))
		p := r.Progress
		if !map[string]bool{nothing: p.Read == 0, part: p.Read > 0 && p.Read < p.Reused, all: p.Reused == 0}[step.reads] ||
			p.Total != r.Shards[0].Bytes || p.Done != p.Total || n.ReusedBytes()-reusedBefore != p.Reused {
			t.Errorf("after %s, the backup should read %s, but reports %+v", step.name, step.reads, p)
		}
		if !slices.Equal(r.Shards[0].Chunks, n.scanChunks()) {
			t.Errorf("after %s, the backup has wrong chunks", step.name)
		}
		if got := len(recordsIn(n.o.Store, wire.ClassJournal)); got != 2 {
			t.Errorf("after %s, the journal has %d records", step.name, got)
		}
	}
}

// Between the backups of a directory, the node crashes, is replaced by an older copy of itself, changes its key, and is
// backed up elsewhere. Those other backups overlap with writes and with each other, and fail in various ways.
func TestChainOfIncrementalBackups(t *testing.T) {
	suite.Integration(t)
	n, random, path, elsewhere := newJournaled(t), seedtest.Rand(t), t.TempDir(), chunkShelf{}
	classes := []wire.Class{wire.ClassChunk, wire.ClassBytes, wire.ClassMeasurement}
	n.fill(classes[0])
	n.fill(classes[1])
	write := func() { n.writeRandomly(random, classes[random.IntN(len(classes))]) }
	older := n.disk.CrashClone(vfs.CrashCloneCfg{})
	var reused int64
	for round := range 40 {
		for range random.IntN(6) {
			switch choice := random.IntN(30); {
			case choice == 0:
				n.ring.Replace(must(seal.New(bytes.Repeat([]byte{byte(random.IntN(2))}, seal.KeySize))))
			case choice < 5:
				disk := n.disk.CrashClone(vfs.CrashCloneCfg{})
				if choice < 3 {
					disk, older = older, disk
				}
				n.shutDown()
				n.start(disk)
			case choice < 12:
				n.rejects = func() bool { return random.IntN(4) == 0 }
				n.meanwhile = write
				_, _ = elsewhere.save(n, random.IntN(4)-2)
				n.rejects, n.meanwhile = func() bool { return false }, func() {}
			case choice < 14: // a slow backup begins, and may end many rounds later
				must(n.serve(t.Context(), call{Step: stepOpen, Backup: 1}))
			case choice < 17:
				if _, err := n.serve(t.Context(), call{Step: stepList, Backup: 1}); !errors.Is(err, errSnapshotGone) {
					check(err)
				}
			default:
				write()
			}
		}
		r := n.saveTo(path)
		if reused += r.Progress.Reused; !slices.Equal(r.Shards[0].Chunks, n.scanChunks()) {
			t.Fatalf("round %d: the chunks differ from those of a full scan", round)
		}
	}
	full := t.TempDir()
	n.saveTo(full)
	for _, from := range []string{path, full} {
		b, dir := must(archive.Open(from)), t.TempDir()
		must(Restore(t.Context(), b, RestoreOptions{Dir: dir, Ring: n.ring, Now: time.Now()}))
		b.Close()
		s := must(store.Open(store.Options{Dir: dir, BallastBytes: -1}))
		if !maps.Equal(recordsIn(s, append(classes, wire.ClassJournal)...), recordsIn(n.o.Store, classes...)) {
			t.Errorf("the records that are restored from %s differ from those of the node", from)
		}
		check(s.Close())
	}
	if reused < historyRecords*historyValue {
		t.Errorf("the chain has reused only %d bytes", reused)
	}
}

func (n *journaled) saveTo(path string) archive.Received {
	d := must(archive.OpenDirectory(path))
	defer d.Close()
	return must(d.Save(n.fetch))
}

func (n *journaled) writeRandomly(random *rand.Rand, class wire.Class) {
	var b wire.Batch
	switch i, choice := random.IntN(2*historyRecords), random.IntN(12); {
	case choice == 0:
		b.DeleteRange(class, historyKey(i)[:5+random.IntN(3)], historyKey(i+random.IntN(9)))
	case choice == 1:
		b.DeleteRange(class, historyKey(120+i%8), nil)
	case choice < 4:
		b.Delete(class, historyKey(i))
	default:
		n.put(&b, class, i, random.IntN(2*historyValue))
	}
	n.apply(0, &b)
}

// A replica that applied the writes before an epoch again would take notes that the other replicas lack.
func TestRestartLeavesTheJournalUnchanged(t *testing.T) {
	n := newJournaled(t)
	var b wire.Batch
	n.put(&b, wire.ClassChunk, 0, 0)
	n.apply(0, &b)
	n.beginEpoch(t.Context(), 0, 0)
	before := recordsIn(n.o.Store, wire.ClassJournal)
	n.shutDown()
	n.start(n.disk)
	if after := recordsIn(n.o.Store, wire.ClassJournal); len(before) != 1 || !maps.Equal(before, after) {
		t.Errorf("the journal had %q, and now has %q", before, after)
	}
}

// A manifest names the seal keys of the secrets in its records, which only reading them reveals.
func TestClassesWithSecretsAreAlwaysRead(t *testing.T) {
	if i := slices.IndexFunc(records.SealedClasses, journal.Tracks); i >= 0 {
		t.Errorf("class %c is tracked", records.SealedClasses[i])
	}
}

func TestCatalogPages(t *testing.T) {
	n := newJournaled(t)
	n.beginEpoch(t.Context(), 0, 0)
	c := must(readCatalog(n.o.Store, 0, "k"))
	const entries = 10_000
	for i := range uint16(entries) {
		from := position{wire.ClassChunk, binary.BigEndian.AppendUint16(nil, i)}
		c.add(catalogEntry{chunkInfo{ID: archive.ID([]byte("0123456789abcdef")), From: from, Records: 2, Bytes: 300}, binary.BigEndian.AppendUint16(nil, i+1)})
	}
	const golden = "\x01\x01kW\x02\x00\x00\x02\x00\x010123456789abcdef\x02\xac\x02W"
	if got := string(c.pages[0][:len(golden)]); got != golden || len(c.pages) != 2 {
		t.Errorf("the first of %d pages begins with %q", len(c.pages), got)
	}
	check(c.save(func(b *wire.Batch) error { return n.commit(t.Context(), 0, b) }))
	var b wire.Batch
	b.Delete(wire.ClassChunk, []byte{0, 7}) // this record also ends the chunk before it
	n.apply(0, &b)
	if got := len(must(readCatalog(n.o.Store, 0, "k")).known); got != entries-2 {
		t.Errorf("%d entries are known", got)
	}
}

func TestEstimatedTotal(t *testing.T) {
	for counted, want := range map[tally]int64{
		{shards: 4, read: 5}:                                                       0,
		{shards: 4, firstEstimate: 10, read: 5}:                                    40,
		{shards: 4, firstEstimate: 10, read: 15}:                                   45,
		{shards: 4, firstEstimate: 10, finished: 2, finishedBytes: 40, reused: 41}: 80,
		{shards: 4, finished: 4, finishedBytes: 80, read: 83}:                      83,
	} {
		if got := counted.progress().Total; got != want {
			t.Errorf("%+v: got %d, want %d", counted, got, want)
		}
	}
}
