package consumptiontest_test

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
	"dormouse/node/service/consumption"
)

// testedMonths are months in which the calendar of a zone is unusual.
var testedMonths = []struct{ zone, month string }{
	{"UTC", "2024-02"}, {"Europe/Berlin", "2024-03"}, {"Europe/Berlin", "2024-10"}, {"America/New_York", "2024-11"},
	// The clocks change at midnight. In Asunción and in Havana in 2020, that is also the start of the month.
	{"America/Santiago", "2024-09"}, {"America/Santiago", "2024-04"}, {"America/Havana", "2024-03"},
	{"America/Havana", "2020-11"}, {"America/Havana", "2020-10"}, {"America/Asuncion", "2023-10"},
	{"America/Asuncion", "2023-09"}, {"Asia/Beirut", "2024-03"},
	// The offset has 30 or 45 minutes. On Lord Howe Island, the clocks also change by 30 minutes.
	{"Asia/Kolkata", "2024-12"}, {"Asia/Kathmandu", "2024-01"}, {"+05:45", "2024-06"}, {"Pacific/Chatham", "2024-09"},
	{"America/St_Johns", "2024-11"}, {"Australia/Lord_Howe", "2024-10"}, {"Australia/Lord_Howe", "2024-04"},
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func randomQuery(t *testing.T, random *rand.Rand) referenceQuery {
	place := oneOf(random, testedMonths...)
	q := referenceQuery{zone: loadZone(t, place.zone), from: place.month + "-01", isTotal: random.IntN(3) > 0}
	q.to = addDays(q.from, oneOf(random, 31, 31, 62))[:len("2006-01")] + "-01"
	if q.isTotal {
		q.tolerance = oneOf(random, day, day, day, 0, 2*time.Hour, 30*time.Hour, 3*day)
		q.rollover = oneOf[int64](random, 0, 1000_000_000)
	} else {
		q.interval = oneOf(random, 30*time.Minute, time.Hour, time.Hour, day, day)
	}
	return q
}

// randomReadings returns readings around the range of the query, in the order of their upload. Some are lost, some
// are invalid, some are sent again with another value, and some arrive late.
func randomReadings(random *rand.Rand, q referenceQuery) (readings []reading) {
	step, margin := q.interval, 2*day
	if q.isTotal {
		step, margin = oneOf(random, 3*time.Hour, 8*time.Hour, day, day, 9*day), 34*day
	}
	faults, idleness := oneOf(random, 0, 0.002, 0.03, 0.15), oneOf(random, 0, 0.3, 0.97)
	happens := func() bool { return random.Float64() < faults }
	at := startOfDate(q.from, q.zone).Add(-margin + oneOf(random, 0, 0, 0, time.Millisecond, -time.Millisecond, 17*time.Minute))
	total := 999_999_999 - random.Int64N(3000_000)
	for end := startOfDate(q.to, q.zone).Add(margin); at.Before(end); at = at.Add(step) {
		r, before := reading{at, 0, "l"}, total
		if random.Float64() >= idleness {
			r.thousandths = random.Int64N(40_000)
		}
		if total += r.thousandths; q.rollover > 0 {
			total %= q.rollover
		}
		if q.isTotal {
			r.thousandths = total
		}
		switch {
		case happens():
			at = at.Add(step * time.Duration(random.IntN(oneOf(random, 1, 4, 50))))
			continue
		case happens():
			r.unit = "m3"
		case happens():
			r.thousandths = invalidReading
			for range random.IntN(3) {
				readings, at = append(readings, r), at.Add(step)
				r.at = at
			}
		case happens():
			readings = append(readings, reading{at.Add(oneOf(random, 0, 0, -time.Minute)), before, "l"})
		}
		readings = append(readings, r)
	}
	if random.IntN(6) == 0 { // the meter is installed late, or removed early
		cut := random.IntN(len(readings) + 1)
		readings = oneOf(random, readings[:cut], readings[cut:])
	}
	for range min(random.IntN(4), len(readings)) {
		first := random.IntN(len(readings))
		end := min(first+1+random.IntN(30), len(readings))
		readings = slices.Concat(readings[:first], readings[end:], readings[first:end])
	}
	return readings
}

func (q referenceQuery) parameters(period string) string {
	values := url.Values{"dateFrom": {q.from}, "dateTo": {q.to}, "timeZone": {q.zone.String()}, "period": {period}}
	if !q.isTotal {
		return values.Encode() + "&kind=interval&interval=" + q.interval.String()
	}
	if q.rollover > 0 {
		values.Set("rollover", strconv.FormatInt(q.rollover/1000, 10))
	}
	return values.Encode() + "&kind=total&tolerance=" + q.tolerance.String()
}

func (r *referenceRow) String() string {
	value := "null"
	if r.hasValue {
		value = strconv.FormatFloat(float64(r.value)/1000, 'f', -1, 64)
	}
	flags := slices.DeleteFunc(slices.Clone(metering.FlagNames[:]), func(name string) bool { return !r.flags[name] })
	unallocated := strconv.FormatFloat(float64(r.unallocated)/1000, 'f', -1, 64)
	return fmt.Sprintf("%s %s+%s %d/%d %v", r.period, value, unallocated, r.readings, r.expected, flags)
}

func describeRow(r consumption.DeviceRow) string {
	value, expected := "null", 0
	if r.Value != nil {
		value = r.Value.String()
	}
	if r.Expected != nil {
		expected = *r.Expected
	}
	return fmt.Sprintf("%s %s+%s %d/%d %v", r.Period, value, r.Unallocated, r.Readings, expected, r.Flags)
}

// The readings go through the real store, partly before and partly after it has compacted them.
// Compaction pauses between its steps, which takes no time on the simulated clock.
func TestAgainstReferenceImplementation(t *testing.T) {
	suite.Integration(t)
	synctest.Test(t, compareWithReference)
}

func compareWithReference(t *testing.T) {
	<-time.After(time.Until(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))) // all tested months are then in the past
	trials := 200
	if testing.Short() {
		trials = 40
	}
	monthsAddedUp := 0
	for range trials {
		seed := seedtest.Next(t)
		random := rand.New(rand.NewPCG(seed, 0))
		f, q := newFixture(t), randomQuery(t, random)
		device, readings := f.addDevice("meter", nil), randomReadings(random, q)
		packed := random.IntN(len(readings) + 1)
		f.store(device, readings[:packed]...)
		f.pack()
		f.store(device, readings[packed:]...)

		rows := map[string][]consumption.DeviceRow{}
		for period, layout := range map[string]string{"day": time.DateOnly, "month": "2006-01"} {
			q.layout, rows[period] = layout, f.byDevice(q.parameters(period)).Rows
			want := q.compute(readings)
			if len(rows[period]) != len(want) {
				t.Fatalf("SEED=%d %s: %d rows, want %d", seed, q.parameters(period), len(rows[period]), len(want))
			}
			for i, row := range rows[period] {
				row.Flags = slices.DeleteFunc(slices.Clone(row.Flags), func(name string) bool { return name == "implausible" })
				if got := describeRow(row); got != want[i].String() {
					t.Fatalf("SEED=%d %s:\ngot  %s\nwant %s", seed, q.parameters(period), got, want[i])
				}
			}
		}
		if q.isTotal {
			byDays, byMonths := f.byDevice(q.parameters("day")+"&sumPeriods=true"), f.byDevice(q.parameters("month")+"&sumPeriods=true")
			byDays.Range.Period = byMonths.Range.Period
			if got, want := asJSON(t, byDays.Range), asJSON(t, byMonths.Range); got != want {
				t.Fatalf("SEED=%d: the range has %s in days, but %s in months", seed, got, want)
			}
		}
		for _, month := range rows["month"] {
			if month.Value == nil || q.isTotal && slices.Contains(month.Flags, "gap") {
				continue
			}
			if monthsAddedUp++; sumOfDays(rows["day"], month.Period) != *month.Value {
				t.Fatalf("SEED=%d: the days of %s add up to %s, but the month has %s",
					seed, month.Period, sumOfDays(rows["day"], month.Period), month.Value)
			}
		}
	}
	if monthsAddedUp < trials/10 {
		t.Errorf("only %d months of %d trials had no gap at their boundaries", monthsAddedUp, trials)
	}
}

// sumOfDays adds the values and the unallocated amounts of the days of one month.
func sumOfDays(days []consumption.DeviceRow, month string) (sum metering.Amount) {
	for _, row := range days {
		if row.Period[:len(month)] == month && row.Value != nil {
			sum = sum.Plus(*row.Value).Plus(row.Unallocated)
		}
	}
	return sum
}
