// Package seedtest gives tests random seeds with which they can be repeated.
package seedtest

import (
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
)

var (
	mu   sync.Mutex
	last = map[testing.TB]uint64{}
)

// Next returns a seed. The first of a test is the number in the variable SEED, or else a random
// one, and goes into the test's log. Each further one is one higher, so SEED may name any of them.
func Next(t testing.TB) uint64 {
	t.Helper()
	mu.Lock()
	defer mu.Unlock()
	if _, ok := last[t]; ok {
		last[t]++
		return last[t]
	}
	seed := rand.Uint64()
	if text := os.Getenv("SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("reading SEED: %v", err)
		}
	}
	t.Logf("SEED=%d repeats the random choices of this test", seed)
	last[t] = seed
	t.Cleanup(func() {
		mu.Lock()
		defer mu.Unlock()
		delete(last, t)
	})
	return seed
}

// Rand returns a generator with the next seed.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Next(t), 0))
}
