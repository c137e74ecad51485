package health

import (
	"maps"
	"slices"
	"time"
)

// rateWindow is the period over which a ProgressMeter averages the rate.
const rateWindow = 20 * time.Second

// RedundancyReport is one node's contribution to the cluster's Progress (docs/formats/calls.md). Shards are identified by
// their names in the API, and sizes are uncompressed bytes.
type RedundancyReport struct {
	Received  int64            `json:"received,omitempty"`  // since the cluster last had nothing to copy
	Rate      int64            `json:"rate,omitempty"`      // the bytes received per second, recently
	Running   []string         `json:"running,omitempty"`   // the shards that the node is receiving now
	Positions map[string]int64 `json:"positions,omitempty"` // how far the latest transfer of each shard has come
	Sizes     map[string]int64 `json:"sizes,omitempty"`     // the estimated sizes of shards, as far as they are needed
}

// ProgressMeter measures what one node receives during a job, which lasts until the cluster has nothing left to copy. The
// zero value is ready for use. A ProgressMeter is not safe for concurrent use.
type ProgressMeter struct {
	copied    int64 // the last value of the node's counter
	received  int64
	positions map[string]int64
	samples   []sample // within rateWindow, oldest first
}

type sample struct {
	at       time.Time
	received int64
}

// Observe takes a sample, and returns the node's report without Sizes. copied counts all bytes that the node has
// copied since its start, and running has the position of each incoming transfer. Both are needed, because a short
// transfer can fall between two samples, and because a position also advances over data that is only compared.
func (m *ProgressMeter) Observe(now time.Time, copied int64, running map[string]int64) RedundancyReport {
	if m.positions == nil {
		m.positions = map[string]int64{}
	}
	var advanced int64
	for shard, position := range running {
		advanced += max(0, position-m.positions[shard])
		m.positions[shard] = position
	}
	m.received += max(advanced, copied-m.copied)
	m.copied = copied
	// A period in which nothing arrived at all does not count towards the rate of what follows.
	m.samples = slices.DeleteFunc(m.samples, func(s sample) bool { return now.Sub(s.at) > rateWindow })
	if len(m.samples) > 0 && m.samples[0].received == m.received {
		m.samples = nil
	}
	if n := len(m.samples); n == 0 || now.Sub(m.samples[n-1].at) >= time.Second {
		m.samples = append(m.samples, sample{now, m.received})
	}
	r := RedundancyReport{Received: m.received, Running: slices.Sorted(maps.Keys(running)), Positions: maps.Clone(m.positions)}
	if oldest := m.samples[0]; now.Sub(oldest.at) >= time.Second {
		r.Rate = int64(float64(m.received-oldest.received) / now.Sub(oldest.at).Seconds())
	}
	return r
}

// EndJob makes the ProgressMeter count from zero again.
func (m *ProgressMeter) EndJob() { *m = ProgressMeter{copied: m.copied} }
