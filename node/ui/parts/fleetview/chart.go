package fleetview

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/internal/util/timing"
	"dormouse/node/service/telemetry/fleetseries"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

// Chart is a chart of many devices as SVG paths, with its legend and its tables.
type Chart struct {
	Title, Unit     string
	Banded          bool        // the first line is the mean of all sensors, and the others are outliers
	Lines           []fleetLine // at least one
	Limits          []LimitLine
	Labels          []string
	Hours           web.TimeAxis
	Data            string // the points of all lines as a JSON array, for measurements.js
	Caption         string
	Meaning         string // what the lines and the band stand for
	Lowest, Highest sensorValueView

	Verdict      string // the heading above the outliers
	NotCompared  string
	Outliers     []sensorValueView
	MoreOutliers string
	Table        []fleetTableRow
}

// fleetLine is a line of a Chart.
type fleetLine struct {
	Name, Address string
	Class         string // the CSS class that sets the line's colour and dash pattern
	Range         string
	Line, Band    string

	parts [][]chart.Point
}

// LimitLine is a horizontal line in a Chart that marks a threshold of an alarm rule.
type LimitLine struct {
	Severity   web.Look
	Side, Text string
	Y, Value   float64
}

// sensorValueView is a value of one sensor, with a link to its device's chart.
type sensorValueView struct {
	Name, Address string
	Value, At     string
	Median        string // the median of all sensors; set only for an outlier
	Class         string // the CSS class of the sensor's line, if the chart draws one
}

// fleetTableRow is a row of the table below a chart. It summarizes consecutive time buckets.
type fleetTableRow struct {
	At, Low, Mean, High, Sensors string
	Lines                        []string // the mean of each sensor's line
}

var (
	wordBoundary = regexp.MustCompile(`([\p{Ll}])(\p{Lu})|_`)
	genericValue = regexp.MustCompile(`(?i)^(.|value|sensorvalue)((?:_\d+)*)$`)
)

// SeriesTitle derives a title from the name of a series. For example, c8y_Water.volume becomes "Water
// volume", and c8y_Temperature.T becomes "Temperature".
func SeriesTitle(series string) string {
	if series == objectview.SignalSeries {
		return "Signal"
	}
	fragment, name, _ := strings.Cut(strings.TrimPrefix(series, "c8y_"), ".")
	if generic := genericValue.FindStringSubmatch(name); generic != nil {
		name = generic[2]
	} else if strings.HasPrefix(strings.ToLower(name), strings.ToLower(fragment)) {
		fragment = ""
	}
	title := strings.Fields(wordBoundary.ReplaceAllString(fragment+" "+name, "$1 $2"))
	if len(title) == 0 {
		return series
	}
	for i, word := range title {
		first, size := utf8.DecodeRuneInString(word)
		if i == 0 {
			title[i] = string(unicode.ToUpper(first)) + word[size:]
		} else if len(word) > size && word[size:] == strings.ToLower(word[size:]) { // abbreviations keep their capitals
			title[i] = strings.ToLower(word)
		}
	}
	return strings.Join(title, " ")
}

// ChartHeadline names the series of a chart, the number of devices and the number of outliers.
func ChartHeadline(c *fleetseries.Chart, search search.Search) string {
	text := SeriesTitle(c.Series) + " of "
	if 0 < c.Contributing && c.Contributing < c.Devices {
		text += words.Number(int64(c.Contributing)) + " out of "
	}
	text += words.Count(int64(c.Devices), "device")
	if group := SelectedGroup(search); group != "" {
		text += " in " + group
	}
	if c.OutlierCount > 0 {
		text += ", with " + words.Count(int64(c.OutlierCount), "outlier")
	}
	return text
}

// NewChart draws a chart. It returns nil if there is nothing to draw.
func NewChart(c *fleetseries.Chart, span web.TimeRange, clock words.Clock, limits ...LimitLine) *Chart {
	f := &Chart{Title: SeriesTitle(c.Series), Banded: c.Sensors > fleetseries.MaxLines, Limits: limits}
	// Only a band includes values that are carried forward from earlier reports. Individual lines need values
	// that were reported within the time range.
	if len(c.Rows) == 0 || !f.Banded && c.Values == 0 {
		return nil
	}
	if c.Unit != fleetseries.NoUnit {
		f.Unit = words.Unit(c.Unit)
	}
	if f.Banded {
		f.Lines = []fleetLine{{Name: "Mean of " + words.Count(int64(c.Sensors), "sensor"), parts: bandParts(c.Rows)}}
	}
	for i, line := range c.Lines {
		var points []chart.Point
		for _, p := range line.Points {
			points = append(points, chartPoint(p))
		}
		f.Lines = append(f.Lines, fleetLine{
			Name: sensorName(line.Sensor, c), Address: sensorAddress(line.Sensor, span), Class: "c" + strconv.Itoa(i),
			parts: chart.Lines(points),
		})
	}
	f.draw(span, clock)
	f.describe(c, span, clock)
	f.addOutliers(c, span, clock)
	f.addTable(c, clock)
	return f
}

// chartPoint converts a time bucket to a point in the middle of the bucket's interval.
func chartPoint(p fleetseries.Point) chart.Point {
	return chart.Point{
		At: p.Time.Add(p.Until.Sub(p.Time) / 2), Value: p.Mean, Low: p.Min.Float64(), High: p.Max.Float64(),
	}
}

// bandParts splits the rows of a band into contiguous parts, so that an empty bucket is drawn as a gap.
func bandParts(rows []fleetseries.Row) (parts [][]chart.Point) {
	for i, row := range rows {
		if i == 0 || !row.Time.Equal(rows[i-1].Until) {
			parts = append(parts, nil)
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], chartPoint(row.Point))
	}
	return parts
}

// sensorName returns the name of a sensor's device, with the instance if it is not the first.
func sensorName(s fleetseries.Sensor, c *fleetseries.Chart) string {
	instance, _, _ := strings.Cut(strings.TrimPrefix(s.Series, c.Series), "_of_")
	if instance == "" {
		return s.Name
	}
	return s.Name + ", instance " + strings.ReplaceAll(instance[1:], "_", "/")
}

// sensorAddress returns the URL of the charts of a sensor's device, for the same time range.
func sensorAddress(s fleetseries.Sensor, span web.TimeRange) string {
	query := url.Values{"range": {span.Range}}
	if !span.Open {
		query.Set("from", span.From.UTC().Format(time.RFC3339))
		query.Set("to", span.To.UTC().Format(time.RFC3339))
	}
	return web.Root + "devices/" + s.Source + "/measurements?" + query.Encode()
}

func (f *Chart) withUnit(v float64) string {
	return strings.TrimSpace(words.Decimal(v) + " " + f.Unit)
}

// draw fills in the SVG paths, the value ranges of the lines, and the axes. The minimum and maximum of each
// bucket are drawn only for the mean line of a banded chart, or if the chart has just one line.
func (f *Chart) draw(span web.TimeRange, clock words.Clock) {
	var all []chart.Point
	for i := range f.Lines {
		l := &f.Lines[i]
		l.Range = f.describeRange(slices.Concat(l.parts...), f.Banded && i == 0)
		for _, part := range l.parts {
			for k, p := range part {
				if i > 0 || !f.Banded && len(f.Lines) > 1 {
					part[k].Low, part[k].High = p.Value, p.Value
				}
			}
			all = append(all, part...)
		}
	}
	for _, l := range f.Limits {
		all = append(all, chart.Point{Low: l.Value, High: l.Value})
	}
	w := chart.Window{From: span.From, To: span.To, Scale: ScaleFor(f.Unit, all)}
	for i, l := range f.Limits {
		f.Limits[i].Y = w.Y(l.Value)
		f.Limits[i].Text = f.withUnit(l.Value)
	}
	var data []string
	for i := range f.Lines {
		l := &f.Lines[i]
		l.Line, l.Band = w.Line(l.parts), w.Band(l.parts)
		data = append(data, w.Data(l.parts))
	}
	f.Data = "[" + strings.Join(data, ",") + "]"
	for _, v := range w.Scale.Labels() {
		f.Labels = append(f.Labels, words.Even(v, w.Scale.Step))
	}
	f.Hours = web.NewTimeAxis(span, clock)
}

// describeRange formats the range from the lowest to the highest value of the points. If means is true, it
// uses the mean of each point instead of the point's minimum and maximum.
func (f *Chart) describeRange(points []chart.Point, means bool) string {
	var values []float64
	for _, p := range points {
		if means {
			values = append(values, p.Value)
		} else {
			values = append(values, p.Low, p.High)
		}
	}
	if len(values) == 0 {
		return "No values in this time range"
	}
	low, high := slices.Min(values), slices.Max(values)
	if low == high {
		return f.withUnit(low)
	}
	return words.Decimal(low) + " to " + f.withUnit(high)
}

// intervalWords maps the unit letter of an API interval, such as the "m" in "5m", to the name of the unit.
var intervalWords = map[byte]string{
	's': "second", 'm': "minute", 'h': "hour", 'd': "day", 'w': "week", 'M': "month", 'y': "year",
}

// describe fills in the extremes, and the sentences that explain the chart.
func (f *Chart) describe(c *fleetseries.Chart, span web.TimeRange, clock words.Clock) {
	extreme := func(e *fleetseries.Extreme) sensorValueView {
		return sensorValueView{
			Name: sensorName(e.Sensor, c), Address: sensorAddress(e.Sensor, span), Value: f.withUnit(e.Value.Float64()),
			At: clock.At(e.Time),
		}
	}
	f.Lowest, f.Highest = extreme(c.Lowest), extreme(c.Highest)
	f.Caption = f.Title + " of " + words.Count(int64(c.Sensors), "sensor") + ", from " + f.Lowest.Value + " to " +
		f.Highest.Value
	count := c.Interval[:len(c.Interval)-1]
	unit := c.Interval[len(c.Interval)-1]
	bucket := words.Count(int64(web.AtoiOrZero(count)), intervalWords[unit])
	f.Meaning = "Each point is the mean of one sensor over " + bucket + "."
	if f.Banded {
		f.Meaning = "The band shows the lowest and highest value in each interval of " + bucket +
			". Each sensor counts once in the mean, however often it reports. " +
			"Between reports, a sensor's last value is used for twice its last reporting interval, " +
			"and for at least 2 hours."
	}
}

// describeComparison says whether there are outliers, and which sensors could not be compared.
func describeComparison(c *fleetseries.Chart) (verdict, notCompared string) {
	if c.Compared == 0 {
		return "Too few values to look for outliers",
			"Fewer than five sensors reported in this time range. Choose a longer range."
	}
	verdict = "No outliers"
	if rest := int64(c.Sensors - c.Compared); rest > 0 {
		verdict += " among " + words.Number(int64(c.Compared)) + " of " + words.Count(int64(c.Sensors), "sensor")
		notCompared = words.Count(rest, "sensor") +
			human.OneOrMany(rest, " did not report in this time range, and was",
				" did not report in this time range, and were") + " not compared."
	}
	if c.OutlierCount > 0 {
		verdict = "Outliers"
	}
	return verdict, notCompared
}

func (f *Chart) addOutliers(c *fleetseries.Chart, span web.TimeRange, clock words.Clock) {
	f.Verdict, f.NotCompared = describeComparison(c)
	for i, o := range c.Outliers {
		row := sensorValueView{
			Name: sensorName(o.Sensor, c), Address: sensorAddress(o.Sensor, span), Value: f.withUnit(o.Mean),
			Median: f.withUnit(o.Median),
			At:     span.AxisLabel(o.Time, clock),
		}
		if i+1 < len(f.Lines) {
			row.Class = f.Lines[i+1].Class
		}
		f.Outliers = append(f.Outliers, row)
	}
	if more := c.OutlierCount - len(c.Outliers); more > 0 {
		f.MoreOutliers = words.Number(int64(more)) + human.OneOrMany(int64(more), " more is", " more are") +
			" not listed, because the table shows only the most extreme outliers."
	}
	words.AlignDecimals(f.Outliers, func(r *sensorValueView) *string { return &r.Value })
	words.AlignDecimals(f.Outliers, func(r *sensorValueView) *string { return &r.Median })
}

// addTable summarizes the buckets in at most MaxSeriesRows rows, with the newest row first.
func (f *Chart) addTable(c *fleetseries.Chart, clock words.Clock) {
	for rows := range slices.Chunk(c.Rows, (len(c.Rows)+MaxSeriesRows-1)/MaxSeriesRows) {
		from := rows[0].Time
		until := rows[len(rows)-1].Until
		sum := chartPoint(rows[0].Point)
		sensors := 0
		for i, r := range rows {
			sum.Value += r.Mean/float64(i+1) - sum.Value/float64(i+1)
			sum.Low = min(sum.Low, r.Min.Float64())
			sum.High = max(sum.High, r.Max.Float64())
			sensors = max(sensors, r.Sensors)
		}
		row := fleetTableRow{
			At: clock.Stamp(from), Low: words.Decimal(sum.Low), Mean: words.Decimal(sum.Value),
			High: words.Decimal(sum.High), Sensors: words.Number(int64(sensors)),
		}
		if strings.HasSuffix(c.Interval, "s") {
			row.At += from.Format(":05")
		}
		for _, line := range c.Lines {
			row.Lines = append(row.Lines, meanBetween(line.Points, from, until))
		}
		f.Table = append(f.Table, row)
	}
	slices.Reverse(f.Table)
	words.AlignDecimals(f.Table, func(r *fleetTableRow) *string { return &r.Low })
	words.AlignDecimals(f.Table, func(r *fleetTableRow) *string { return &r.Mean })
	words.AlignDecimals(f.Table, func(r *fleetTableRow) *string { return &r.High })
	for i := range c.Lines {
		words.AlignDecimals(f.Table, func(r *fleetTableRow) *string { return &r.Lines[i] })
	}
}

// meanBetween formats the mean of the buckets between two times, or returns "" if there are none.
func meanBetween(points []fleetseries.Point, from, until time.Time) string {
	var mean, n float64
	for _, p := range points {
		if !p.Time.Before(from) && p.Time.Before(until) {
			n++
			mean += p.Mean/n - mean/n
		}
	}
	if n == 0 {
		return ""
	}
	return words.Decimal(mean)
}

// LoadChart reads the chart that the parameters of the data page describe. If the parameters name no time range
// and at least the first quarter of span has no values, LoadChart narrows span to start at the first value.
func LoadChart(v *web.Visit, search search.Search, q url.Values, span *web.TimeRange) (fleetseries.Chart, error) {
	fit := q.Get("from") == "" && cmp.Or(q.Get("range"), web.FitRange) == web.FitRange
	// A bucket gives the time of its first value only approximately, so the range may have to be narrowed
	// again with smaller buckets. It is narrowed at most twice.
	for narrowed := 0; ; narrowed++ {
		var c fleetseries.Chart
		err := v.Get(fleetseries.ChartPath, ChartQuery(search, q, *span, v.Clock), &c)
		if err != nil || !fit || narrowed == 2 || len(c.Rows) == 0 {
			return c, err
		}
		narrow := web.FittedRange(timing.Min(c.Rows[0].Time, v.Clock.Now), v.Clock.Now)
		if narrow.From.Sub(span.From) < span.To.Sub(span.From)/4 {
			return c, nil
		}
		*span = narrow
	}
}

// JoinsInstances reports whether the user has chosen to draw the series of all object instances in one chart,
// for example T_1 and T_2 together with T.
func JoinsInstances(q url.Values) bool { return q.Get("instances") == "all" }

// ChartQuery converts the parameters of the data page into the API's query for the chart.
func ChartQuery(search search.Search, q url.Values, span web.TimeRange, c words.Clock) url.Values {
	return web.NonEmptyQuery(
		"q", search.String(), "series", q.Get("series"), "unit", q.Get("unit"), "withInstances",
		strconv.FormatBool(JoinsInstances(q)),
		"timeZone", web.ZoneOf(c).String(), "dateFrom", span.From.UTC().Format(time.RFC3339Nano), "dateTo",
		span.To.UTC().Format(time.RFC3339Nano),
	)
}

// MaxSeriesRows limits the rows of the table below a chart. Downloads contain every point.
const MaxSeriesRows = 24
