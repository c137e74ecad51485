// Package lot derives the random traits of a simulated device from its seed. The same seed always gives the same
// traits, and no trait depends on another.
package lot

import "math/rand/v2"

// Trait is what is drawn.
type Trait uint64

// Traits.
const (
	Model Trait = iota + 1
	Cell
	Fails
	Drifts
	Leaks
)

func (t Trait) random(seed uint64) *rand.Rand {
	return rand.New(rand.NewPCG(seed, uint64(t)*0x9e3779b97f4a7c15))
}

// Pick returns a number from 0 to n-1.
func (t Trait) Pick(seed uint64, n int) int { return t.random(seed).IntN(n) }

// Hits reports whether the device is among a share of all. A share of 0 stands for all.
func (t Trait) Hits(seed uint64, share float64) bool {
	return share == 0 || t.random(seed).Float64() < share
}
