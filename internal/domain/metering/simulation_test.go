package metering

import (
	"cmp"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// household is a simulated water meter that is installed on 1 April.
type household struct {
	rules   Rules
	meanDay float64 // in litres, without the garden
	totals  []int64 // the true dial at the start, and after each interval
}

// newHousehold simulates one to five people, who draw water at random times while they are awake. They have guests, and
// go away for up to ten weeks. Some have a dripping tap, a pool, or a garden that they water during dry spells.
func newHousehold(random *rand.Rand, days int) household {
	const slots = 96 // quarters of an hour
	between := func(low, high float64) float64 { return low + (high-low)*random.Float64() }
	people := 1 + random.IntN(5)
	h := household{meanDay: float64(people) * between(50, 160)}
	hasGarden, hasPool, drip := random.IntN(2) == 0, random.IntN(25) == 0, oneOf(random, 0, 0, 0, 0, between(1, 20))
	use, away, isDry := make([]float64, days*slots), 0, false
	for today := range slices.Chunk(use, slots) {
		runHose := func(slot int, litres float64) {
			for ; litres > 0; slot, litres = slot+1, litres-250 {
				today[slot] += min(litres, 250)
			}
		}
		isDry = isDry != (random.IntN(15) == 0)
		if away--; away < 0 && random.IntN(40) == 0 {
			away = oneOf(random, 2, 2, 3, 7, 7, 14, 21, 28, 70)
		}
		if away > 0 {
			continue
		}
		draws, litres := 8*people, h.meanDay*math.Exp(0.3*random.NormFloat64())
		if random.IntN(30) == 0 {
			litres += between(200, 600) // guests
		}
		for range draws {
			today[24+random.IntN(70)] += litres / float64(draws) * random.ExpFloat64()
		}
		if hasGarden && isDry && random.IntN(3) == 0 {
			runHose(76, between(200, 2000))
		}
		if hasPool && random.IntN(180) == 0 {
			runHose(32, between(3000, 12000))
		}
	}
	every, resolution := oneOf(random, 1, 2, 4, 4, 24, 96, 96), oneOf[int64](random, 1, 1, 10, 100, 1000)
	h.rules = Rules{Kind: oneOf(random, Total, Total, Interval), Interval: time.Duration(every) * Day / slots, Tolerance: Day}
	dial := oneOf(random, 0, between(1e4, 1e5), between(1e5, 2e6), between(1e5, 2e6))
	for slot, litres := range append([]float64{0}, use...) {
		if dial += litres + drip/slots; slot%every == 0 {
			h.totals = append(h.totals, int64(dial)/resolution*resolution)
		}
	}
	return h
}

func (h *household) timeOf(i int) int64 {
	return april.UnixMilli() + int64(i)*h.rules.Interval.Milliseconds()
}

func (h *household) indexAt(at int64) int {
	return int((at - april.UnixMilli()) / h.rules.Interval.Milliseconds())
}

func (h *household) reading(i int) int64 {
	if h.rules.Kind == Interval {
		return h.totals[i] - h.totals[max(i-1, 0)]
	}
	return h.totals[i]
}

func TestHealthyHouseholdsAreRarelyFlagged(t *testing.T) {
	suite.Integration(t)
	const households, days, months = 1000, 183, 6
	random := rand.New(rand.NewPCG(1, 0)) // a fixed population, whose figures are in docs/figures.md
	var m Meter
	flaggedDays, flaggedMonths := 0, map[[2]int]bool{}
	for n := range households {
		h := newHousehold(random, days)
		plan := planOf(h.rules, ByDay, april, days, longAfter)
		m.Begin(plan)
		m.Unit = "l"
		for i := range h.totals {
			m.add(h.timeOf(i), series.Int(h.reading(i)))
		}
		for day, r := range m.Results() {
			want := h.totals[h.indexAt(plan.startOf(day+1).At)] - h.totals[h.indexAt(plan.startOf(day).At)]
			if r.Value.Float64() != float64(want) || r.Flags&^Implausible != 0 {
				t.Fatalf("household %d, day %d: %s, want %d", n, day, describe(r), want)
			}
			if !r.IsComplete() {
				flaggedDays++
				flaggedMonths[[2]int{n, int(april.AddDate(0, 0, day).Month())}] = true
			}
		}
	}
	t.Logf("%d of %d days and %d of %d months are flagged", flaggedDays, households*days, len(flaggedMonths), households*months)
	if 100*flaggedDays >= households*days || 100*len(flaggedMonths) >= households*months {
		t.Error("want less than 1 % of each")
	}
}

func TestHealthyHouseholdsWithFewReadingsAreRarelyFlagged(t *testing.T) {
	suite.Integration(t)
	const households, days, months = 500, 365, 12
	schedules := map[string]func(day int) bool{
		"weekly":         func(day int) bool { return day%7 == 0 },
		"monthly":        func(day int) bool { return april.AddDate(0, 0, day).Day() == 1 },
		"with long gaps": func(day int) bool { return day%60 < 45 },
	}
	random, flagged := rand.New(rand.NewPCG(1, 0)), map[string]int{}
	year := planOf(Rules{Kind: Total, Tolerance: 7 * Day}, ByMonth, april, months, longAfter)
	for range households {
		h := newHousehold(random, days)
		for name, isRead := range schedules {
			var stored []Reading
			for day := range days + 1 {
				if at := april.UnixMilli() + int64(day)*dayMillis; isRead(day) {
					stored = append(stored, NewReading(at, 0, series.Int(h.totals[h.indexAt(at)])))
				}
			}
			for month := range months {
				if results, _ := resultsFrom(stored, year.Part(month, month+1), "l"); results[0].Flags&Implausible != 0 {
					flagged[name]++
				}
			}
		}
	}
	for name := range schedules {
		if t.Logf("read %s, %d of %d months are flagged", name, flagged[name], households*months); 100*flagged[name] >= households*months {
			t.Error("want less than 1 %")
		}
	}
}

// spoil returns the household's readings with some faults, each of which is far beyond a household's variation. The
// first reading is right.
func (h *household) spoil(random *rand.Rand) []int64 {
	values := make([]int64, len(h.totals))
	for i := range values {
		values[i] = h.reading(i)
	}
	for range random.IntN(5) {
		first, length := 1+random.IntN(len(values)-1), oneOf(random, 1, 1, 2, 3, 1+random.IntN(len(values)/20))
		factor, offset := int64(0), oneOf[int64](random, 999_999_999, 16_777_215, math.MaxUint32, -9_999_999)
		if h.rules.Kind == Total && h.totals[0] > 200_000 {
			switch random.IntN(5) {
			case 0:
				offset = 0
			case 1:
				factor, offset = 10, 0
			case 2:
				factor, offset = 1, oneOf[int64](random, 1<<17, -1<<17, 1<<22)
			case 3: // the meter is replaced
				factor, offset, length = 1, oneOf(random, -h.totals[first], 3e6+random.Int64N(1e8)), len(values)
			}
		}
		for i := first; i < min(first+length, len(values)); i++ {
			values[i] = factor*values[i] + offset
		}
	}
	return values
}

// deliver returns the values as the store has them after they have been packed, delayed, repeated and lost. A reading
// that comes alone is stored under its arrival.
func (h *household) deliver(random *rand.Rand, values []int64) (stored []Reading) {
	trouble := oneOf(random, 0, 0.01, 0.1)
	for first, end := 0, 0; first < len(values); first = end {
		end = min(first+oneOf(random, 1, 1, 1, 2, 12), len(values))
		for sends := random.Float64() >= trouble/4; sends; sends = random.Float64() < trouble {
			arrival := h.timeOf(end-1) + 1 + random.Int64N(5000)
			if random.Float64() < trouble {
				arrival += random.Int64N(30*24) * hourMillis
			}
			for i := first; i < end; i++ {
				if end-first == 1 {
					stored = append(stored, NewReading(arrival, h.timeOf(i), series.Int(values[i])))
				} else {
					stored = append(stored, NewReading(h.timeOf(i), 0, series.Int(values[i])))
				}
			}
		}
	}
	slices.SortStableFunc(stored, func(a, b Reading) int { return cmp.Compare(a.stored, b.stored) })
	return stored
}

// Every period is either incomplete, or has the true difference between the readings that cover its boundaries. The
// first seed is fixed unless SEED is set, because one in several thousand meters has more faulty days than days on
// which it moves, so that its faults are its pattern.
func TestSimulatedMetersAreRightOrFlagged(t *testing.T) {
	suite.Integration(t)
	const meters, days = 400, 91
	t.Setenv("SEED", cmp.Or(os.Getenv("SEED"), "1"))
	complete := 0
	for range meters {
		seed := seedtest.Next(t)
		random := rand.New(rand.NewPCG(seed, 0))
		h := newHousehold(random, days)
		stored := h.deliver(random, h.spoil(random))
		for unit, periods := range map[CalendarUnit]int{ByDay: days, ByMonth: 3} {
			m := newMeter(planOf(h.rules, unit, april, periods, longAfter))
			m.Readings, m.OwnFrom, m.Unit = slices.Clone(stored), 1, "l"
			trueTotal := func(b Boundary) int64 { // Results leaves the readings that it has used
				i, exact := slices.BinarySearchFunc(m.Readings, b.At, func(r Reading, at int64) int { return cmp.Compare(r.at, at) })
				if !exact && h.rules.Kind == Total && i > 0 && m.Readings[i-1].at > b.CoveredAfter {
					return h.totals[h.indexAt(m.Readings[i-1].at)]
				}
				return h.totals[h.indexAt(b.At)]
			}
			for i, r := range m.Results() {
				if !r.IsComplete() {
					continue
				}
				complete++
				if want := trueTotal(m.plan.startOf(i+1)) - trueTotal(m.plan.startOf(i)); r.Value.Float64() != float64(want) {
					t.Errorf("SEED=%d: %s every %s: %s %d has %s, want %d", seed, h.rules.Kind, h.rules.Interval, unit, i, describe(r), want)
					break
				}
			}
		}
	}
	if complete < meters*days*3/4 {
		t.Errorf("only %d periods of %d meters are complete", complete, meters)
	}
}
