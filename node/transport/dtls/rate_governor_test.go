package dtls

import (
	"testing"
	"time"
)

type front struct{ waiting, rate int }

func (f *front) Waiting() int          { return f.waiting }
func (f *front) SetRate(perSecond int) { f.rate = perSecond }

func TestGovernor(t *testing.T) {
	f, elapsed := new(front), 0
	g := Governor{Front: f, Meter: meterOf(), Behind: func() bool { return false }}
	want := func(when string, periods, rate int) {
		t.Helper()
		for range periods { // in which other processes take all CPUs
			elapsed += int(period / tick)
			g.Meter = meterOf(counters("0-3", 0, elapsed, 0, 0, 0, 0)...)
			g.decide(time.Unix(1000, 0).Add(time.Duration(elapsed) * tick))
		}
		if f.rate != rate {
			t.Errorf("%s: %d, want %d", when, f.rate, rate)
		}
	}
	g.Fix(0)
	want("before a storm", 3, 4000)
	f.waiting = 1000
	want("at the first reading", 1, 4000)
	want("at the second", 1, 3200)
	g.Fix(0)
	want("after a reload that changes nothing", 0, 3200)
	g.Fix(77)
	want("when it is set", 0, 77)
	want("while it is set", 5, 77)
	g.Fix(0)
	want("when it is set no more", 0, 4000)
	want("later in the storm", 20, 1000)
	f.waiting = 0
	want("after the storm", 1, 4000)
}
