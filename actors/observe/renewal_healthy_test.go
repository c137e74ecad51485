package observe

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/timing"
)

// healthyGaps gives the time before change number n of a value, for several kinds of values.
var healthyGaps = map[string]func(random *rand.Rand, n int) time.Duration{
	"never":        func(*rand.Rand, int) time.Duration { return 30 * 24 * time.Hour },
	"about daily":  func(r *rand.Rand, _ int) time.Duration { return randomGap(r, 24*time.Hour) },
	"about weekly": func(r *rand.Rand, _ int) time.Duration { return randomGap(r, 7*24*time.Hour) },
	"one burst":    func(_ *rand.Rand, n int) time.Duration { return burstGap(n > 30, 30*24*time.Hour, time.Second) },
	"about hourly": func(r *rand.Rand, _ int) time.Duration { return randomGap(r, time.Hour) },
	"minutes to days": func(r *rand.Rand, _ int) time.Duration {
		return time.Duration(math.Exp(8+1.5*r.NormFloat64())+1) * time.Second
	},
	"a door": func(r *rand.Rand, n int) time.Duration {
		return burstGap(n%2 == 0, randomGap(r, 8*time.Hour), randomGap(r, 20*time.Second))
	},
	"random bursts": func(r *rand.Rand, _ int) time.Duration {
		return burstGap(r.IntN(10) == 0, randomGap(r, 12*time.Hour), 5*time.Second)
	},
	"bursts right after Updates": func(_ *rand.Rand, n int) time.Duration {
		return burstGap(n%5 == 0, 6*time.Hour-40*time.Second, burstGap(n == 1, 30*time.Second, 10*time.Second))
	},
	"working hours": func(_ *rand.Rand, n int) time.Duration {
		return burstGap(n%45 == 0, 64*time.Hour, burstGap(n%9 == 0, 16*time.Hour, time.Hour))
	},
}

func randomGap(random *rand.Rand, mean time.Duration) time.Duration {
	return time.Duration(random.ExpFloat64()*mean.Seconds()+1) * time.Second
}

func burstGap(isPause bool, pause, gap time.Duration) time.Duration {
	if isPause {
		return pause
	}
	return gap
}

// healthyValue is an observed value of a device that never loses an observation.
type healthyValue struct {
	RenewalState
	kind              string
	confirmed, next   time.Time
	changes, renewals int
}

// runHealthyDevice simulates 30 days of a device that sends an Update each hour.
func runHealthyDevice(random *rand.Rand, values []*healthyValue, window time.Duration, shakesHands, listens bool) {
	f := &RenewalFacts{Now: start, Window: window}
	hint := func(h RenewalHint, before time.Time) {
		for _, v := range values {
			if f.Confirmed = v.confirmed; v.confirmed.Before(before) {
				v.NoteHint(h, f)
			}
		}
	}
	for update := start; f.Now.Before(start.Add(30 * day)); {
		if f.Now.Equal(update) {
			if shakesHands {
				hint(HandshakeHint, f.Now)
			}
			f.Heard, update = f.Now, update.Add(time.Hour)
		}
		for _, v := range values {
			if !f.Now.Equal(v.next) {
				continue
			}
			f.Heard, f.Confirmed = f.Now, v.confirmed
			v.confirmed, v.changes = f.Now, v.changes+1
			v.next = f.Now.Add(healthyGaps[v.kind](random, v.changes))
			if v.changes == 1 { // the response to the first Observe
				v.StartLearning()
			} else if h := v.Notified(f); h != NoHint {
				hint(h, v.RenewedAt())
			}
		}
		next := update
		for _, v := range values {
			f.Confirmed = v.confirmed
			if listens && v.IsQuiet(f) {
				v.PlanRenewal(f.Now)
			}
			if v.Advance(f) {
				v.Confirm()
				v.confirmed, v.renewals = f.Now, v.renewals+1
			}
			if listens {
				f.Confirmed = v.confirmed
				next = timing.Earlier(next, v.QuietAt(f))
			}
			if next = timing.Earlier(next, v.next); window == 0 || !v.RenewAt(f).After(f.SurelyAwakeUntil()) {
				next = timing.Earlier(next, v.RenewAt(f))
			}
		}
		f.Now = next
	}
}

func TestAHealthyDevicePaysForAtMostEightRenewalsIn30Days(t *testing.T) {
	suite.Integration(t)
	kinds := slices.Sorted(maps.Keys(healthyGaps))
	for seed := range uint64(400) {
		random := rand.New(rand.NewPCG(seed, 0))
		values := make([]*healthyValue, 1+random.IntN(6))
		for i := range values {
			values[i] = &healthyValue{kind: kinds[random.IntN(len(kinds))], confirmed: start, next: start}
		}
		runHealthyDevice(random, values, time.Duration(seed%2)*93*time.Second, seed%4 == 1, seed%4 == 2)
		for _, v := range values {
			if v.renewals > 8 {
				t.Errorf("seed %d: %d renewals of a value of the kind %q", seed, v.renewals, v.kind)
			}
		}
	}
}

func TestPacerSpreadsRenewals(t *testing.T) {
	var p RenewalPacer
	var last time.Time
	for range 60*renewalsPerSecond + 1 {
		last = p.Reserve(start)
	}
	later := start.Add(time.Hour)
	afterPause := p.Reserve(later)
	if last.Sub(start) != time.Minute || !afterPause.Equal(later) {
		t.Errorf("the last renewal is at %v, and the one after a pause at %v", last, afterPause)
	}
}
