package store

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/damagetest"
	"dormouse/internal/testkit/seedtest"
)

// trialCount returns how many cases a seeded trial tries.
func trialCount(usual int) int {
	if testing.Short() {
		return usual / 10
	}
	n, _ := strconv.Atoi(os.Getenv("TRIALS"))
	return cmp.Or(n, usual)
}

// contents holds records by their physical keys. It implements SalvageTarget.
type contents map[string]string

func (contents) Begin(ids.Shards, ids.Key) error { return nil }

func (c contents) Put(shard ids.Shard, w wire.Write) error {
	c[string(appendKey(nil, shard, w.Class, w.Key))] = string(w.Value)
	return nil
}

var trialClasses = []wire.Class{wire.ClassMeasurement, wire.ClassContact}

func randomText(r *rand.Rand, length int) []byte {
	text := make([]byte, length)
	for i := range text {
		text[i] = 'a' + byte(r.IntN(26))
	}
	return text
}

// writeRandomly makes synced writes of every kind, and notes them in c.
func (c contents) writeRandomly(t *testing.T, r *rand.Rand, s *Store, count int) {
	for range count {
		shard, class, key := ids.Shard(r.IntN(4)), trialClasses[r.IntN(2)], fmt.Appendf(nil, "%03d", r.IntN(200))
		physical := string(appendKey(nil, shard, class, key))
		apply(t, s, in(shard, func(b *wire.Batch) {
			switch r.IntN(20) {
			case 0:
				b.DeleteRange(class, key[:2], wire.PrefixEnd(key[:2]))
				maps.DeleteFunc(c, func(other, _ string) bool { return strings.HasPrefix(other, physical[:prefixLen+2]) })
			case 1, 2:
				b.Delete(class, key)
				delete(c, physical)
			default:
				c[physical] = string(randomText(r, 1+r.IntN(600)))
				b.Put(class, key, []byte(c[physical]))
			}
		}))
	}
}

func contentsOf(s *Store) (contents, error) {
	c := contents{}
	for shard := range ids.Shard(4) {
		for _, class := range trialClasses {
			err := s.Scan(shard, class, nil, nil, false, func(key, value []byte) bool {
				c[string(appendKey(nil, shard, class, key))] = string(value)
				return true
			})
			if err != nil {
				return nil, err
			}
		}
	}
	return c, nil
}

// After any damage to a stopped or killed store, its data is complete or the damage is reported.
func TestRandomDamage(t *testing.T) {
	for range trialCount(100) {
		seed := seedtest.Next(t)
		t.Run(fmt.Sprint(seed), func(t *testing.T) { tryDamage(t, rand.New(rand.NewPCG(seed, 0))) })
	}
}

func tryDamage(t *testing.T, r *rand.Rand) {
	o, want := small(vfs.Default), contents{}
	o.Dir = t.TempDir()
	var older damagetest.Files
	for range 1 + r.IntN(3) {
		s := start(t, o)
		want.writeRandomly(t, r, s, 200)
		older = damagetest.Read(o.Dir)
		noError(t, s.db.Flush())
		want.writeRandomly(t, r, s, 1+r.IntN(200))
		noError(t, s.Close())
	}
	if r.IntN(3) == 0 { // as after a kill, the stamp says nothing about the last writes
		noError(t, os.WriteFile(o.path(stampFile), []byte("stamp 1\n"), 0o600))
	}
	what, err := damagetest.Damage(r, o.Dir, older)
	noError(t, err)
	t.Log(what)
	before, verdict := damagetest.Read(o.Dir), verify(o.Dir)
	checkSalvage(t, o, want)
	s, err := Open(o)
	if err != nil && !reflect.DeepEqual(before, damagetest.Read(o.Dir)) {
		t.Error("a failed start has changed files")
	}
	var have contents
	if err == nil {
		have, err = contentsOf(s)
		noError(t, s.Close())
	}
	if err == nil && !maps.Equal(have, want) {
		t.Error("the store has other data, and reports nothing")
	}
	if err != nil && (!errors.Is(err, ErrDamaged) || !errors.Is(verdict, ErrDamaged)) {
		t.Errorf("the store fails with %v, and Verify with %v", err, verdict)
	}
}

// checkSalvage returns the number of wrong records, each of which must lie in a reported loss.
func checkSalvage(t *testing.T, o Options, want contents) (wrong int) {
	have := contents{}
	losses, err := Salvage(o.Dir, have)
	noError(t, err)
	all := maps.Clone(want)
	maps.Copy(all, have)
	for key := range all {
		covers := func(r KeyRange) bool {
			return keySpan{appendKey(nil, r.Shard, r.Class, r.From), appendEnd(nil, r.Shard, r.Class, r.To)}.contains([]byte(key))
		}
		if have[key] == want[key] {
			continue
		}
		wrong++
		if !slices.ContainsFunc(losses, func(l Loss) bool { return !l.IsCorrected && (l.Ranges == nil || slices.ContainsFunc(l.Ranges, covers)) }) {
			t.Fatalf("the salvaged record %q is wrong, but the losses are %v", key, losses)
		}
	}
	return wrong
}

// A power cut at any operation keeps some pages of the unsynced data. That is no damage.
func TestPowerCutsAreNoDamage(t *testing.T) {
	r, disk := seedtest.Rand(t), vfs.NewCrashableMem()
	for range trialCount(200) {
		var left, acknowledged atomic.Int64
		left.Store(1 + r.Int64N(300))
		cut := make(chan *vfs.MemFS, 1)
		var required int64
		running, keep := disk, crashKeeping(r.IntN(101), r.Uint64())
		s, err := Open(small(errorfs.Wrap(running, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && left.Add(-1) == 0 {
				required = acknowledged.Load()
				cut <- running.CrashClone(keep)
			}
			return nil
		}))))
		noError(t, err)
		for i := int64(1); len(cut) == 0; i++ {
			noError(t, s.Commit([]wire.ShardBatch{put(2, wire.ClassContact, fmt.Sprint(r.IntN(9)), string(randomText(r, r.IntN(40000))))}, false))
			apply(t, s, put(1, wire.ClassContact, "count", fmt.Sprint(i)))
			acknowledged.Store(i)
		}
		noError(t, s.Close())
		disk = <-cut
		s, err = Open(small(disk.CrashClone(crashKeeping(100, 0))))
		noError(t, err)
		found := scrub(t, s)
		if count, _ := strconv.ParseInt(get(t, s, 1, wire.ClassContact, "count"), 10, 64); count < required || len(found) > 0 {
			t.Errorf("the count is %d instead of %d, and a scrub finds %v", count, required, found)
		}
		noError(t, s.Close())
	}
}

// A start replaces the manifest. Random power cuts rarely meet that moment, so this test tries each operation.
func TestPowerCutDuringAStart(t *testing.T) {
	disk := vfs.NewCrashableMem()
	s := start(t, small(disk))
	apply(t, s, put(1, wire.ClassContact, "key", "value"))
	noError(t, s.Close())
	cuts := make(chan *vfs.MemFS, 1000)
	s = start(t, small(errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && len(cuts) < cap(cuts)/2 {
			for range 4 {
				cuts <- disk.CrashClone(crashKeeping(50, uint64(len(cuts))))
			}
		}
		return nil
	}))))
	noError(t, s.Close())
	for len(cuts) > 0 {
		s = start(t, small(<-cuts))
		if get(t, s, 1, wire.ClassContact, "key") != "value" {
			t.Error("the record is lost")
		}
		noError(t, s.Close())
	}
}
