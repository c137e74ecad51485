package contactcache

import (
	"bytes"
	"math/rand/v2"
	"testing"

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
