package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/ui/chart"
)

// seriesTable is the API's answer to a query for series, with its rows in order of time.
type seriesTable struct {
	Values    map[string][]*seriesCell
	Series    []struct{ Type, Name, Unit string }
	Truncated bool

	names    []string // "fragment.series" for each column
	rows     []seriesLine
	interval time.Duration // that each row aggregates, or 0
	query    url.Values    // that the API answered with this table
}

type seriesCell struct{ Min, Avg, Max, Sum *float64 }

type seriesLine struct {
	at    time.Time
	cells []*seriesCell
}

// loadSeries reads the values of a device's series in a time range. If they are too many to draw,
// it reads the minimum, mean and maximum of equal intervals instead.
func (v *visit) loadSeries(device string, names []string, s timeRange) (*seriesTable, error) {
	q := url.Values{"source": {device}, "dateFrom": {s.From.UTC().Format(time.RFC3339Nano)}, "dateTo": {s.To.UTC().Format(time.RFC3339Nano)}}
	if !slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, ",") }) { // the API splits names at commas, so with such a name ask for all series
		q["series"] = names
	}
	if showsDailySums(v.URL.Query()) {
		return v.loadDailySums(q, s)
	}
	t, err := v.querySeries(q)
	if err != nil || !t.Truncated && t.count() <= maxChartValues {
		return t, err
	}
	interval := aggregationInterval(s.To.Sub(s.From), maxIntervalsPerPage/max(len(t.names), 1))
	q.Set("aggregationInterval", strconv.Itoa(int(interval/time.Second))+"s")
	q.Set("aggregationFunction", "min,avg,max")
	q.Set("timeZone", v.clock.Zone.String())
	if t, err = v.querySeries(q); err != nil && asPageError(err).Status == http.StatusConflict { // a cluster that is being upgraded refuses timeZone
		q.Del("timeZone")
		t, err = v.querySeries(q)
	}
	if err != nil {
		return nil, err
	}
	t.interval = interval
	for i := range t.rows { // draw each aggregate in the middle of its interval
		t.rows[i].at = timing.Min(t.rows[i].at.Add(interval/2), s.To)
	}
	return t, nil
}

// aggregationIntervals lists the intervals over which values may be aggregated.
var aggregationIntervals = []time.Duration{
	time.Second, 5 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, 24 * time.Hour, 48 * time.Hour, 7 * 24 * time.Hour,
}

const (
	// maxIntervalsPerChart limits the intervals of one chart.
	maxIntervalsPerChart = 400
	// maxIntervalsPerPage limits the intervals of all charts on a page. Each interval has three
	// values.
	maxIntervalsPerPage = 1200
)

// aggregationInterval returns the shortest interval that divides a window into at most limit parts.
func aggregationInterval(window time.Duration, limit int) time.Duration {
	limit = max(min(limit, maxIntervalsPerChart), 1)
	for _, p := range aggregationIntervals {
		if window/p <= time.Duration(limit) {
			return p
		}
	}
	return (window / time.Duration(limit)).Truncate(time.Second) + time.Second
}

// querySeries sends a query for series, and sorts the answer by time.
func (v *visit) querySeries(q url.Values) (*seriesTable, error) {
	t := &seriesTable{query: q}
	if err := v.get(platform.MeasurementsPath+"/series", q, t); err != nil {
		return nil, err
	}
	for _, s := range t.Series {
		t.names = append(t.names, s.Type+"."+s.Name)
	}
	for text, cells := range t.Values {
		if at, err := time.Parse(time.RFC3339Nano, text); err == nil {
			t.rows = append(t.rows, seriesLine{at, cells})
		}
	}
	t.Values = nil
	slices.SortFunc(t.rows, func(a, b seriesLine) int { return cmp.Compare(a.at.UnixMilli(), b.at.UnixMilli()) })
	return t, nil
}

// count returns the number of values in the table.
func (t *seriesTable) count() (n int) {
	for _, row := range t.rows {
		for _, c := range row.cells {
			if c != nil {
				n++
			}
		}
	}
	return n
}

// points returns the chart points of one column, and skips its empty cells.
func (t *seriesTable) points(column int) (points []chart.Point) {
	for _, row := range t.rows {
		if column >= len(row.cells) || row.cells[column] == nil {
			continue
		}
		c := row.cells[column]
		if c.Min == nil || c.Max == nil {
			continue
		}
		p := chart.Point{At: row.at, Low: *c.Min, High: *c.Max, Value: (*c.Min + *c.Max) / 2}
		if c.Avg != nil {
			p.Value = *c.Avg
		}
		points = append(points, p)
	}
	return points
}

// firstTime returns when the values of the first wanted series begin, which is the top chart. If
// that has too few for a line, the values of all series count. The table must have a row.
func (t *seriesTable) firstTime(wanted []string) time.Time {
	first := t.rows[0].at
	if column := slices.Index(t.names, wanted[0]); column >= 0 {
		if points := t.points(column); len(points) > 2 || len(points) > 0 && points[0].Low != points[0].High {
			first = points[0].At
		}
	}
	return first.Add(-t.interval / 2)
}

// rangeOfLastValue returns the shortest range, from the default one up, that holds the device's
// last measurement. Without such a range it returns the default.
func (v *visit) rangeOfLastValue(device string) (timeRange, error) {
	var last struct {
		Measurements []struct{ Time time.Time }
	}
	q := url.Values{"source": {device}, "dateFrom": {"1970-01-01"}, "revert": {"true"}, "pageSize": {"1"}}
	if err := v.get(platform.MeasurementsPath, q, &last); err != nil {
		return timeRange{}, err
	}
	for i := defaultRange; i < len(offeredRanges); i++ {
		if s := rangeUntilNow(i, v.clock.Now); len(last.Measurements) > 0 && !last.Measurements[0].Time.Before(s.From) {
			return s, nil
		}
	}
	return rangeUntilNow(defaultRange, v.clock.Now), nil
}
