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
	// maxValues is how many values the charts of a page draw. Of more, the API tells the
	// lowest, mean and highest of as many spans.
	maxValues = 2000
	// maxSeries is how many series a page shows; the others have pages of their own.
	maxSeries = 12
	// maxRows bounds the table of a series. The files have every value.
	maxRows = 24
)

// measurementsPage is what a device measured, a row for each series, over one axis of time.
type measurementsPage struct {
	Top            *deviceTop
	Span           span
	From           string // as fields for times have them
	To             string
	Earlier, Later string
	Ranges         []rangeLink
	Rows           []seriesRow
	Names          string // of the series that there are: another one loads the page again
	Hours          []string
	Sleeps         *words.Moment // when it brings what is missing at the right end
	After          string        // of the series before these
	Hidden         int           // further series
	More           string        // where they are
	CSV            string
	Excel          string
	Could          []couldMeasure // where there is no series
	Untold         []int          // objects of which no type is known
	Zone           string
}

// seriesRow is a series: what it says now, and its chart.
type seriesRow struct {
	ID         string
	Name, Path string
	Unit       string
	Last       string
	LastAt     words.Moment
	Range      string
	Chart      drawing
}

// drawing is a chart as SVG, with its labels and its table.
type drawing struct {
	Line, Band string
	Hush       string // the time of which the device has still to tell
	Labels     []string
	Data       string // for the script
	Caption    string
	Joined     bool // a row of the table tells of several values
	Table      []tableRow
}

type tableRow struct {
	At, Value, Low, High string
}

func showMeasurements(v *visit) (view, error) {
	top, err := deviceHead(v, v.PathValue("id"), "measurements")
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
	origins, err := v.origins(top.Device)
	if err != nil {
		return view{}, err
	}
	shown := view{template: "measurements", title: "Measurements, " + top.Device.Name, section: "devices", data: p}
	if len(known.Series) == 0 {
		p.Untold = origins.unknown
		p.Could, err = origins.could(v, top.Device.ID)
		return shown, err
	}
	origins.sort(known.Series)
	p.Names = strconv.Itoa(len(known.Series))
	from := min(max(number(v.URL.Query().Get("after")), 0), len(known.Series)-1)
	wanted := known.Series[from:min(from+maxSeries, len(known.Series))]
	if p.Hidden = len(known.Series) - len(wanted); p.Hidden > 0 {
		p.More = "after=" + strconv.Itoa((from+maxSeries)%((len(known.Series)+maxSeries-1)/maxSeries*maxSeries))
	}
	table, err := p.read(v, wanted)
	if err != nil {
		return view{}, err
	}
	p.draw(v, origins, wanted, table)
	return shown, nil
}

// number is 0 for what is none.
func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// read takes the values of the window that the address names; without one, of the shortest
// range that has all of the last two days.
func (p *measurementsPage) read(v *visit, wanted []string) (*seriesTable, error) {
	span, given, err := spanOf(v.URL.Query(), v.clock)
	if err != nil {
		v.fault = faultOf(err)
	}
	table, err := v.measured(p.Top.Device.ID, wanted, span)
	if err != nil {
		return nil, err
	}
	if !given {
		better := shortest(table, v.clock)
		if len(table.rows) == 0 {
			if better, err = v.newest(p.Top.Device.ID); err != nil {
				return nil, err
			}
		}
		if better.Range != span.Range {
			span = better
			if table, err = v.measured(p.Top.Device.ID, wanted, span); err != nil {
				return nil, err
			}
		}
		// The stream of the page stays with the range that was found now.
		q := v.URL.Query()
		q.Set("range", span.Range)
		v.URL.RawQuery = q.Encode()
	}
	p.Span = span
	p.Ranges = rangeLinks(v.URL.Query(), span)
	p.From, p.To = span.field(span.From, v.clock.Zone), span.field(span.To, v.clock.Zone)
	p.Earlier, p.Later, p.After = span.moved(-1, v.URL.Query()), span.moved(1, v.URL.Query()), v.URL.Query().Get("after")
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

// draw makes the rows.
func (p *measurementsPage) draw(v *visit, origins *origins, wanted []string, table *seriesTable) {
	c := v.clock
	hush := p.sleeps(v)
	middle := p.Span.From.Add(p.Span.To.Sub(p.Span.From) / 2)
	p.Hours = []string{p.Span.label(p.Span.From, c), p.Span.label(middle, c), p.Span.label(p.Span.To, c)}
	if p.Span.Open {
		p.Hours[2] = "Now"
	}
	origins.separate(wanted)
	for i, name := range wanted {
		from := origins.of(name)
		row := seriesRow{ID: "m" + strconv.Itoa(i), Name: from.name, Path: from.path}
		column := slices.Index(table.names, name)
		var points []chart.Point
		if column >= 0 {
			row.Unit, points = words.Unit(table.Series[column].Unit), table.points(column)
		}
		row.tell(points, c)
		row.Chart = drawingOf(&row, points, p.Span, hush, c)
		p.Rows = append(p.Rows, row)
	}
}

// sleeps finds the end of the window of which the device has still to tell: it is asleep.
func (p *measurementsPage) sleeps(v *visit) time.Time {
	r, err := v.rhythm(p.Top.Device)
	if err != nil {
		return time.Time{} // the head says what is wrong
	}
	since := hushOf(r, p.Span)
	if !since.IsZero() {
		next := v.clock.Moment(r.Next)
		p.Sleeps = &next
	}
	return since
}

// hushOf is since when nothing can have come, zero where that is too short to be seen.
func hushOf(r *rhythm, s span) time.Time {
	since := r.LastContact
	if since.Before(s.From) {
		since = s.From
	}
	if r.State != "asleep" || !s.Open || s.To.Sub(since) < s.To.Sub(s.From)/50 {
		return time.Time{}
	}
	return since
}

// tell says what the last value is, and between which all were.
func (r *seriesRow) tell(points []chart.Point, c words.Clock) {
	if len(points) == 0 {
		r.Range = "Nothing in this time"
		return
	}
	last := points[len(points)-1]
	r.Last, r.LastAt = words.Decimal(last.Value), c.Moment(last.At)
	low, high := extent(points)
	if r.Range = "steady"; low != high {
		r.Range = strings.TrimSpace(words.Decimal(low) + " to " + words.Decimal(high) + " " + r.Unit)
	}
}

// extent is the lowest and the highest of all values.
func extent(points []chart.Point) (low, high float64) {
	low, high = points[0].Low, points[0].High
	for _, p := range points {
		low, high = min(low, p.Low), max(high, p.High)
	}
	return low, high
}

// drawingOf draws a series. hush is since when the device sleeps, zero where it does not.
func drawingOf(r *seriesRow, points []chart.Point, s span, hush time.Time, c words.Clock) drawing {
	w := chart.Window{From: s.From, To: s.To, Scale: chart.ScaleOf(points)}
	lines := chart.Lines(points)
	d := drawing{Line: w.Line(lines), Band: w.Band(lines), Data: w.Data(lines)}
	if !hush.IsZero() {
		d.Hush = w.Rest(hush)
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
	joined := chart.Join(points, w, maxRows)
	for _, p := range slices.Backward(joined) {
		d.Table = append(d.Table, tableRow{c.Stamp(p.At), words.Decimal(p.Value), words.Decimal(p.Low), words.Decimal(p.High)})
		d.Joined = d.Joined || p.Low != p.High
	}
	return d
}
