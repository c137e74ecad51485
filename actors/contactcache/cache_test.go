package contactcache

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// shard is a store with its cache.
type shard struct {
	t       *testing.T
	cache   *Cache
	stored  map[string][]byte // contact records
	secrets map[string][]byte
	reads   int   // of single secrets
	failure error // of scans
}

func (s *shard) records(class wire.Class) map[string][]byte {
	if class == wire.ClassSecret {
		return s.secrets
	}
	return s.stored
}

func (s *shard) Get(_ ids.Shard, class wire.Class, key, _ []byte) ([]byte, bool, error) {
	if class == wire.ClassSecret {
		s.reads++
	}
	value, found := s.records(class)[string(key)]
	return bytes.Clone(value), found, nil
}

func (s *shard) Scan(_ ids.Shard, class wire.Class, from, to []byte, _ bool, f func(key, value []byte) bool) error {
	records := s.records(class)
	for _, key := range slices.Sorted(maps.Keys(records)) {
		if s.failure != nil || to != nil && key >= string(to) || key >= string(from) && !f([]byte(key), records[key]) {
			break
		}
	}
	return s.failure
}

func newPool(t *testing.T, pages int) *Pool {
	pool, err := NewPool(pages * pageSize)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	return pool
}

func newShard(t *testing.T, pool *Pool, devices int) *shard {
	s := &shard{t: t, stored: map[string][]byte{}, secrets: map[string][]byte{}}
	for n := range devices {
		s.stored[string(key(n))] = bytes.Repeat(key(n), 25)
	}
	s.cache = New(pool, s, 0)
	return s
}

func device(n int) ids.Endpoint { return ids.Endpoint(n+1) * 0x9e3779b97f4a7c15 }
func key(n int) []byte          { return wire.EndpointKey(device(n)) }

func (s *shard) write(n int, value []byte) {
	var b wire.Batch
	b.Put(wire.ClassContact, key(n), value)
	b.Put(wire.ClassRegistration, key(n), []byte("another class"))
	s.stored[string(key(n))] = value
	s.cache.Committed(&b)
}

// wake compares the cache with the store, and returns how often that was asked.
func (s *shard) wake(from, to int) int {
	s.t.Helper()
	_, before := s.cache.records.pool.Stats()
	for n := from; n < to; n++ {
		want, exists := s.stored[string(key(n))]
		got, found, err := s.cache.Get(device(n))
		if err != nil || found != exists || !bytes.Equal(got, want) {
			s.t.Fatalf("device %d: %x, %v, %v; stored %x, %v", n, got, found, err, want, exists)
		}
		clear(got) // it is the caller's
		if want, exists = s.secrets[string(key(n))]; exists || n%7 == 0 {
			if got, found, err = s.cache.BorrowSecret(device(n)); err != nil || found != exists || !bytes.Equal(got, want) {
				s.t.Fatalf("the secret of device %d: %x, %v, %v; stored %x, %v", n, got, found, err, want, exists)
			}
		}
	}
	_, after := s.cache.records.pool.Stats()
	return int(after - before)
}

func TestCacheAgreesWithTheStore(t *testing.T) {
	for seed, c := range []struct{ pages, longest int }{{0, 300}, {1, 300}, {8, 100}, {30, 300}, {1000, 300}, {1000, 2100}} {
		source := rand.NewChaCha8([32]byte{byte(seed)})
		random, pool := rand.New(source), newPool(t, c.pages)
		shards := []*shard{newShard(t, pool, 300), newShard(t, pool, 0)}
		for range 20_000 {
			s, n := shards[random.IntN(2)], random.IntN(500)
			var b wire.Batch
			switch step := random.IntN(5000); {
			case step == 0:
				b.DeleteRange(wire.ClassContact, key(n), nil)
				maps.DeleteFunc(s.stored, func(k string, _ []byte) bool { return k >= string(key(n)) })
			case step < 5:
				s.cache.Close()
				s.cache = New(pool, s, 0)
			case step < 10:
				s.cache.ReadAhead()
			case step < 100:
				b.Delete(wire.ClassSecret, key(n))
				delete(s.secrets, string(key(n)))
			case step < 300:
				secret := make([]byte, 1+random.IntN(c.longest))
				_, _ = source.Read(secret)
				b.Put(wire.ClassSecret, key(n), secret)
				s.secrets[string(key(n))] = secret
			case step < 700:
				b.Delete(wire.ClassContact, key(n))
				delete(s.stored, string(key(n)))
			case step < 2500:
				value := make([]byte, random.IntN(c.longest))
				_, _ = source.Read(value)
				s.write(n, value)
			default:
				s.wake(n, n+1)
			}
			s.cache.Committed(&b)
		}
		for _, s := range shards {
			s.cache.Close()
		}
		if used, _ := pool.Stats(); used != 0 {
			t.Errorf("%+v: %d bytes are not given back", c, used)
		}
	}
}

func TestReadingAheadFillsTheCache(t *testing.T) {
	const devices = 5 * RecordsAhead / 2
	s := newShard(t, newPool(t, 200), devices)
	for n := 1; n < devices; n += 7 {
		s.secrets[string(key(n))] = key(n)
	}
	if s.cache.ShouldReadAhead() {
		t.Error("the cache wants to read ahead before its first miss")
	}
	s.wake(0, 1)
	s.failure = errors.New("no scan")
	if s.cache.ReadAhead(); s.cache.ShouldReadAhead() {
		t.Error("the cache wants to read ahead again right after an error")
	}
	s.failure = nil
	s.wake(2, 3)
	steps := 0
	for ; s.cache.ShouldReadAhead(); steps++ {
		s.cache.ReadAhead()
	}
	if misses := s.wake(0, 2*devices); misses != 0 || steps != 3 {
		t.Errorf("%d misses for known and unknown devices after %d steps", misses, steps)
	}
	s.reads = 0
	for n := 1; n < devices; n += 7 {
		s.write(n, key(n)) // a new contact record keeps the cached secret
		s.wake(n, n+1)
	}
	if s.reads != 0 {
		t.Errorf("%d secrets were read from the store", s.reads)
	}
}

func TestPagesFollowRecordsThatGrow(t *testing.T) {
	s := newShard(t, newPool(t, 42), 0)
	for size := 20; size <= 300; size += 20 {
		for n := range 1000 {
			s.write(n, make([]byte, size))
		}
	}
	if misses := s.wake(0, 1000); misses != 0 {
		t.Errorf("%d misses", misses)
	}
}

func TestSilentDevicesGiveWay(t *testing.T) {
	s := newShard(t, newPool(t, 30), 5000)
	s.wake(0, 4500)
	for range 10 {
		s.wake(4500, 5000)
	}
	if misses := s.wake(4500, 5000); misses > 25 {
		t.Errorf("%d of 500 active devices are missed", misses)
	}
}

func TestNewShardGetsItsShare(t *testing.T) {
	pool := newPool(t, 30)
	first := newShard(t, pool, 2000)
	first.wake(0, 2000)
	second := newShard(t, pool, 500)
	first.wake(0, 2000)
	second.wake(0, 500)
	if misses := second.wake(0, 500); misses != 0 {
		t.Errorf("%d misses", misses)
	}
}

func TestWritesThatOutdateATemplate(t *testing.T) {
	value := append(key(1), 3, 0, 3)
	for name, c := range map[string]struct {
		write func(*wire.Batch)
		want  [2]uint64
	}{
		"contact":            {func(b *wire.Batch) { b.Put(wire.ClassContact, key(1), make([]byte, 200)) }, [2]uint64{7, 8}},
		"longer contact":     {func(b *wire.Batch) { b.Put(wire.ClassContact, key(0), make([]byte, 400)) }, [2]uint64{7, 8}},
		"registration":       {func(b *wire.Batch) { b.Put(wire.ClassRegistration, key(1), nil) }, [2]uint64{7, 0}},
		"value":              {func(b *wire.Batch) { b.Put(wire.ClassValue, value, nil) }, [2]uint64{7, 0}},
		"deleted value":      {func(b *wire.Batch) { b.Delete(wire.ClassValue, value) }, [2]uint64{7, 0}},
		"values of a device": {func(b *wire.Batch) { b.DeleteRange(wire.ClassValue, key(1), wire.PrefixEnd(key(1))) }, [2]uint64{7, 0}},
		"all values":         {func(b *wire.Batch) { b.DeleteRange(wire.ClassValue, nil, nil) }, [2]uint64{0, 0}},
		"new device": {func(b *wire.Batch) {
			b.Delete(wire.ClassContact, key(1))
			b.Put(wire.ClassContact, key(1), make([]byte, 200))
		}, [2]uint64{7, 0}},
	} {
		s := newShard(t, newPool(t, 8), 2)
		s.wake(0, 2)
		s.cache.SetTemplate(device(0), 7)
		s.cache.SetTemplate(device(1), 8)
		var b wire.Batch
		c.write(&b)
		s.cache.Committed(&b)
		if got := [2]uint64{s.cache.Template(device(0)), s.cache.Template(device(1))}; got != c.want {
			t.Errorf("%s: templates %v, want %v", name, got, c.want)
		}
	}
}
