package archive

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

var background = context.Background()

func (c client) location() Location  { return InStore(c, "", Observer{}) }
func (b *bucket) location() Location { return client{bucket: b}.location() }

func addAndRetain(l Location, keep int, from Source) error {
	r, err := l.OpenRepository(background)
	if err != nil {
		return err
	}
	defer r.Close()
	if _, err = r.Add(background, from); err == nil {
		_, err = r.Retain(background, keep)
	}
	return err
}

// backUp saves a backup with one chunk for each letter, and returns the letters that the node had to send.
func backUp(l Location, hour int, letters string, keep int) (sent string, err error) {
	node := &source{cluster: "c", hour: hour - 1, values: strings.Split(letters, "")}
	err = addAndRetain(l, keep, func(_ *Manifest, have iter.Seq[ID]) (io.ReadCloser, error) { return node.fetch(slices.Collect(have)) })
	return strings.Join(node.sent, ""), err
}

func (b *bucket) startBackup(hour int, letters string, keep int) *process {
	return b.start(func(c client) error {
		_, err := backUp(c.location(), hour, letters, keep)
		return err
	})
}

func lettersOf(b *Backup) (letters string, err error) {
	err = b.Each(background, ring, b.Shards, func(_ ids.Shard, records *wire.Batch) error {
		return records.Each(func(w wire.Write) error { letters += string(w.Value); return nil })
	})
	return letters, err
}

func restore(l Location) (string, error) {
	b, err := l.Open(background)
	if err != nil {
		return "", err
	}
	defer b.Close()
	return lettersOf(b)
}

func verify(l Location) (faults error) {
	err := l.Inspect(background, true, func(_ string, _ *Manifest, fault error) { faults = errors.Join(faults, fault) })
	return errors.Join(faults, err)
}

// restoreAll restores every listed backup with credentials that can only read.
func (b *bucket) restoreAll(t *testing.T) string {
	t.Helper()
	var all []string
	reader := client{bucket: b, denied: "put delete"}
	check(reader.location().Inspect(background, false, func(name string, _ *Manifest, fault error) {
		letters, err := restore(InStore(reader, name, Observer{}))
		if fault != nil || err != nil {
			t.Fatalf("%s is listed with the fault %v, and restores with the error %v", name, fault, err)
		}
		all = append(all, letters)
	}))
	return strings.Join(all, " ")
}

func (b *bucket) storedChunks() (n int) {
	for _, name := range b.names("packs/") {
		n += max(parseHeader(b.objects[name].data).len(), 1)
	}
	return n
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func TestPackGolden(t *testing.T) {
	const entry = "01000000000000000000000000000000" + "00000005"
	entries := table{}.with(ID{1}, 5)
	header := entries.header([saltSize]byte{2})
	expect(t, "header", hex.EncodeToString(header), "444d5031"+"02000000000000000000000000000000"+"00000001"+entry+"087220b2")
	expect(t, "table", hex.EncodeToString(parseHeader(header)), entry)
	expect(t, "index", hex.EncodeToString(appendIndexEntry(nil, &pack{name: "p", table: entries})), "017014"+entry)
	expect(t, "name", contentName([]byte("a"), []byte("bc")), "900150983cd24fb0d6963f7d28e17f72-3")
	for n := range header {
		expect(t, "entries of a truncated header", parseHeader(header[:n]).len(), 0)
	}
}

func FuzzPackTables(f *testing.F) {
	entries := table{}.with(ID{1}, 5)
	f.Add(entries.header([saltSize]byte{}))
	f.Add(appendIndexEntry(nil, &pack{name: "p", table: entries}))
	f.Fuzz(func(t *testing.T, data []byte) {
		tables := &packedLocation{}.newSession().tables
		tables.addIndex(contentName(data)+indexSuffix, data)
		tables.put("header", parseHeader(data))
		for _, parsed := range tables.byPack {
			expect(t, "table", string(parseHeader(parsed.header([saltSize]byte{}))), string(parsed))
		}
	})
}

func TestRepositoriesBehaveAlike(t *testing.T) {
	for kind, l := range map[string]Location{"directory": Local(t.TempDir(), Observer{}), "store": newBucket().location()} {
		t.Run(kind, func(t *testing.T) {
			expect(t, "an empty location is no backup", errors.Is(verify(l), ErrNoBackup), true)
			interrupted := func(*Manifest, iter.Seq[ID]) (io.ReadCloser, error) { return fetchOf(sample()[:3100])(nil) }
			wantError(t, addAndRetain(l, 1, interrupted), "truncated")
			expect(t, "an interrupted backup is incomplete", errors.Is(verify(l), ErrIncomplete), true)
			expect(t, "sent after the interruption", must(backUp(l, 2, "abc", 2)), "c")
			expect(t, "sent", must(backUp(l, 3, "abda", 2)), "d")
			_, err := backUp(l, 1, "x", 1)
			wantError(t, err, "dated later")
			other := func(*Manifest, iter.Seq[ID]) (io.ReadCloser, error) {
				return (&source{cluster: "other", hour: 9}).fetch(nil)
			}
			wantError(t, addAndRetain(l, 1, other), "belongs to cluster other")
			expect(t, "restored", must(restore(l)), "abda")
			must(backUp(l, 4, "a", 1))
			expect(t, "sent after pruning", must(backUp(l, 5, "abcx", 1)), "bcx")
			expect(t, "faults", verify(l), nil)
		})
	}
}

func TestCopiesBetweenDirectoryAndStore(t *testing.T) {
	copyAll := func(to, from Store) {
		for _, folder := range []string{"", chunksName, packsName} {
			for _, o := range must(from.List(background, folder)) {
				check(to.Put(background, o.Name, contentOf(must(from.Get(background, o.Name, 0, 0)))))
			}
		}
	}
	first, b, second := t.TempDir(), newBucket(), t.TempDir()
	must(backUp(Local(first, Observer{}), 1, "abc", 0))
	copyAll(client{bucket: b}, fileStore(first))
	expect(t, "restored from the store", b.restoreAll(t), "abc")
	expect(t, "sent to the store", must(backUp(b.location(), 2, "abd", 1)), "d")
	expect(t, "remaining chunk files", len(b.names("chunks/")), 2)
	copyAll(fileStore(second), client{bucket: b})
	expect(t, "sent to the copy", must(backUp(Local(second, Observer{}), 3, "ade", 2)), "e")
	expect(t, "older backup", must(restore(Local(must(List(second))[0], Observer{}))), "abd")
	_, err := OpenDirectory(second)
	expect(t, "code that knows no packs rejects the copy", errors.Is(err, ErrVersion), true)
}

func TestForeignObjectsAreLeftAlone(t *testing.T) {
	b := newBucket()
	b.set("my.index", nil)
	_, err := backUp(b.location(), 1, "a", 1)
	wantError(t, err, "contains other files")
	b = newBucket()
	must(backUp(b.location(), 1, "a", 1))
	foreign := []string{"my.index", "my.lease", "my.retired", "my.pending", "my.json", "packs/my", "chunks/my", "packs/my/" + b.names("packs/")[0]}
	for _, name := range foreign {
		b.set(name, []byte("[]"))
	}
	b.now = b.now.AddDate(1, 0, 0)
	must(backUp(b.location(), 2, "b", 1))
	expect(t, "foreign objects", len(b.names("my")), len(foreign))
}

func TestBackupWithoutPermissionToDelete(t *testing.T) {
	b := newBucket()
	l := client{bucket: b, denied: "delete"}.location()
	must(backUp(l, 1, "ab", 0))
	expect(t, "sent", must(backUp(l, 2, "ac", 0)), "c")
	_, err := backUp(l, 3, "ad", 1)
	wantError(t, err, "permission denied")
	expect(t, "backups", b.restoreAll(t), "ab ac ad")
	must(backUp(b.location(), 4, "e", 1))
	expect(t, "chunks", b.storedChunks(), 1)
}

func TestDamageIsFoundAndReplaced(t *testing.T) {
	for name, c := range map[string]struct {
		object   string
		damage   func(b *bucket, name string)
		restores bool
	}{
		"chunk":      {"packs/", func(b *bucket, name string) { b.rot(name, -9) }, false},
		"header":     {"packs/", func(b *bucket, name string) { b.rot(name, 9) }, true},
		"truncated":  {"packs/", func(b *bucket, name string) { b.set(name, b.objects[name].data[:160]) }, false},
		"extended":   {"packs/", func(b *bucket, name string) { b.set(name, append(b.objects[name].data, 0)) }, true},
		"unreadable": {"packs/", func(b *bucket, name string) { b.objects[name] = storedObject{Object: b.objects[name].Object} }, false},
		"deleted":    {"packs/", func(b *bucket, name string) { delete(b.objects, name) }, false},
		"index":      {indexSuffix, func(b *bucket, name string) { b.rot(name, -9) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, denied := range []string{"", "put delete"} {
				b := newBucket()
				must(backUp(b.location(), 1, "abc", 0))
				c.damage(b, b.names(c.object)[0])
				wantError(t, verify(client{bucket: b, denied: denied}.location()), c.object)
				_, err := restore(b.location())
				expect(t, "the restore succeeds", err == nil, c.restores)
				must(backUp(b.location(), 2, "abc", 0))
				expect(t, "backups", b.restoreAll(t), "abc abc")
				expect(t, "faults", verify(b.location()), nil)
				expect(t, "chunks and notes", b.storedChunks()+len(b.names(noteSuffix)), 3)
			}
		})
	}
}

func TestDamagedMarkerNamesItsRemedy(t *testing.T) {
	b := newBucket()
	must(backUp(b.location(), 1, "a", 0))
	for _, offset := range []int{3, len(markerText) + 3} {
		b.set(markerName, []byte(packedMarkerText))
		b.rot(markerName, offset)
		_, err := restore(b.location())
		wantError(t, err, "replace it with an empty object")
	}
	b.set(markerName, nil)
	expect(t, "backups", b.restoreAll(t), "a")
}

func TestDamageThatCannotBeRepaired(t *testing.T) {
	b := newBucket()
	must(backUp(b.location(), 1, "abc", 0))
	must(backUp(b.location(), 2, "ab", 0))
	b.rot(b.names("packs/")[0], -9)
	for hour := range 3 {
		must(backUp(b.location(), 3+hour, "a", 0))
	}
	wantError(t, verify(b.location()), "wrong checksum")
	expect(t, "notes", len(b.names(noteSuffix)), 1)
	must(backUp(b.location(), 6, "a", 5))
	expect(t, "backups", b.restoreAll(t), "ab a a a a")
	expect(t, "chunks", b.storedChunks(), 2)

	b.rot(b.names(".json")[4], 50)
	_, err := restore(b.location())
	wantError(t, err, "the manifest")
	_, err = backUp(b.location(), 7, "a", 2)
	wantError(t, err, "the manifest")
	expect(t, "manifests", len(b.names(".json")), 6)
}

func TestKillAtEveryRequest(t *testing.T) {
	old := newBucket()
	must(backUp(old.location(), 1, "abcd", 0))
	for _, start := range []*bucket{newBucket(), old} {
		for n, running := 0, true; running; n++ {
			b := start.clone()
			p := b.startBackup(2, "aef", 1)
			running = p.run(n / 2)
			p.kill(n%2 == 1)
			if start == old {
				if got := b.restoreAll(t); !slices.Contains([]string{"abcd", "abcd aef", "aef"}, got) || p.err == nil && got != "aef" {
					t.Fatalf("after %d requests and the error %v, the backups are %q", n/2, p.err, got)
				}
				expect(t, "faults", verify(b.location()), nil)
			}
			must(backUp(b.location(), 3, "abe", 1))
			// The killed backup can be restored if it lacks only its flag. It stays until it counts as debris.
			expect(t, "backups", strings.TrimPrefix(b.restoreAll(t), "aef "), "abe")
			b.now = b.now.Add(debrisLifetime + 1)
			must(backUp(b.location(), 4, "x", 1))
			if len(b.objects) != 5 { // the marker, the cursor, a manifest, a pack and an index
				t.Fatalf("after a kill at request %d, %q remain", n/2, b.names(""))
			}
		}
	}
}

// One backup is suspended for an hour while another prunes the chunks that it reuses.
func TestPruningSparesARunningBackup(t *testing.T) {
	for n, running := 0, true; running; n++ {
		b := newBucket()
		must(backUp(b.location(), 1, "abcd", 0))
		p := b.startBackup(3, "abe", 1)
		running = p.run(n)
		b.now = b.now.Add(time.Hour)
		_, _ = backUp(b.location(), 2, "x", 1) // it is rejected once the later backup is complete
		expect(t, "error", p.finish(), nil)
		expect(t, "backups", b.restoreAll(t), "abe")
	}
}

func TestPruningSparesARunningRestore(t *testing.T) {
	b := newBucket()
	must(backUp(b.location(), 1, "abcd", 0))
	open := must(b.location().Open(background))
	must(backUp(b.location(), 2, "x", 1))
	must(backUp(b.location(), 3, "ab", 1))
	expect(t, "the deleted backup", must(lettersOf(open)), "abcd")
	expect(t, "chunks", b.storedChunks(), 4)
	open.Close()

	open = must(client{bucket: b, denied: "put delete"}.location().Open(background))
	defer open.Close()
	must(backUp(b.location(), 4, "a", 2))
	expect(t, "chunks", b.storedChunks(), 2)
	expect(t, "a backup whose chunks have moved", must(lettersOf(open)), "ab")
	expect(t, "the callback's error", open.Each(background, ring, open.Shards, func(ids.Shard, *wire.Batch) error { return io.EOF }), io.EOF)
}

func TestLeaseOfAnEndedProcess(t *testing.T) {
	const impossible = 1 << 23
	expect(t, "ended", lease{Machine: thisMachine(), Process: impossible}.orphaned(), true)
	expect(t, "running", lease{Machine: thisMachine(), Process: os.Getpid()}.orphaned(), false)
	expect(t, "elsewhere", lease{Machine: "other", Process: impossible}.orphaned(), false)
}

// Three commands at a time are suspended and killed at random, while the store's clock jumps and their leases expire.
func TestListedBackupsAlwaysRestore(t *testing.T) {
	random, steps := seedtest.Rand(t), 4000
	if testing.Short() {
		steps = 250
	}
	b, saved, succeeded := newBucket(), map[string]bool{"abcdef": true}, 0
	must(backUp(b.location(), 1, "abcdef", 0))
	var running [3]*process
	for step := range steps {
		i := min(random.IntN(3), random.IntN(3))
		if running[i] == nil {
			letters := ""
			for _, n := range random.Perm(6)[:1+random.IntN(4)] {
				letters += string(rune('a' + n))
			}
			saved[letters], running[i] = true, b.startBackup(2+step, letters, random.IntN(3))
		}
		b.now = b.now.Add(time.Duration(random.IntN(5)-1) * 3 * time.Hour / 2)
		if p := running[i]; random.IntN(25) == 0 {
			p.kill(random.IntN(2) == 0)
			running[i] = nil
		} else if !p.run(1 + random.IntN(25)) {
			if running[i] = nil; p.err == nil {
				succeeded++
			}
		}
		for letters := range strings.FieldsSeq(b.restoreAll(t)) {
			expect(t, letters+" was saved", saved[letters], true)
		}
	}
	for _, p := range running {
		if p != nil {
			p.kill(false)
		}
	}
	if succeeded < steps/50 {
		t.Errorf("only %d backups have succeeded", succeeded)
	}
}

// numbered returns a source of chunks of one size. They have valid checksums, but cannot be decrypted.
func numbered(day, size int, numbers []int) Source {
	return func(_ *Manifest, have iter.Seq[ID]) (io.ReadCloser, error) {
		var stored IDSet
		for id := range have {
			stored.Add(id)
		}
		m := &Manifest{Time: time.Date(2027, 1, day, 0, 0, 0, 0, time.UTC), Cluster: "c", Shards: []Shard{{}, {ID: ids.System}}}
		var out bytes.Buffer
		w, content := must(NewWriter(&out, m.Time)), make([]byte, size-4, size)
		for _, n := range numbers {
			var id ID
			binary.BigEndian.PutUint64(id[:], uint64(n)*0x9e3779b97f4a7c15)
			if m.Shards[0].Chunks = append(m.Shards[0].Chunks, id); !stored.Has(id) {
				check(w.Chunk(id, binary.BigEndian.AppendUint32(content, id.checksum(content))))
			}
		}
		return io.NopCloser(&out), w.Finish(ring, m, Secrets{})
	}
}

func TestSpaceStaysBoundedOverYears(t *testing.T) {
	days := 800
	if testing.Short() {
		days = 50
	}
	b := newBucket()
	var history []int
	for day := 1; day <= days; day++ {
		history = append(history[max(len(history)-399, 0):], day*10)
		check(addAndRetain(b.location(), 7, numbered(day, 100, append([]int{day*10 + 1, day*10 + 2, day*10 + 3}, history...))))
		if needed := len(history) + 7*4; b.storedChunks() > needed*5/4 || len(b.objects) > 50 {
			t.Fatalf("on day %d, %d objects hold %d chunks, of which %d are needed", day, len(b.objects), b.storedChunks(), needed)
		}
	}
	expect(t, "faults", verify(b.location()), nil)
}

func TestLargeRepository(t *testing.T) {
	suite.Integration(t)
	const size = 100_000
	full, numbers := newBucket(), seedtest.Rand(t).Perm(1000)
	save := func(b *bucket, day int) { check(addAndRetain(b.location(), 1, numbered(day, size, numbers))) }
	save(full, 1)
	packs := full.names("packs/")
	last := packs[len(packs)-1]
	expect(t, fmt.Sprint(len(packs), " packs are few"), len(packs) < 20, true)

	b := full.clone()
	open := must(b.location().Open(background))
	check(open.packs.each(background, []Shard{{Chunks: open.Shards[0].Chunks[300:500]}}, func(ids.Shard, ID, []byte) error { return nil }))
	open.Close()
	expect(t, "bytes read for a part", b.downloaded, 200*size)
	expect(t, fmt.Sprint(b.reads, " requests are few"), b.reads < 20, true)

	b = full.clone()
	b.rot(last, -9)
	save(b, 2)
	expect(t, fmt.Sprint(b.downloaded, " bytes are one share"), b.downloaded >= minShare && b.downloaded < minShare+maxPackSize+2*size, true)
	verified, overwritten := b.clone(), b.clone()
	for day := range 5 {
		save(b, 3+day)
	}
	expect(t, "faults after a cycle", verify(b.location()), nil)

	wantError(t, verify(verified.location()), last)
	save(verified, 3)
	expect(t, "faults one backup after a verification", verify(verified.location()), nil)

	overwritten.set(last, overwritten.objects[last].data)
	save(overwritten, 3)
	expect(t, "faults one backup after a change of the ETag", verify(overwritten.location()), nil)
}

func TestProgressOfAStreamWithoutReports(t *testing.T) {
	var last Progress
	r := must(CopyWithProgress(io.Discard, bytes.NewReader(sample()), func(p Progress) { last = p }))
	expect(t, "progress", last, Progress{Done: r.Bytes, Read: r.Bytes})
}
