package data

import (
	"net/url"
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/internal/util/timing"
	"dormouse/node/service/consumption"
	"dormouse/node/ui/web"
)

// dailyRange is the initial time range of the charts of daily sums.
const dailyRange = "7d"

const (
	// sumInterval is the interval of a daily sum. The API makes it an hour shorter or longer when the clocks change.
	sumInterval = 24 * time.Hour
	// maxDailyRows limits the rows of the table below a chart of daily sums. If there are more days, each row shows
	// the mean of several days.
	maxDailyRows = 100
)

// showsDailySums reports whether the URL asks for the sum of each day in place of the values.
func showsDailySums(q url.Values) bool { return q.Get("sum") == "day" }

// sumLinks returns the links that switch between the values and their daily sums. A range shorter than a week has
// too few days to compare, so in that case the link to the sums selects dailyRange.
func sumLinks(q url.Values, s web.TimeRange) []web.RangeLink {
	query := url.Values{}
	for _, name := range []string{"range", "from", "to", "zone", "after"} {
		if q.Has(name) {
			query[name] = q[name]
		}
	}
	values := web.RangeLink{Name: "Values", Query: "?" + query.Encode(), Here: !showsDailySums(q)}
	query.Set("sum", "day")
	sums := web.RangeLink{Name: "Daily sums", Query: "?" + query.Encode(), Here: !values.Here}
	if s.To.Sub(s.From) < web.OfferedRanges[web.RangeIndex(dailyRange)].Length {
		sums.Query = web.QueryWithRange(query, "range", dailyRange)
	}
	return []web.RangeLink{values, sums}
}

// sumNote says why a series has no daily sums, or why they may be meaningless.
type sumNote struct {
	Text        string
	Consumption string // link to the series on the Consumption page, or ""
}

// summableSeries returns those of a device's wanted series whose values may be added up, and notes on the others.
func summableSeries(device string, wanted []string, proposals *consumption.Proposals) (summable []string, notes []sumNote) {
	for _, name := range wanted {
		p, _ := proposals.Find(name, "")
		link := web.WithQuery(web.Root+"consumption", url.Values{"source": {device}, "series": {name}, "kind": {string(metering.Total)}})
		switch {
		case consumption.IsMomentary(p.Unit):
			notes = append(notes, sumNote{Text: name + " has no daily sums, because it describes a momentary state."})
		case p.Kind == metering.Total:
			notes = append(notes, sumNote{name + " has no daily sums, because it looks like a running total.", link})
		case p.Kind == "":
			notes = append(notes, sumNote{"If " + name + " is a running total, its sums are meaningless.", link})
			fallthrough
		default:
			summable = append(summable, name)
		}
	}
	return summable, notes
}

// selectSums returns the series that the page draws if the URL asks for daily sums. If no series has sums, it changes
// the visit's URL, so that the page draws the values instead.
func (p *measurementsPage) selectSums(v *web.Visit, wanted []string) (drawn []string) {
	var proposals consumption.Proposals
	// Without proposals, each series gets a warning.
	_ = v.Get(consumption.SeriesPath, url.Values{"source": {p.Top.Device.ID}}, &proposals)
	drawn, p.SumNotes = summableSeries(p.Top.Device.ID, wanted, &proposals)
	if len(drawn) > 0 {
		return drawn
	}
	query := v.URL.Query()
	query.Del("sum")
	v.Request = v.Request.Clone(v.Request.Context())
	v.URL.RawQuery = query.Encode()
	return wanted
}

// loadDailySums loads the sum of each day in the user's time zone, and places it at noon of that day. A day is
// included in full if its noon is in the range. Today is omitted, because its incomplete sum would look like a
// drop.
func loadDailySums(v *web.Visit, q url.Values, s web.TimeRange) (*seriesTable, error) {
	hourOf := func(t time.Time, hour int) time.Time {
		year, month, day := t.In(v.Clock.Zone).Date()
		return time.Date(year, month, day, hour, 0, 0, 0, v.Clock.Zone)
	}
	// The query must cover exactly the days that are drawn, because the download links reuse it.
	from := hourOf(s.From, 0)
	until := hourOf(s.To, 0)
	if hourOf(s.From, 12).Before(s.From) {
		from = hourOf(s.From, 24)
	}
	if !hourOf(s.To, 12).After(s.To) {
		until = hourOf(s.To, 24)
	}
	until = timing.Max(from, timing.Min(until, hourOf(v.Clock.Now, 0)))
	q.Set("dateFrom", from.UTC().Format(time.RFC3339))
	q.Set("dateTo", until.UTC().Format(time.RFC3339))
	q.Set("aggregationInterval", "1d")
	q.Set("aggregationFunction", "sum")
	q.Set("timeZone", v.Clock.Zone.String())
	t, err := querySeries(v, q)
	if err != nil {
		return nil, err
	}
	for i, row := range t.rows {
		t.rows[i].at = hourOf(row.at, 12)
		for _, c := range row.cells {
			if c != nil {
				c["min"] = c["sum"]
				c["avg"] = c["sum"]
				c["max"] = c["sum"]
			}
		}
	}
	t.interval = sumInterval
	return t, nil
}
