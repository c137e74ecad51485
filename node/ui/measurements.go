package ui

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/chart"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/measurements"] = page{show: showMeasurements}
	deviceTabs.add(menuItem{order: 20, name: "Measurements", address: "measurements", needs: access.DataRead})
}

const (
	// maxChartValues limits the values that the charts of a page draw. Beyond it the page shows
	// aggregates.
	maxChartValues = 2000
	// maxSeries limits the series on a page. Further pages show the others.
	maxSeries = 12
	// maxSeriesRows limits the table below a chart. The downloads have every value.
	maxSeriesRows = 24
)

// measurementsPage shows a chart for each series of a device, all over the same time range.
type measurementsPage struct {
	Top            *deviceHeader
	Span           timeRange
	From           string // formatted for a date field
	To             string
	Earlier, Later string
	Ranges         []rangeLink
	Rows           []seriesRow
	SeriesCount    string // a live part, by which the script notices new series
	Hours          []string
	NextCheckIn    *words.Moment // when the sleeping device may deliver the values that are missing at the right
	After          string        // the parameter "after": how many series come before this page
	Hidden         int           // number of series on other pages
	More           string        // query of the next page of series
	CSV            string
	Excel          string
	Candidates     []mappingCandidate // set if the device has no series
	UntypedObjects []int              // objects that have no device type
	Zone           string
}

// seriesRow is a series with its last value and its chart.
type seriesRow struct {
	ID         string
	Name, Path string
	Unit       string
	Last       string
	LastAt     words.Moment
	Range      string
	Chart      seriesChart
}

// seriesChart is a chart as SVG paths, with its labels and its table.
type seriesChart struct {
	Line, Band string
	SleepShade string // SVG path of the time since the device fell asleep
	Labels     []string
	Data       string // the points, for measurements.js
	Caption    string
	Aggregated bool // some rows of the table aggregate several values
	Table      []tableRow
}

type tableRow struct {
	At, Value, Low, High string
}

// showMeasurements draws one page of a device's series. If the device has none, it lists the
// resources that could be mapped to one.
func showMeasurements(v *visit) (view, error) {
	top, err := loadDeviceHeader(v, v.PathValue("id"), "measurements")
	if err != nil {
		return view{}, err
	}
	p := &measurementsPage{Top: top, Zone: v.clock.Zone.String()}
	var known struct {
		Series []string `json:"c8y_SupportedSeries"`
	}
	if err := v.get(platform.ObjectsPath+"/"+top.Device.ID+"/supportedSeries", nil, &known); err != nil {
		return view{}, err
	}
	origins, err := v.loadSeriesSources(top.Device)
	if err != nil {
		return view{}, err
	}
	shown := view{template: "measurements", title: "Measurements, " + top.Device.Name, section: "devices", data: p}
	if len(known.Series) == 0 {
		p.UntypedObjects = origins.unknown
		p.Candidates, err = origins.mappingCandidates(v, top.Device.ID)
		return shown, err
	}
	origins.sort(known.Series)
	p.SeriesCount = strconv.Itoa(len(known.Series))
	from := min(max(atoiOrZero(v.URL.Query().Get("after")), 0), len(known.Series)-1)
	wanted := known.Series[from:min(from+maxSeries, len(known.Series))]
	p.Hidden = len(known.Series) - len(wanted)
	if p.Hidden > 0 {
		pageCount := (len(known.Series) + maxSeries - 1) / maxSeries
		p.More = "after=" + strconv.Itoa((from+maxSeries)%(pageCount*maxSeries)) // the last page links to the first
	}
	table, err := p.loadValues(v, wanted)
	if err != nil {
		return view{}, err
	}
	p.addCharts(v, origins, wanted, table)
	return shown, nil
}

// atoiOrZero parses a number, and returns 0 if the text is none.
func atoiOrZero(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// loadValues reads the values of the time range in the URL. Without one, it picks a range that fits
// the device's recent values. It also fills in the links to other ranges and to the downloads.
func (p *measurementsPage) loadValues(v *visit, wanted []string) (*seriesTable, error) {
	span, given, err := parseTimeRange(v.URL.Query(), v.clock)
	if err != nil {
		v.formError = asPageError(err)
	}
	table, err := v.loadSeries(p.Top.Device.ID, wanted, span)
	if err != nil {
		return nil, err
	}
	if !given {
		better := shortestRange(table, v.clock)
		if len(table.rows) == 0 {
			if better, err = v.rangeOfLastValue(p.Top.Device.ID); err != nil {
				return nil, err
			}
		}
		if better.Range != span.Range {
			span = better
			if table, err = v.loadSeries(p.Top.Device.ID, wanted, span); err != nil {
				return nil, err
			}
		}
		// Put the range into the URL, so that the page's stream keeps it.
		q := v.URL.Query()
		q.Set("range", span.Range)
		v.URL.RawQuery = q.Encode()
	}
	p.Span = span
	p.Ranges = rangeLinks(v.URL.Query(), span)
	p.From, p.To = span.formValue(span.From, v.clock.Zone), span.formValue(span.To, v.clock.Zone)
	p.Earlier, p.Later, p.After = span.shiftedQuery(-1, v.URL.Query()), span.shiftedQuery(1, v.URL.Query()), v.URL.Query().Get("after")
	files := url.Values{"source": {p.Top.Device.ID}, "dateFrom": {span.From.UTC().Format(time.RFC3339)}, "dateTo": {span.To.UTC().Format(time.RFC3339)}}
	if v.clock.Zone != time.UTC {
		files.Set("timeZone", v.clock.Zone.String())
	}
	files.Set("format", "csv")
	p.CSV = platform.MeasurementsPath + "?" + files.Encode()
	files.Set("format", "xlsx")
	p.Excel = platform.MeasurementsPath + "?" + files.Encode()
	return table, nil
}

// addCharts adds the labels of the time axis, and a row with a chart for each wanted series.
func (p *measurementsPage) addCharts(v *visit, origins *seriesSources, wanted []string, table *seriesTable) {
	c := v.clock
	sleepStart := p.markSleep(v)
	middle := p.Span.From.Add(p.Span.To.Sub(p.Span.From) / 2)
	p.Hours = []string{p.Span.axisLabel(p.Span.From, c), p.Span.axisLabel(middle, c), p.Span.axisLabel(p.Span.To, c)}
	if p.Span.Open {
		p.Hours[2] = "Now"
	}
	origins.excludeNamedInstances(wanted)
	for i, name := range wanted {
		from := origins.sourceOf(name)
		row := seriesRow{ID: "m" + strconv.Itoa(i), Name: from.name, Path: from.path}
		column := slices.Index(table.names, name)
		var points []chart.Point
		if column >= 0 {
			row.Unit, points = words.Unit(table.Series[column].Unit), table.points(column)
		}
		row.summarize(points, c)
		row.Chart = newSeriesChart(&row, points, p.Span, sleepStart, c)
		p.Rows = append(p.Rows, row)
	}
}

// markSleep returns since when the device has been asleep within the time range, or the zero time.
// It also sets the next check-in, which may bring values for that time.
func (p *measurementsPage) markSleep(v *visit) time.Time {
	r, err := v.rhythm(p.Top.Device)
	if err != nil {
		return time.Time{} // the header already reports this error
	}
	since := asleepSince(r, p.Span)
	if !since.IsZero() {
		next := v.clock.Moment(r.Next)
		p.NextCheckIn = &next
	}
	return since
}

// asleepSince returns the start of the gap at the end of a chart in which a sleeping device could
// not report. It returns the zero time if there is no gap, or if the gap is too narrow to see.
func asleepSince(r *rhythm, s timeRange) time.Time {
	since := r.LastContact
	if since.Before(s.From) {
		since = s.From
	}
	if r.State != "asleep" || !s.Open || s.To.Sub(since) < s.To.Sub(s.From)/50 {
		return time.Time{}
	}
	return since
}

// summarize sets the last value of the series and the range of all its values.
func (r *seriesRow) summarize(points []chart.Point, c words.Clock) {
	if len(points) == 0 {
		r.Range = "Nothing in this time"
		return
	}
	last := points[len(points)-1]
	r.Last, r.LastAt = words.Decimal(last.Value), c.Moment(last.At)
	low, high := valueRange(points)
	r.Range = "steady"
	if low != high {
		r.Range = strings.TrimSpace(words.Decimal(low) + " to " + words.Decimal(high) + " " + r.Unit)
	}
}

// valueRange returns the lowest and the highest value of the points.
func valueRange(points []chart.Point) (low, high float64) {
	low, high = points[0].Low, points[0].High
	for _, p := range points {
		low, high = min(low, p.Low), max(high, p.High)
	}
	return low, high
}

// newSeriesChart draws a series, and builds its axis labels, its caption and its table of values.
// If sleepStart is not zero, it shades the time from then on.
func newSeriesChart(r *seriesRow, points []chart.Point, s timeRange, sleepStart time.Time, c words.Clock) seriesChart {
	w := chart.Window{From: s.From, To: s.To, Scale: chart.ScaleOf(points)}
	lines := chart.Lines(points)
	d := seriesChart{Line: w.Line(lines), Band: w.Band(lines), Data: w.Data(lines)}
	if !sleepStart.IsZero() {
		d.SleepShade = w.Rest(sleepStart)
	}
	if len(points) == 0 {
		d.Caption = r.Name + ": " + r.Range
		return d
	}
	for _, v := range w.Scale.Labels() {
		d.Labels = append(d.Labels, words.Even(v, w.Scale.Step))
	}
	unit := ""
	if r.Unit != "" {
		unit = " " + r.Unit
	}
	last := points[len(points)-1]
	d.Caption = r.Name + ", " + r.Range + ", at last " + r.Last + unit + ", " + c.At(last.At)
	joined := chart.Join(points, w, maxSeriesRows)
	for _, p := range slices.Backward(joined) {
		d.Table = append(d.Table, tableRow{c.Stamp(p.At), words.Decimal(p.Value), words.Decimal(p.Low), words.Decimal(p.High)})
		d.Aggregated = d.Aggregated || p.Low != p.High
	}
	return d
}
