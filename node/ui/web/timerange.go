package web

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/ui/web/words"
)

// TimeRange is the time range that a chart shows.
type TimeRange struct {
	From, To time.Time
	Range    string // name of the offered range; with "from" and "to", the range that a double click returns to
	Open     bool   // the range ends now, and moves with time
}

// OfferedRanges lists the ranges that the page offers. Each ends now.
var OfferedRanges = []struct {
	Name, Words string
	Length      time.Duration
}{
	{"1h", "1 h", time.Hour}, {"6h", "6 h", 6 * time.Hour}, {"1d", "1 day", 24 * time.Hour},
	{"2d", "2 days", 48 * time.Hour},
	{"7d", "7 days", 7 * 24 * time.Hour}, {"30d", "30 days", 30 * 24 * time.Hour},
	{"1y", "1 year", 365 * 24 * time.Hour},
}

// DefaultRange is the index in OfferedRanges of the range that a chart shows at first, which is "2 days".
const DefaultRange = 3

// rangeSteps is the number of steps in a range that ends now. Such a range moves by whole steps, so
// that a chart without new values stays the same for a while.
const rangeSteps = 120

// RangeUntilNow returns the offered range with that index, ending now.
func RangeUntilNow(index int, now time.Time) TimeRange {
	r := OfferedRanges[index]
	step := r.Length / rangeSteps
	to := now.Truncate(step).Add(step)
	return TimeRange{From: to.Add(-r.Length), To: to, Range: r.Name, Open: true}
}

// RangeIndex returns the index of the offered range with that name, or DefaultRange.
func RangeIndex(name string) int {
	for i, r := range OfferedRanges {
		if r.Name == name {
			return i
		}
	}
	return DefaultRange
}

// ParseTimeRange reads the parameter "range", or "from" and "to" with their "zone". If the URL has
// none of them, given is false and the result is the default range.
func ParseTimeRange(q url.Values, c words.Clock) (s TimeRange, given bool, err error) {
	s = RangeUntilNow(RangeIndex(q.Get("range")), c.Now)
	if q.Get("from") == "" {
		return s, q.Has("range"), nil
	}
	zone := c.Zone
	if named, err := time.LoadLocation(q.Get("zone")); err == nil && q.Get("zone") != "" {
		zone = named
	}
	from, fromValid := ParseFormTime(q.Get("from"), zone)
	to := c.Now
	toValid := true
	if q.Get("to") != "" {
		to, toValid = ParseFormTime(q.Get("to"), zone)
	}
	if !fromValid || !toValid {
		return s, true, NewError(http.StatusBadRequest, "The start or end time is not valid. Use the format 2026-01-31T12:00.")
	}
	if to.Sub(from) < time.Second {
		return s, true, NewError(http.StatusBadRequest, "The start of the time range must be before its end.")
	}
	s.From = from
	s.To = to
	s.Open = q.Get("to") == ""
	return s, true, nil
}

// ParseFormTime parses a time from a date field of the browser, or in RFC 3339.
func ParseFormTime(text string, zone *time.Location) (time.Time, bool) {
	for _, layout := range []string{"2006-01-02T15:04", "2006-01-02T15:04:05", time.RFC3339Nano, "2006-01-02"} {
		if t, err := time.ParseInLocation(layout, strings.TrimSpace(text), zone); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// FormTime formats a time for a date field of the browser.
func FormTime(t time.Time, zone *time.Location) string {
	return t.In(zone).Format("2006-01-02T15:04")
}

// RangeLink is a link to a time range. Key is its keyboard shortcut.
type RangeLink struct {
	Name, Query string
	Here        bool
	Key         string
}

// RangeLinks returns a link to each offered range. The next shorter and longer ones get the
// shortcuts + and −.
func RangeLinks(q url.Values, s TimeRange) (links []RangeLink) {
	at := RangeIndex(s.Range)
	for i, r := range OfferedRanges {
		l := RangeLink{Name: r.Words, Here: s.Open && i == at && !q.Has("from"), Query: QueryWithRange(q, "range", r.Name)}
		switch i - at {
		case -1:
			l.Key = "+"
		case 1:
			l.Key = "-"
		}
		links = append(links, l)
	}
	return links
}

// RangeLinksWithFit returns the result of RangeLinks, preceded by a link that fits the range to the available values.
// The argument fit is true if the current range is such a fitted range.
func RangeLinksWithFit(q url.Values, s TimeRange, fit bool) []RangeLink {
	links := RangeLinks(q, s)
	for i := range links {
		links[i].Here = links[i].Here && !fit
	}
	return append([]RangeLink{{Name: "Fit", Query: QueryWithRange(q, "range", FitRange), Here: fit}}, links...)
}

// QueryWithRange builds a query from pairs of name and value. It keeps those parameters of q that
// select series, devices and sums.
func QueryWithRange(q url.Values, pairs ...string) string {
	other := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		other.Set(pairs[i], pairs[i+1])
	}
	for _, name := range append([]string{"after", "sum"}, DataParameters...) {
		if value := q.Get(name); value != "" {
			other.Set(name, value)
		}
	}
	return "?" + other.Encode()
}

// ShiftedQuery returns the query for a range of the same length, moved by half its length: back for
// -1, and forward for 1.
func (s TimeRange) ShiftedQuery(by int, q url.Values) string {
	length := s.To.Sub(s.From)
	from := s.From.Add(time.Duration(by) * length / 2)
	return QueryWithRange(q, "from", from.UTC().Format(time.RFC3339), "to", from.Add(length).UTC().Format(time.RFC3339),
		"range", s.Range)
}

// AxisLabel formats a time of a chart. In a range of up to a week it includes the time of day.
func (s TimeRange) AxisLabel(t time.Time, c words.Clock) string {
	text := c.At(t)
	if s.To.Sub(s.From) <= 7*24*time.Hour && !strings.Contains(text, ":") {
		text += ", " + c.TimeOfDay(t)
	}
	return words.Capitalize(text)
}

// FitRange is the value of the parameter "range" for a chart that begins with its first value.
const FitRange = "fit"

// FittedRange returns a range that starts at the time of the first value and ends now. It is at least 15 seconds
// long, and moves in steps as the offered ranges do.
func FittedRange(first, now time.Time) TimeRange {
	step := AggregationInterval(now.Sub(first), rangeSteps)
	to := now.Truncate(step).Add(step)
	return TimeRange{From: timing.Min(first.Truncate(step), to.Add(-15*time.Second)), To: to, Range: FitRange, Open: true}
}

// aggregationIntervals lists the intervals over which values may be aggregated.
var aggregationIntervals = []time.Duration{
	time.Second, 5 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute,
	10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, 24 * time.Hour, 48 * time.Hour,
	7 * 24 * time.Hour,
}

// maxIntervalsPerChart limits the intervals of one chart.
const maxIntervalsPerChart = 400

// AggregationInterval returns the shortest interval that divides a window into at most limit parts.
func AggregationInterval(window time.Duration, limit int) time.Duration {
	limit = max(min(limit, maxIntervalsPerChart), 1)
	for _, p := range aggregationIntervals {
		if window/p <= time.Duration(limit) {
			return p
		}
	}
	return (window / time.Duration(limit)).Truncate(time.Second) + time.Second
}
