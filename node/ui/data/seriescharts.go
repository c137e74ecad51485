package data

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

// maxChartLines limits the lines of one chart. Each has a dash pattern of its own.
const maxChartLines = 4

// barOpacities tell the series of a bar chart apart, as dash patterns do for lines.
var barOpacities = [maxChartLines]float64{.75, .45, .28, .15}

// minPointsForGaps is how many values a line needs before a long pause counts as a gap.
const minPointsForGaps = 5

// seriesRow is one chart. It has a line for each instance of a resource.
type seriesRow struct {
	ID, Name, Unit string
	Lines          []chartLine
	AsBars         bool   // the points are daily sums, and are drawn as bars from zero
	SleepShade     string // SVG path of the time since the device fell asleep
	Labels         []string
	Data           string // the points of all lines as a JSON array, for measurements.js
	Caption        string
	Compare        string // link to the chart of this series over all devices

	order int // the sort position of the resource
}

// chartLine is one series in a chart, as SVG paths, with its last value and its table.
type chartLine struct {
	Name, Path  string
	Last, Range string
	Line, Band  string
	Bars        string // in place of Line and Band
	BarOpacity  float64
	Aggregated  bool // some rows of the table aggregate several values
	Table       []tableRow

	series string // "fragment.series"
	points []chart.Point
}

type tableRow struct {
	At, Value, Low, High string
}

// groupSeries puts the wanted series into charts. Series share a chart if they come from the same
// resource and have the same unit. wanted is sorted by resource.
func groupSeries(origins *deviceview.SeriesSources, wanted []string, table *seriesTable) (rows []seriesRow) {
	for name, column := range table.columnsOf(wanted) {
		from := origins.SourceOf(name)
		line := chartLine{Name: from.Name, Path: from.Path, series: name}
		if from.Path == name { // no resource maps to the series, and the line is already named after the series
			line.Path = ""
		}
		unit := ""
		if column >= 0 {
			unit = words.Unit(table.Series[column].Unit)
			line.points = table.points(column)
		}
		title := origins.TitleOf(from)
		i := slices.IndexFunc(rows, func(r seriesRow) bool {
			sameUnit := r.Unit == unit || len(line.points) == 0 || !r.hasPoints()
			return title != "" && r.order == from.Order && sameUnit && len(r.Lines) < maxChartLines
		})
		if i < 0 {
			rows = append(rows, seriesRow{
				ID: "m" + strconv.Itoa(len(rows)), Name: from.Name, Unit: unit, Lines: []chartLine{line},
				order: from.Order,
			})
			continue
		}
		if !rows[i].hasPoints() {
			rows[i].Unit = unit
		}
		rows[i].Name = title
		rows[i].Lines = append(rows[i].Lines, line)
	}
	return rows
}

func (r *seriesRow) hasPoints() bool {
	return slices.ContainsFunc(r.Lines, func(l chartLine) bool { return len(l.points) > 0 })
}

// draw fills in the paths, labels, caption and tables of a chart. If sleepStart is not zero, it
// shades the time from then on.
func (r *seriesRow) draw(s web.TimeRange, sleepStart time.Time, c words.Clock) {
	var all []chart.Point
	for _, l := range r.Lines {
		all = append(all, l.points...)
	}
	w := chart.Window{From: s.From, To: s.To, Scale: fleetview.ScaleFor(r.Unit, all)}
	tableRows := fleetview.MaxSeriesRows
	if r.AsBars {
		w.Scale = chart.ScaleFromZero(all)
		tableRows = maxDailyRows
	}
	if !sleepStart.IsZero() {
		r.SleepShade = w.Rest(sleepStart)
	}
	if len(all) > 0 {
		for _, v := range w.Scale.Labels() {
			r.Labels = append(r.Labels, words.Even(v, w.Scale.Step))
		}
	}
	r.Compare = compareAddress(r.Lines[0].series, s)
	if len(r.Lines) > 1 { // according to the device type, the lines are instances of one resource
		r.Compare += "&instances=all"
	}
	var data, captions []string
	for i := range r.Lines {
		l := &r.Lines[i]
		if ids := strings.Split(l.Path, "/"); len(r.Lines) > 1 && l.Name == r.Name && len(ids) == 4 {
			l.Name += " " + ids[2] // the series name of the first instance has no instance number
		}
		parts := chart.Lines(l.points)
		if len(parts) > 1 && len(l.points) < minPointsForGaps {
			parts = [][]chart.Point{l.points}
		}
		if r.AsBars {
			l.Bars = w.Bars(l.points, sumInterval, i, len(r.Lines))
			l.BarOpacity = barOpacities[i]
		} else {
			l.Line, l.Band = w.Line(parts), w.Band(parts)
		}
		data = append(data, w.Data(parts))
		captions = append(captions, l.describe(r.Unit, w, tableRows, c))
	}
	r.Data = "[" + strings.Join(data, ",") + "]"
	r.Caption = strings.Join(captions, ". ")
}

// describe sets the last value, the range and the table of a line. It returns the line's caption.
func (l *chartLine) describe(unit string, w chart.Window, tableRows int, c words.Clock) string {
	if len(l.points) == 0 {
		l.Range = "No values in this time range"
		return l.Name + ": " + l.Range
	}
	last := l.points[len(l.points)-1]
	low, high := last.Low, last.High
	for _, p := range l.points {
		low, high = min(low, p.Low), max(high, p.High)
	}
	l.Last = words.Decimal(last.Value)
	l.Range = "steady"
	if low != high {
		l.Range = strings.TrimSpace(words.Decimal(low) + " to " + words.Decimal(high) + " " + unit)
	}
	for _, p := range slices.Backward(chart.Join(l.points, w, tableRows)) {
		at := c.Stamp(p.At)
		if w.To.Sub(w.From) <= time.Hour { // several rows may have the same minute
			at += p.At.Format(":05")
		}
		l.Table = append(l.Table, tableRow{at, words.Decimal(p.Value), words.Decimal(p.Low), words.Decimal(p.High)})
		l.Aggregated = l.Aggregated || p.Low != p.High
	}
	words.AlignDecimals(l.Table, func(r *tableRow) *string { return &r.Value })
	words.AlignDecimals(l.Table, func(r *tableRow) *string { return &r.Low })
	words.AlignDecimals(l.Table, func(r *tableRow) *string { return &r.High })
	return l.Name + ", " + l.Range + ", last value " + strings.TrimSpace(l.Last+" "+unit) + ", " + c.At(last.At)
}
