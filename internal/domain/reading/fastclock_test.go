package reading

import (
	"slices"
	"testing"
	"time"
)

func TestMisdatedSpans(t *testing.T) {
	until := time.Date(2026, 10, 1, 0, 0, 0, 0, time.UTC)
	span := func(from, to time.Duration) Span { return Span{until.Add(from).UnixMilli(), until.Add(to).UnixMilli()} }
	const week = 7 * 24 * time.Hour
	for name, c := range map[string]struct {
		since, lead time.Duration
		want        []Span
	}{
		"a right clock, a week later":      {week, 0, nil},
		"an inaccurate clock":              {week, 20 * time.Second, nil},
		"a fast clock, a week later":       {week, 2 * time.Hour, []Span{span(0, 2*time.Hour)}},
		"a clock that was set at the time": {time.Hour, 0, []Span{span(61*time.Minute, 24*time.Hour)}},
		"a fast clock, at once":            {0, 2 * time.Hour, []Span{span(0, 2*time.Hour), span(121*time.Minute, 24*time.Hour)}},
	} {
		if got := MisdatedSpans(until, until.Add(c.since), c.lead); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestIsSetForward(t *testing.T) {
	start := time.Date(2026, 10, 1, 0, 0, 0, 0, time.UTC)
	at := func(arrival, lag time.Duration) Time { return TimeOf(start.Add(arrival-lag), start.Add(arrival)) }
	for name, c := range map[string]struct {
		last, next Time
		want       bool
	}{
		"two days slow, and set":          {at(0, 48*time.Hour), at(10*time.Minute, time.Second), true},
		"the wrong time zone, and set":    {at(0, time.Hour), at(10*time.Minute, -time.Second), true},
		"still slow":                      {at(0, 48*time.Hour), at(10*time.Minute, 48*time.Hour), false},
		"the end of a buffer":             {at(0, 2*time.Hour), at(time.Second, time.Second), false},
		"an interrupted upload":           {at(0, 5*time.Hour), at(10*time.Minute, 4*time.Hour), false},
		"an hourly log, and then a value": {at(0, 50*time.Minute), at(10*time.Minute, time.Second), false},
		"a daily reading, sent earlier":   {at(0, 6*time.Hour), at(18*time.Hour, time.Second), false},
	} {
		if got := c.last.IsSetForward(c.next); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
