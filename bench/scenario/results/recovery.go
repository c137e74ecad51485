package results

import (
	"slices"
	"time"

	"dormouse/bench/scenario"
	"dormouse/internal/util/timing"
)

const (
	// recoveryGrace is the time after the recovery in which the server's rate is not judged.
	recoveryGrace = 3 * time.Second
	// windowSeconds is the length of the windows in which the rate is measured.
	windowSeconds = 5
	// idleMargin is how long the server may have been idle before and after a reading that found
	// it idle. It equals the interval between readings.
	idleMargin = time.Second
)

// Recovery records how a server serves devices after one of its nodes was killed.
type Recovery struct {
	Killed    time.Time
	Recovered time.Time // when the node listened again or the shards had new leaders; zero: not yet

	offeredUntil time.Time  // the last time at which a load was still starting actions
	progress     []progress // one entry a second, from the end of recoveryGrace
	next         time.Time  // when the next entry is due
}

// progress is the number of actions that had succeeded by some time.
type progress struct {
	at        time.Time
	succeeded int
}

// Observe must be called many times a second. offering says whether a load still starts actions,
// and succeeded returns the number of successful actions so far.
func (r *Recovery) Observe(now time.Time, offering bool, succeeded func() int) {
	if offering {
		r.offeredUntil = now
	}
	first := r.Recovered.Add(recoveryGrace)
	if r.Recovered.IsZero() || now.Before(first) || now.Before(r.next) {
		return
	}
	r.progress = append(r.progress, progress{now, succeeded()})
	r.next = first.Add(now.Sub(first).Truncate(time.Second) + time.Second)
}

// Figures returns those of scenario.RecoveryTime and scenario.RecoveryRate that could be measured.
// idle lists the times at which the server reported that no datagram was waiting.
func (r *Recovery) Figures(idle []time.Time) Figures {
	f := Figures{}
	if r.Recovered.IsZero() {
		return f
	}
	f[scenario.RecoveryTime] = r.Recovered.Sub(r.Killed).Seconds()
	var rates []float64
	for i := windowSeconds; i < len(r.progress); i++ {
		from, to := r.progress[i-windowSeconds], r.progress[i]
		if r.hadWork(from.at, to.at, idle) {
			rates = append(rates, float64(to.succeeded-from.succeeded)/to.at.Sub(from.at).Seconds())
		}
	}
	if len(rates) > 0 {
		f[scenario.RecoveryRate] = slices.Min(rates)
	}
	return f
}

// hadWork reports whether the server had work during a whole window. Only a report of the server
// can show that it had none, so a server that is too busy to report anything is still judged.
func (r *Recovery) hadWork(from, to time.Time, idle []time.Time) bool {
	if !to.After(r.offeredUntil) {
		return true
	}
	from = timing.Max(from, r.offeredUntil)
	return !slices.ContainsFunc(idle, func(at time.Time) bool {
		return at.After(from.Add(-idleMargin)) && at.Before(to.Add(idleMargin))
	})
}
