package web

import (
	"math"
	"slices"
	"strings"
	"time"

	"dormouse/codec/series"
	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

// TimeAxis holds the labels below a chart.
type TimeAxis struct {
	Ticks   []timeTick
	EndsNow bool
}

// timeTick is a label at a round time.
type timeTick struct {
	X     float64 // in percent of the width
	Label string
	Minor bool // a narrow chart hides it
}

// maxTicks limits the labels of a wide chart. A narrow one shows every second label.
const maxTicks = 9

// tickIntervals lists the possible intervals between the labels of an axis, in the order in which they are
// tried.
var tickIntervals = strings.Fields("1s 2s 5s 10s 15s 30s 1m 2m 5m 10m 15m 30m 1h 2h 3h 6h 12h " +
	"1d 2d 4d 1w 2w 1M 2M 3M 6M 1y 2y 5y 10y 20y 50y")

// NewTimeAxis labels a range at round times of the user's zone.
func NewTimeAxis(span TimeRange, c words.Clock) TimeAxis {
	axis := TimeAxis{EndsNow: span.Open}
	// A label beyond these positions, in percent of the width, would overlap "Now" or the edge of the chart.
	lastOfWide := 97.0
	lastOfNarrow := 93.0
	if span.Open {
		lastOfWide = 91
		lastOfNarrow = 80
	}
	times, interval := tickTimes(span, ZoneOf(c))
	for i, t := range times {
		x := math.Round(chart.Window{From: span.From, To: span.To}.X(t)/chart.Width*1000) / 10
		if unit := secondsOfUnit[interval.Unit]; unit > 0 {
			// Count from midnight, so that a narrow chart, which hides odd ticks, keeps midnight and the rounder times.
			i = (t.Hour()*3600 + t.Minute()*60 + t.Second()) / (unit * interval.Count)
		}
		if x <= lastOfWide {
			axis.Ticks = append(axis.Ticks, timeTick{x, tickLabel(t, interval.Unit), i%2 == 1 || x > lastOfNarrow})
		}
	}
	return axis
}

// secondsOfUnit holds the length in seconds of each interval unit that is shorter than a day.
var secondsOfUnit = map[byte]int{'s': 1, 'm': 60, 'h': 3600}

// tickTimes chooses the shortest of tickIntervals that gives at most maxTicks labels in a range. It returns
// the times of those labels in ascending order, and the interval.
func tickTimes(span TimeRange, zone *time.Location) (times []time.Time, interval series.Interval) {
	for _, name := range tickIntervals {
		interval, _ = series.ParseInterval(name) // the names are valid
		times = nil
		for t := interval.StartIn(span.To, zone); !t.Before(span.From) &&
			len(times) <= maxTicks; t = interval.StartIn(t.Add(-time.Millisecond), zone) {
			times = append(times, t.In(zone))
		}
		if len(times) <= maxTicks {
			slices.Reverse(times)
			return times, interval
		}
	}
	return nil, interval
}

// tickLabel formats the time of an axis label. It shows the date instead of midnight, and the year instead of
// January.
func tickLabel(t time.Time, unit byte) string {
	switch {
	case unit == 'y' || unit == 'M' && t.Month() == time.January:
		return t.Format("2006")
	case unit == 'M':
		return t.Format("Jan")
	case unit == 's':
		return t.Format("15:04:05")
	case unit == 'd' || unit == 'w' || t.Hour() == 0 && t.Minute() == 0:
		return t.Format("2 Jan")
	}
	return t.Format("15:04")
}
