package backup

import (
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/persistence/archive"
	"dormouse/persistence/store"
)

func TestALostRangeIsDescribedByItsRow(t *testing.T) {
	for want, r := range map[string]store.KeyRange{
		"last known values":            {Class: wire.ClassValue},
		"tenants, users and tokens":    {Class: wire.ClassToken, From: []byte("i"), To: []byte("u")},
		"the server's own bookkeeping": {Class: wire.ClassMeta, From: []byte("plain gate 1")},
	} {
		if got := rowOfRange(r).Label.Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTimesOfALostRange(t *testing.T) {
	start, next := series.Bucket(1600).Start(), series.Bucket(1601).Start()
	key := func(device ids.Object, at int64) []byte { return series.Key{Device: device, Time: at}.Append(nil, 0) }
	for name, c := range map[string]struct {
		last     []byte
		class    wire.Class
		from, to int64
	}{
		"one device":      {key(1, start+9000), wire.ClassMeasurement, start + 5000, start + 9000},
		"its chunks":      {key(1, start+9000), wire.ClassChunk, start + 5000, next},
		"several devices": {key(2, start+1000), wire.ClassMeasurement, start, next},
	} {
		from, to := seriesTimes(key(1, start+5000), c.last, c.class)
		if from.UnixMilli() != c.from || to.UnixMilli() != c.to {
			t.Errorf("%s: from %v to %v", name, from, to)
		}
	}
}

func TestAShardWhoseCopyHadOnlyBegunIsAbsent(t *testing.T) {
	p := newPair(t)
	p.put(0, wire.ClassContact, deviceKey, nil)
	p.put(1, wire.ClassStaged, make([]byte, 8), []byte("the first part of a snapshot"))
	s := &salvage{restore: newRestore(&archive.Backup{Manifest: &archive.Manifest{}}, RestoreOptions{})}
	s.store = p.store
	for shard := range ids.Shard(2) {
		check(s.dissolveReplica(shard, nil))
		check(s.noteIfAbsent(shard))
	}
	if !slices.Equal(s.result.AbsentShards, []ids.Shard{1}) {
		t.Errorf("the absent shards are %v", s.result.AbsentShards)
	}
}
