package metering

import (
	"math"
	"slices"
	"time"
)

// Kind says what a reading of a series means.
type Kind string

// These are the kinds of series.
const (
	Interval Kind = "interval" // a reading is the consumption in the interval that ends at its time
	Total    Kind = "total"    // a reading is the meter's running total
)

// Day is the value of Rules.Interval for one reading per calendar day.
const Day = 24 * time.Hour

// Reach is how far before and after the range of a query the readings are considered.
const Reach = 35 * Day

// LongReach replaces Reach before the range if [Meter.NeedsLongReach] says so. Older readings may show that a total has
// returned from a long time of wrong readings, that the consumption was as high before a long absence, or that the
// decimal point has shifted.
const LongReach = 400 * Day

// Rules says how the readings of a series are interpreted.
type Rules struct {
	Kind Kind
	// Interval is the time between two readings of the kind Interval. It must satisfy IsValidInterval.
	Interval time.Duration
	// Tolerance applies to the kind Total. A reading covers the boundary of a period if it lies at the boundary, or
	// less than Tolerance before it. A whole number of days means calendar days, which may have 23 or 25 hours.
	Tolerance time.Duration
	// ByOwnInterval applies to the kind Total. If it is set, a reading within the Tolerance does not cover a boundary
	// if the meter has skipped a reading in between.
	ByOwnInterval bool
	// Rollover is the total at which a meter of the kind Total continues from 0, or 0 if that is unknown.
	Rollover Amount
}

// IsValidInterval reports whether d is one day, or a number of seconds that divides an hour. Every period then
// consists of whole intervals, unless the clocks change by a fraction of the interval.
func IsValidInterval(d time.Duration) bool {
	return d == Day || d > 0 && d%time.Second == 0 && time.Hour%d == 0
}

// Plan holds the Rules applied to consecutive periods. It is sent to the leaders of the shards, which therefore need
// neither the time zone nor the clock of the node that received the query (docs/formats/calls.md).
type Plan struct {
	Kind     Kind     `json:"kind"`
	Rollover Amount   `json:"rollover,omitzero"`
	Start    Boundary `json:"start"` // the start of the first period
	Periods  []Period `json:"periods"`

	ByOwnInterval bool `json:"byOwnInterval,omitempty"` // see Rules
}

// Boundary is the instant at which one period ends and the next begins.
type Boundary struct {
	At int64 `json:"at"`
	// CoveredAfter applies to the kind Total. A reading after this time, and not after At, can cover the boundary.
	CoveredAfter int64 `json:"coveredAfter,omitempty"`
}

// Period is one day or month of a Plan.
type Period struct {
	End  Boundary `json:"end"`
	Open bool     `json:"open,omitempty"` // the period has not ended yet
	// Expected and Allowed apply to the kind Interval. Expected is the number of whole intervals in the part of the
	// period that has passed, and Allowed is the highest number of readings that the whole period can have.
	Expected int `json:"expected,omitempty"`
	Allowed  int `json:"allowed,omitempty"`
}

// NewPlan applies the rules to one or more consecutive periods at the time now.
func NewPlan(r Rules, periods []CalendarPeriod, now time.Time) Plan {
	p := Plan{Kind: r.Kind, Rollover: r.Rollover, ByOwnInterval: r.ByOwnInterval, Start: r.boundary(periods[0].Start)}
	for _, period := range periods {
		planned := Period{End: r.boundary(period.End), Open: period.End.After(now)}
		if r.Kind == Interval {
			planned.Expected, planned.Allowed = r.countIntervals(period, now)
		}
		p.Periods = append(p.Periods, planned)
	}
	return p
}

func (r Rules) boundary(at time.Time) Boundary {
	b := Boundary{At: at.UnixMilli()}
	if r.Kind == Total {
		earliest := at.Add(-r.Tolerance)
		if r.Tolerance%Day == 0 {
			earliest = ByDay.Add(at, -int(r.Tolerance/Day))
		}
		b.CoveredAfter = min(earliest.UnixMilli(), b.At-1)
	}
	return b
}

// countIntervals returns the fields Expected and Allowed of a Period.
func (r Rules) countIntervals(p CalendarPeriod, now time.Time) (expected, allowed int) {
	if r.Interval == Day {
		for day := range ByDay.Periods(p.Start, p.End) {
			allowed++
			if !day.End.After(now) {
				expected++
			}
		}
		return expected, allowed
	}
	length := p.End.Sub(p.Start)
	passed := min(max(now.Sub(p.Start), 0), length)
	return int(passed / r.Interval), int(math.Ceil(float64(length) / float64(r.Interval)))
}

// IsValid reports whether the plan has a known kind, and at least one period, and whether its boundaries ascend.
func (p *Plan) IsValid() bool {
	for i := range p.Periods {
		if p.Periods[i].End.At <= p.startOf(i).At {
			return false
		}
	}
	return len(p.Periods) > 0 && (p.Kind == Interval || p.Kind == Total)
}

// End returns the end of the last period.
func (p *Plan) End() int64 { return p.Periods[len(p.Periods)-1].End.At }

// Part returns the plan for the periods with the indexes [from, to).
func (p *Plan) Part(from, to int) *Plan {
	part := *p
	part.Start = p.startOf(from)
	part.Periods = p.Periods[from:to]
	return &part
}

// Undivided returns the plan of a total in which the whole range is one period.
func (p *Plan) Undivided() *Plan {
	whole := *p
	whole.Periods = p.Periods[len(p.Periods)-1:]
	return &whole
}

// interval returns the approximate time between two readings of the kind Interval.
func (p *Plan) interval() int64 {
	first := &p.Periods[0]
	return (first.End.At - p.Start.At) / int64(max(first.Allowed, 1))
}

// startOf returns the start of the period with index i.
func (p *Plan) startOf(i int) Boundary {
	if i == 0 {
		return p.Start
	}
	return p.Periods[i-1].End
}

// periodAt returns the index of the period to which a reading at the given time belongs, and reports whether there
// is such a period. It tries the index guess first.
func (p *Plan) periodAt(at int64, guess int) (index int, found bool) {
	if at <= p.Periods[guess].End.At && at > p.startOf(guess).At {
		return guess, true
	}
	if at <= p.Start.At || at > p.End() {
		return guess, false
	}
	index, _ = slices.BinarySearchFunc(p.Periods, at, func(period Period, at int64) int {
		if period.End.At < at {
			return -1
		}
		return 1
	})
	return index, true
}
