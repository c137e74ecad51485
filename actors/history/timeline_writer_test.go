package history

import (
	"fmt"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

type indexedShard struct {
	storetest.Store
	TimelineWriter
}

func newIndexedShard() *indexedShard {
	s := &indexedShard{}
	s.State = &s.Store
	return s
}

func (s *indexedShard) commit(write func(*wire.Batch)) {
	var b wire.Batch
	write(&b)
	s.Index(&b)
	s.Apply(0, &b)
}

func (s *indexedShard) putEvent(tenant series.Tenant, k series.Key) {
	s.commit(func(b *wire.Batch) { b.Put(wire.ClassReport, k.Append(nil, tenant), new(series.Event).Append(nil)) })
}

func (s *indexedShard) entries() (all []TimelineEntry) {
	for _, r := range s.Records(wire.ClassTimeline) {
		if e, ok := ParseTimelineEntry([]byte(r.Key)); ok {
			all = append(all, e)
		}
	}
	return all
}

func TestGoldenBytes(t *testing.T) {
	var b wire.Batch
	PutTimelineBarrier(&b)
	MarkTimelineComplete(&b, wire.ClassReport)
	PutTimelineEntry(&b, wire.ClassReport, series.Key{Device: 7, Time: 0x0102030405, N: 9}.Append(nil, 3), new(series.Alarm).Append(nil))
	want := "015b01000101" + "015b0200560101" + "015b13" + "61" + "0003" + "000102030405" + "0000000000000007" + "0009" + "00"
	if got := fmt.Sprintf("%x", b.Bytes()); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestDeletionsRemoveExactlyTheirEntries(t *testing.T) {
	key := func(device ids.Object, b series.Bucket) []byte {
		return series.Key{Device: device, Time: b.Start()}.Append(nil, 1)
	}
	for name, remove := range map[string]func(*wire.Batch){
		"a record":    func(b *wire.Batch) { b.Delete(wire.ClassReport, key(1, 255)) },
		"a device":    func(b *wire.Batch) { b.DeleteRange(wire.ClassReport, key(1, 255), key(2, 255)) },
		"a bucket":    func(b *wire.Batch) { b.DeleteRange(wire.ClassReport, key(0, 255)[:4], wire.PrefixEnd(key(0, 255)[:4])) },
		"old buckets": func(b *wire.Batch) { b.DeleteRange(wire.ClassReport, key(0, 0)[:4], key(0, 256)[:4]) },
		"a tenant":    func(b *wire.Batch) { b.DeleteRange(wire.ClassReport, []byte{0, 1}, []byte{0, 2}) },
	} {
		s := newIndexedShard()
		for i := range 27 {
			s.putEvent(series.Tenant(i%3), series.Key{Device: ids.Object(1 + i/3%3), Time: series.Bucket(254 + i/9).Start()})
		}
		s.commit(remove)
		if left := s.Count(wire.ClassReport); left == 27 || len(s.entries()) != left {
			t.Errorf("%s: %d entries for %d records", name, len(s.entries()), left)
		}
		for _, e := range s.entries() {
			if record, err := e.ReadRecord(s, 0); record == nil {
				t.Errorf("%s: %v has no record: %v", name, e, err)
			}
		}
	}
}

func TestRewrittenRecordKeepsItsWatchedEntry(t *testing.T) {
	s := newIndexedShard()
	s.putEvent(0, series.Key{Device: 1})
	s.putEvent(0, series.Key{Device: 2})
	s.DeleteClass(wire.ClassReport)
	stale := s.entries()
	s.commit(func(b *wire.Batch) { s.Watch(b, stale) })
	s.putEvent(0, series.Key{Device: 2})
	s.commit(func(b *wire.Batch) { s.DeleteWatched(b, stale) })
	if got := s.entries(); !slices.Equal(got, stale[1:]) {
		t.Errorf("the entries are %v", got)
	}
}

func TestIndexIsCompleteWithTheFirstRecordOfAShard(t *testing.T) {
	for _, isEmpty := range []bool{true, false} {
		s := newIndexedShard()
		if !isEmpty {
			s.Put(0, wire.ClassReport, series.Key{Device: 1}.Append(nil, 0), new(series.Event).Append(nil))
		}
		s.putEvent(0, series.Key{Device: 2})
		isComplete, err := IsTimelineComplete(s, 0, wire.ClassReport)
		if err != nil || isComplete != isEmpty {
			t.Errorf("the shard was empty: %t; the index is complete: %t, %v", isEmpty, isComplete, err)
		}
	}
}
