package contactcache

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestCachedAlarmsAreTheStoredOnes(t *testing.T) {
	for _, pages := range []int{0, 1, 8, 1000} {
		source := rand.NewChaCha8([32]byte{})
		random, pool := rand.New(source), newPool(t, pages)
		s, stored, hits := newShard(t, pool, 0), map[int][]byte{}, 0
		for range 20_000 {
			var b wire.Batch
			n := random.IntN(300)
			switch step := random.IntN(2000); {
			case step == 0:
				b.DeleteRange(wire.ClassAlarm, key(n), wire.PrefixEnd(key(n)))
				delete(stored, n)
			case step < 200:
				b.Delete(wire.ClassAlarm, key(n))
				delete(stored, n)
			case step < 1000:
				stored[n] = make([]byte, 1+random.IntN(2100))
				_, _ = source.Read(stored[n])
				b.Put(wire.ClassAlarm, key(n), stored[n])
			}
			s.cache.Committed(&b)
			if got, found := s.cache.Alarm(key(n)); found && !bytes.Equal(got, stored[n]) {
				t.Fatalf("%d pages: alarm %x, stored %x", pages, got, stored[n])
			} else if found {
				hits++
			}
		}
		s.cache.Close()
		if used, _ := pool.Stats(); used != 0 || pages == 1000 && hits < 10_000 {
			t.Errorf("%d pages: %d hits, and %d bytes are not given back", pages, hits, used)
		}
	}
}

// valueStore has records of one class, and scans them in any order.
type valueStore struct {
	wire.Reader
	stored map[string]string
	scans  int
}

func (s *valueStore) Scan(_ ids.Shard, _ wire.Class, from, to []byte, _ bool, f func(key, value []byte) bool) error {
	s.scans++
	for key, value := range s.stored {
		if key >= string(from) && key < string(to) {
			f([]byte(key), []byte(value))
		}
	}
	return nil
}

func TestCachedValuesAreTheStoredOnes(t *testing.T) {
	for _, c := range []struct{ pages, longest int }{{0, 50}, {4, 50}, {1000, 50}, {1000, 900}, {1000, 3000}} {
		source := rand.NewChaCha8([32]byte{})
		random, s := rand.New(source), &valueStore{stored: map[string]string{}}
		cache := New(newPool(t, c.pages), s, 0)
		for range 2000 {
			var b wire.Batch
			n := random.IntN(10)
			resource := append(key(n), byte(random.IntN(6)))
			switch step := random.IntN(500); {
			case step == 0:
				b.DeleteRange(wire.ClassValue, nil, nil)
				clear(s.stored)
			case step < 5:
				b.DeleteRange(wire.ClassValue, key(n), wire.PrefixEnd(key(n)))
				maps.DeleteFunc(s.stored, func(k, _ string) bool { return k[:8] == string(key(n)) })
			case step < 30:
				b.Delete(wire.ClassValue, resource)
				delete(s.stored, string(resource))
			default:
				value := make([]byte, random.IntN(c.longest))
				_, _ = source.Read(value)
				b.Put(wire.ClassValue, resource, value)
				s.stored[string(resource)] = string(value)
			}
			cache.Committed(&b)
			n = random.IntN(10)
			got, want := map[string]string{}, maps.Clone(s.stored)
			maps.DeleteFunc(want, func(k, _ string) bool { return k[:8] != string(key(n)) })
			if err := cache.ScanValues(device(n), func(key, value []byte) { got[string(key)] = string(value) }); err != nil || !maps.Equal(got, want) {
				t.Fatalf("%+v: values %x, %v; stored %x", c, got, err, want)
			}
		}
		if c.pages == 1000 && c.longest == 50 && s.scans > 300 {
			t.Errorf("%d scans", s.scans)
		}
	}
}

func TestAlarmsGiveWayToContacts(t *testing.T) {
	s := newShard(t, newPool(t, 32), 0)
	for n := range 5000 {
		var b wire.Batch
		b.Put(wire.ClassAlarm, key(n), make([]byte, 100))
		if s.cache.Committed(&b); n%5 == 4 {
			s.write(n/5, make([]byte, 230)) // they fill the pool
		}
		if _, found := s.cache.Alarm(key(0)); n == 1000 && !found {
			t.Error("an alarm that has room is not kept")
		}
	}
	if misses := s.wake(0, 1000); misses != 0 {
		t.Errorf("%d misses", misses)
	}
}

func TestACommittedWriteDropsTheCachedRegistration(t *testing.T) {
	for name, write := range map[string]func(*wire.Batch){
		"put":          func(b *wire.Batch) { b.Put(wire.ClassRegistration, key(1), []byte("newer")) },
		"delete":       func(b *wire.Batch) { b.Delete(wire.ClassRegistration, key(1)) },
		"device range": func(b *wire.Batch) { b.DeleteRange(wire.ClassRegistration, key(1), wire.PrefixEnd(key(1))) },
		"whole class":  func(b *wire.Batch) { b.DeleteRange(wire.ClassRegistration, nil, nil) },
	} {
		s := newShard(t, newPool(t, 100), 0)
		s.cache.KeepRegistration(device(1), []byte("older"))
		s.write(2, []byte("contact"))
		var b wire.Batch
		b.Put(wire.ClassValue, key(1), []byte("value"))
		s.cache.Committed(&b)
		if got, _ := s.cache.BorrowRegistration(device(1)); string(got) != "older" {
			t.Errorf("%s: %q is cached after writes to other records", name, got)
		}
		write(&b)
		s.cache.Committed(&b)
		if got, found := s.cache.BorrowRegistration(device(1)); found {
			t.Errorf("%s: %q is still cached", name, got)
		}
	}
}
