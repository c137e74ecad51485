package ui

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/node/ui/words"
)

// timeRange is the time that the charts show.
type timeRange struct {
	From, To time.Time
	Range    string // name of the offered range; with "from" and "to", the range that a double click returns to
	Open     bool   // the range ends now, and moves with time
}

// offeredRanges lists the ranges that the page offers. Each ends now.
var offeredRanges = []struct {
	name, words string
	length      time.Duration
}{
	{"1h", "1 h", time.Hour}, {"6h", "6 h", 6 * time.Hour}, {"1d", "1 day", 24 * time.Hour}, {"2d", "2 days", 48 * time.Hour},
	{"7d", "7 days", 7 * 24 * time.Hour}, {"30d", "30 days", 30 * 24 * time.Hour}, {"1y", "1 year", 365 * 24 * time.Hour},
}

const defaultRange = 3 // index of "2 days"

// rangeSteps is the number of steps in a range that ends now. Such a range moves by whole steps, so
// that a chart without new values stays the same for a while.
const rangeSteps = 120

// rangeUntilNow returns the offered range with that index, ending now.
func rangeUntilNow(index int, now time.Time) timeRange {
	r := offeredRanges[index]
	step := r.length / rangeSteps
	to := now.Truncate(step).Add(step)
	return timeRange{From: to.Add(-r.length), To: to, Range: r.name, Open: true}
}

// rangeIndex returns the index of the offered range with that name, or defaultRange.
func rangeIndex(name string) int {
	for i, r := range offeredRanges {
		if r.name == name {
			return i
		}
	}
	return defaultRange
}

// parseTimeRange reads the parameter "range", or "from" and "to" with their "zone". If the URL has
// none of them, given is false and the result is the default range.
func parseTimeRange(q url.Values, c words.Clock) (s timeRange, given bool, err error) {
	s = rangeUntilNow(rangeIndex(q.Get("range")), c.Now)
	if q.Get("from") == "" {
		return s, q.Has("range"), nil
	}
	zone := c.Zone
	if named, err := time.LoadLocation(q.Get("zone")); err == nil && q.Get("zone") != "" {
		zone = named
	}
	from, fromValid := parseFormTime(q.Get("from"), zone)
	to, toValid := c.Now, true
	if q.Get("to") != "" {
		to, toValid = parseFormTime(q.Get("to"), zone)
	}
	if !fromValid || !toValid {
		return s, true, &pageError{Status: http.StatusBadRequest, Message: "The start or end time is not valid. Use the format 2026-01-31T12:00."}
	}
	if to.Sub(from) < time.Second {
		return s, true, &pageError{Status: http.StatusBadRequest, Message: "The start of the time range must be before its end."}
	}
	s.From, s.To, s.Open = from, to, q.Get("to") == ""
	return s, true, nil
}

// parseFormTime parses a time from a date field of the browser, or in RFC 3339.
func parseFormTime(text string, zone *time.Location) (time.Time, bool) {
	for _, layout := range []string{"2006-01-02T15:04", "2006-01-02T15:04:05", time.RFC3339Nano, "2006-01-02"} {
		if t, err := time.ParseInLocation(layout, strings.TrimSpace(text), zone); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// formValue formats a time for a date field of the browser.
func (s timeRange) formValue(t time.Time, zone *time.Location) string {
	return t.In(zone).Format("2006-01-02T15:04")
}

// rangeLink is a link to a time range. Key is its keyboard shortcut.
type rangeLink struct {
	Name, Query string
	Here        bool
	Key         string
}

// rangeLinks returns a link to each offered range. The next shorter and longer ones get the
// shortcuts + and −.
func rangeLinks(q url.Values, s timeRange) (links []rangeLink) {
	at := rangeIndex(s.Range)
	for i, r := range offeredRanges {
		l := rangeLink{Name: r.words, Here: s.Open && i == at && !q.Has("from"), Query: queryWith(q, "range", r.name)}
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

// rangeLinksWithFit is rangeLinks after a link that fits the range to the values. fit says that the
// range is fitted.
func rangeLinksWithFit(q url.Values, s timeRange, fit bool) []rangeLink {
	links := rangeLinks(q, s)
	for i := range links {
		links[i].Here = links[i].Here && !fit
	}
	return append([]rangeLink{{Name: "Fit", Query: queryWith(q, "range", fitRange), Here: fit}}, links...)
}

// queryWith builds a query from pairs of name and value. It keeps those parameters of q that
// select series, devices and sums.
func queryWith(q url.Values, pairs ...string) string {
	other := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		other.Set(pairs[i], pairs[i+1])
	}
	for _, name := range append([]string{"after", "sum"}, dataParameters...) {
		if value := q.Get(name); value != "" {
			other.Set(name, value)
		}
	}
	return "?" + other.Encode()
}

// shiftedQuery returns the query for a range of the same length, moved by half its length: back for
// -1, and forward for 1.
func (s timeRange) shiftedQuery(by int, q url.Values) string {
	length := s.To.Sub(s.From)
	from := s.From.Add(time.Duration(by) * length / 2)
	return queryWith(q, "from", from.UTC().Format(time.RFC3339), "to", from.Add(length).UTC().Format(time.RFC3339), "range", s.Range)
}

// axisLabel formats a time of a chart. In a range of up to a week it includes the time of day.
func (s timeRange) axisLabel(t time.Time, c words.Clock) string {
	text := c.At(t)
	if s.To.Sub(s.From) <= 7*24*time.Hour && !strings.Contains(text, ":") {
		text += ", " + c.TimeOfDay(t)
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
