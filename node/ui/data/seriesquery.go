package data

import (
	"cmp"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/chart"
)

// seriesTable is the API's response to a series query, with its rows sorted by time.
type seriesTable struct {
	platform.SeriesTableJSON

	names    []string // "fragment.series" for each column
	rows     []seriesLine
	interval time.Duration // the period that each row aggregates, or 0 for single values
	query    url.Values    // the query that produced this table
}

type seriesLine struct {
	at    time.Time
	cells []map[string]json.Number // for each column, the result of each aggregation function
}

// loadSeries reads the values of a device's series in a time range. If they are too many to draw,
// it reads the minimum, mean and maximum of equal intervals instead.
func loadSeries(v *web.Visit, device string, names []string, s web.TimeRange) (*seriesTable, error) {
	q := url.Values{
		"source": {device}, "dateFrom": {s.From.UTC().Format(time.RFC3339Nano)},
		"dateTo": {s.To.UTC().Format(time.RFC3339Nano)},
	}
	// The API splits series names at commas. If a name contains a comma, request all series instead.
	if !slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, ",") }) {
		q["series"] = names
	}
	if showsDailySums(v.URL.Query()) {
		return loadDailySums(v, q, s)
	}
	t, err := querySeries(v, q)
	if err != nil || !t.Truncated && t.count() <= maxChartValues {
		return t, err
	}
	interval := web.AggregationInterval(s.To.Sub(s.From), maxIntervalsPerPage/max(len(t.names), 1))
	q.Set("aggregationInterval", strconv.Itoa(int(interval/time.Second))+"s")
	q.Set("aggregationFunction", "min,avg,max")
	q.Set("timeZone", v.Clock.Zone.String())
	t, err = querySeries(v, q)
	// A cluster that is being upgraded rejects the parameter timeZone.
	if err != nil && web.AsError(err).Status == http.StatusConflict {
		q.Del("timeZone")
		t, err = querySeries(v, q)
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

// maxIntervalsPerPage limits the intervals of all charts on a page. Each interval has three
// values.
const maxIntervalsPerPage = 1200

// querySeries sends a series query, and sorts the rows of the response by time.
func querySeries(v *web.Visit, q url.Values) (*seriesTable, error) {
	t := &seriesTable{query: q}
	if err := v.Get(platform.MeasurementsPath+"/series", q, &t.SeriesTableJSON); err != nil {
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

// columnsOf yields each name with its columns, of which a series has one for each unit. A name that the table lacks is
// yielded with the column -1.
func (t *seriesTable) columnsOf(names []string) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for _, name := range names {
			if !slices.Contains(t.names, name) && !yield(name, -1) {
				return
			}
			for column := range t.names {
				if t.names[column] == name && !yield(name, column) {
					return
				}
			}
		}
	}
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
		if column >= len(row.cells) {
			continue
		}
		c := row.cells[column]
		low, lowErr := c["min"].Float64()
		high, highErr := c["max"].Float64()
		if lowErr != nil || highErr != nil {
			continue
		}
		p := chart.Point{At: row.at, Low: low, High: high, Value: (low + high) / 2}
		if mean, err := c["avg"].Float64(); err == nil {
			p.Value = mean
		}
		points = append(points, p)
	}
	return points
}

// firstTime returns the time of the first value of the first wanted series, which is the top chart. If that series
// has too few values for a line, it returns the time of the first value of any series. The table must not be empty.
func (t *seriesTable) firstTime(wanted []string) time.Time {
	first := t.rows[0].at
	if column := slices.Index(t.names, wanted[0]); column >= 0 {
		if points := t.points(column); len(points) > 2 || len(points) > 0 && points[0].Low != points[0].High {
			first = points[0].At
		}
	}
	return first.Add(-t.interval / 2)
}

// rangeOfLastValue returns the shortest predefined range that contains the device's last measurement and is at
// least as long as the default range. If there is no such range, it returns the default range.
func rangeOfLastValue(v *web.Visit, device string) (web.TimeRange, error) {
	var last platform.Page[platform.MeasurementJSON]
	q := url.Values{"source": {device}, "dateFrom": {"1970-01-01"}, "revert": {"true"}, "pageSize": {"1"}}
	if err := v.Get(platform.MeasurementsPath, q, &last); err != nil {
		return web.TimeRange{}, err
	}
	for i := web.DefaultRange; i < len(web.OfferedRanges); i++ {
		s := web.RangeUntilNow(i, v.Clock.Now)
		if len(last.Items) > 0 && !last.Items[0].Time.Before(s.From) {
			return s, nil
		}
	}
	return web.RangeUntilNow(web.DefaultRange, v.Clock.Now), nil
}
