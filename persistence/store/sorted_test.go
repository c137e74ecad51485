package store

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
)

// Shard 0 gets a long batch, and shard 1 the same writes one by one.
func TestASortedBatchHasTheResultOfItsWritesInOrder(t *testing.T) {
	seed := seedtest.Next(t)
	r := rand.New(rand.NewPCG(seed, 0))
	key := func() []byte { // many are equal, or equal in the prefix by which they are sorted
		return append([]byte("aaaaa\x00\x00\x00")[:r.IntN(9)], "\x00ab"[:r.IntN(4)]...)
	}
	s := opened(t, small(vfs.NewMem()))
	classes := []wire.Class{'c', 'h'}
	for range 50 {
		batches := []wire.ShardBatch{{Shard: 0, Batch: new(wire.Batch)}}
		for i := range sortFrom + r.IntN(200) {
			one, class := new(wire.Batch), classes[r.IntN(2)]
			switch n := r.IntN(50); {
			case n == 0:
				one.DeleteRange(class, key(), key())
			case n < 15:
				one.Delete(class, key())
			default:
				one.Put(class, key(), []byte(strconv.Itoa(i)))
			}
			batches[0].Batch.Append(one)
			batches = append(batches, wire.ShardBatch{Shard: 1, Batch: one})
		}
		apply(t, s, batches...)
		for _, class := range classes {
			if got, want := content(t, s, 0, class), content(t, s, 1, class); got != want {
				t.Fatalf("seed %d: %q, want %q", seed, got, want)
			}
		}
	}
}

func TestALongBatchWritesEachKeyOnce(t *testing.T) {
	s := opened(t, small(vfs.NewMem()))
	apply(t, s, in(0, func(b *wire.Batch) {
		for i := range 100 {
			b.Put('h', []byte{"ba"[i%2]}, []byte(strconv.Itoa(i)))
		}
	}))
	if got, writes := content(t, s, 0, 'h'), s.Metrics().Writes; got != "a=99 b=98" || writes != 2 {
		t.Errorf("%q in %d writes", got, writes)
	}
}
