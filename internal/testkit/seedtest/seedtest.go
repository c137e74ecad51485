// Package seedtest provides tests with random seeds that are logged, so that a test run can be
// reproduced.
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

// Next returns a random seed for the test. The first seed of a test is the value of the environment
// variable SEED, or a random number if SEED is not set, and is written to the test's log. Each further
// seed is one higher, so setting SEED to any of them reproduces that case.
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

// Rand returns a random number generator that is seeded with Next.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Next(t), 0))
}
