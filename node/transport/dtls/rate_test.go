package dtls

import (
	"math/rand/v2"
	"testing"
)

func TestNext(t *testing.T) {
	storm := func(free float64) CPULoad { return CPULoad{Cores: 2, Free: free, Waiting: 1} }
	for _, c := range []struct {
		name       string
		rate, want int
		load       CPULoad
	}{
		{"nobody waits", 500, 2000, CPULoad{Cores: 2}},
		{"half a core", 2000, 500, CPULoad{Cores: 0.5}},
		{"much is free", 2000, 2500, storm(0.6)},
		{"all is free", 2000, 3000, storm(1)},
		{"the highest rate", 7000, 8000, storm(1)},
		{"enough is free", 3000, 3000, storm(0.4)},
		{"little is free", 3000, 2600, storm(0.25)},
		{"but enough for the base rate", 2000, 2000, storm(0.25)},
		{"nothing is free", 2000, 1600, storm(0)},
		{"the lowest rate", 550, 500, storm(0)},
		{"back towards the base rate", 600, 800, storm(0.4)},
		{"a long queue keeps the base rate", 500, 2000, CPULoad{Cores: 2, Waiting: 40_000}},
		{"a shorter one is served in time", 500, 1000, CPULoad{Cores: 2, Waiting: 2000}},
		{"the backlog rules", 2000, 2000, CPULoad{Cores: 2, Waiting: 1, Behind: true}},
	} {
		if got := NextRate(c.rate, c.load); got != c.want {
			t.Errorf("%s: %d after %d, want %d", c.name, got, c.rate, c.want)
		}
	}
}

// The load of a machine follows the rate, and its measure is noisy.
func TestRateSettles(t *testing.T) {
	for _, c := range []struct {
		name          string
		cores, others float64 // there are, and other work takes
		cost          float64 // of a handshake, in seconds
		least, most   int
	}{
		{"cheap handshakes", 2, 0.1, 200e-6, 4400, 6000},
		{"dear ones", 2, 0.3, 450e-6, 2000, 2000},
		{"a busy neighbour", 2, 1.1, 400e-6, 1100, 1400},
		{"no CPU at all", 2, 2, 400e-6, 500, 500},
		{"a small container", 0.5, 0.25, 400e-6, 330, 420},
		{"a large machine", 32, 0, 50e-6, 128_000, 128_000},
	} {
		rate, random := BaseRate(c.cores), rand.New(rand.NewPCG(1, 2))
		for step := range 100 {
			used := (c.others+c.cost*float64(rate))/c.cores + (random.Float64()-0.5)*0.06
			rate = NextRate(rate, CPULoad{Cores: c.cores, Free: max(0, 1-used), Waiting: 1})
			if step >= 12 && (rate < c.least || rate > c.most) {
				t.Errorf("%s: %d at step %d, want %d to %d", c.name, rate, step, c.least, c.most)
				break
			}
		}
	}
}
