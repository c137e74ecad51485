package web

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"dormouse/node/ui/web/words"
)

func TestTimeAxis(t *testing.T) {
	for length, want := range map[time.Duration]string{ // a narrow chart hides what is in brackets
		time.Minute:          "(12:59:10) 12:59:20 (12:59:30) 12:59:40 (12:59:50) (13:00:00)",
		time.Hour:            "(12:10) 12:20 (12:30) 12:40 (12:50)",
		24 * time.Hour:       "(15:00) 18:00 (21:00) 18 Dec (03:00) 06:00 (09:00)",
		7 * 24 * time.Hour:   "12 Dec (13 Dec) 14 Dec (15 Dec) 16 Dec (17 Dec)",
		365 * 24 * time.Hour: "2026 (Mar) May (Jul) Sep (Nov)",
	} {
		var got []string
		for _, tick := range NewTimeAxis(TimeRange{From: noon.Now.Add(-length), To: noon.Now, Open: true}, noon).Ticks {
			got = append(got, fmt.Sprintf(map[bool]string{false: "%s", true: "(%s)"}[tick.Minor], tick.Label))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v: %s, want %s", length, got, want)
		}
	}
	for length := 5 * time.Second; length < 200*365*24*time.Hour; length += length / 3 {
		if ticks := NewTimeAxis(TimeRange{From: noon.Now, To: noon.Now.Add(length)}, noon).Ticks; len(ticks) < 2 {
			t.Errorf("%v has the labels %v", length, ticks)
		}
	}
}

// Values of any age fill nearly the whole width of a fitted chart.
func TestFitted(t *testing.T) {
	for _, age := range []time.Duration{
		time.Minute, 5 * time.Minute, 61 * time.Minute, 7 * time.Hour, 300 * 24 * time.Hour,
	} {
		first := noon.Now.Add(-age)
		if s := FittedRange(first, noon.Now); s.From.After(first) || !s.To.After(noon.Now) || s.To.Sub(s.From) > age+age/10 {
			t.Errorf("values of %v are shown from %v to %v", age, s.From, s.To)
		}
	}
}

func TestSpans(t *testing.T) {
	for _, c := range []struct {
		query, from, to string
		open, given, ok bool
	}{
		{"", "2026-12-16T12:24:00Z", "2026-12-18T12:24:00Z", true, false, true},
		{"range=1h", "2026-12-18T11:00:30Z", "2026-12-18T12:00:30Z", true, true, true},
		{"range=1+fortnight", "2026-12-16T12:24:00Z", "2026-12-18T12:24:00Z", true, true, true},
		{"from=2026-12-01T13:00&to=2026-12-02", "2026-12-01T12:00:00Z", "2026-12-01T23:00:00Z", false, true, true},
		{
			"from=2026-12-01T13:00&to=2026-12-02T13:00&zone=UTC", "2026-12-01T13:00:00Z", "2026-12-02T13:00:00Z",
			false, true, true,
		},
		{"from=2026-12-01T13:00:00.250Z", "2026-12-01T13:00:00Z", "2026-12-18T12:00:07Z", true, true, true},
		{"from=yesterday", "2026-12-16T12:24:00Z", "2026-12-18T12:24:00Z", true, true, false},
		{"from=2026-12-03&to=2026-12-02", "2026-12-16T12:24:00Z", "2026-12-18T12:24:00Z", true, true, false},
	} {
		q, _ := url.ParseQuery(c.query)
		s, given, err := ParseTimeRange(q, noon)
		from, to := s.From.UTC().Format(time.RFC3339), s.To.UTC().Format(time.RFC3339)
		if from != c.from || to != c.to || s.Open != c.open || given != c.given || (err == nil) != c.ok {
			t.Errorf("%s: %s to %s, %v %v %v", c.query, from, to, s.Open, given, err)
		}
	}
}

// An open chart in which nothing happened stays the same for a while: else its stream would
// send it all the time.
func TestOpenSpansMoveInSteps(t *testing.T) {
	later := noon.Now.Add(20 * time.Second)
	if a, b := RangeUntilNow(0, noon.Now), RangeUntilNow(0, later); a != b {
		t.Errorf("%v, %v", a, b)
	}
	if a, b := RangeUntilNow(0, noon.Now), RangeUntilNow(0, noon.Now.Add(time.Minute)); a == b {
		t.Errorf("%v stands still", a)
	}
}

func TestLabels(t *testing.T) {
	for _, c := range []struct {
		length, ago time.Duration
		want        string
	}{
		{time.Hour, time.Hour, "12:00"}, {48 * time.Hour, 24 * time.Hour, "Yesterday, 13:00"},
		{time.Hour, 60 * 24 * time.Hour, "19 October, 13:00"},
		{30 * 24 * time.Hour, 60 * 24 * time.Hour, "19 October"},
	} {
		s := TimeRange{From: noon.Now.Add(-c.length), To: noon.Now}
		if got := s.AxisLabel(noon.Now.Add(-c.ago), noon); got != c.want {
			t.Errorf("%v ago in %v: %q, want %q", c.ago, c.length, got, c.want)
		}
	}
}

func TestParts(t *testing.T) {
	for _, c := range []struct {
		window time.Duration
		most   int
		want   time.Duration
	}{
		{time.Hour, 2000, 15 * time.Second}, {48 * time.Hour, 400, 10 * time.Minute},
		{365 * 24 * time.Hour, 400, 24 * time.Hour},
		{365 * 24 * time.Hour, 166, 7 * 24 * time.Hour},
		{50 * 365 * 24 * time.Hour, 0, 50*365*24*time.Hour + time.Second},
	} {
		if got := AggregationInterval(c.window, c.most); got != c.want {
			t.Errorf("%v in %d: %v, want %v", c.window, c.most, got, c.want)
		}
	}
}

var noon = words.Clock{Now: time.Date(2026, 12, 18, 12, 0, 7, 0, time.UTC), Zone: time.FixedZone("CET", 3600)}
