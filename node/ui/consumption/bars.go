package consumption

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/dustin/go-humanize"

	"dormouse/internal/domain/metering"
	"dormouse/node/service/consumption"
	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

// bars is the chart of the total consumption in each period. Its coordinates are percentages.
type bars struct {
	Bars          []bar
	Unit          string
	ValueLabels   []string // from top to bottom
	Ticks         []tick   // for the template time-axis
	EndsNow       bool     // for the same template; always false
	Density       string   // the CSS class that says how wide the chart must be to show the values of all bars
	HasIncomplete bool
}

type bar struct {
	X, Y, Width, Height string
	Middle              string
	Incomplete          bool
	Value, Title        string // the rounded value above the bar, and the period with the exact value
}

// tick is the label of a period. A narrow chart omits the minor ones.
type tick struct {
	X, Label string
	Minor    bool
}

// maxTicks is the highest number of period labels. Half of them fit side by side on a phone.
const maxTicks = 8

// densityOf returns the Density of a chart with that many periods. A chart without one shows a value only under the pointer.
func densityOf(periods int) string {
	switch {
	case periods <= 7:
		return "few"
	case periods <= 16:
		return "some"
	case periods <= 31:
		return "many"
	}
	return ""
}

// newBars returns the chart of the totals, or nil if no period has a value. A period without a value has no bar.
//
// A bar is marked as incomplete if a device's value is incomplete, or if more devices lack a value than in the best
// period. Devices that never report the series, such as gateways, therefore do not mark every bar.
func newBars(s settings, totals []consumption.Total) *bars {
	var points []chart.Point
	for _, t := range totals {
		if t.Value != nil {
			points = append(points, chart.Point{Low: t.Value.Float64(), High: t.Value.Float64()})
		}
	}
	if len(points) == 0 {
		return nil
	}
	scale := chart.ScaleFromZero(points)
	b := &bars{Density: densityOf(len(totals))}
	if s.Unit != consumption.NoUnit {
		b.Unit = words.Unit(s.Unit)
	}
	for _, value := range scale.Labels() {
		b.ValueLabels = append(b.ValueLabels, axisLabel(value, scale))
	}
	y := func(value float64) float64 { return 100 * (scale.High() - value) / (scale.High() - scale.Low) }
	format := func(coordinate float64) string { return strconv.FormatFloat(coordinate, 'f', 2, 64) }
	fewestMissing := slices.MinFunc(totals, func(a, b consumption.Total) int { return cmp.Compare(a.Missing, b.Missing) }).Missing
	slot := 100 / float64(len(totals))
	width := min(0.8*slot, 12)
	tickStep := (len(totals) + maxTicks - 1) / maxTicks
	for i, t := range totals {
		start := periodStart(s, t.Period)
		middle := (float64(i) + 0.5) * slot
		if i%tickStep == tickStep/2 { // this leaves room for half a label at the left edge
			isMinor := len(totals) > maxTicks/2 && len(b.Ticks)%2 == 1
			b.Ticks = append(b.Ticks, tick{format(middle), tickLabel(s.Period, start), isMinor})
		}
		if t.Value == nil {
			continue
		}
		const leastHeight = 0.8 // distinguishes a consumption of 0 from a missing value
		top := y(max(t.Value.Float64(), 0))
		bottom := y(min(t.Value.Float64(), 0))
		top = min(top, bottom-leastHeight)
		one := bar{
			Middle: format(middle), X: format(middle - width/2), Y: format(top), Width: format(width), Height: format(bottom - top),
			Incomplete: t.Incomplete > 0 || t.Missing > fewestMissing,
			Value:      barLabel(t.Value.Float64()), Title: periodLabel(s.Period, start) + ": " + quantity(s, t.Value),
		}
		b.Bars = append(b.Bars, one)
		b.HasIncomplete = b.HasIncomplete || one.Incomplete
	}
	return b
}

// barLabel rounds a value to at most four digits, so that it fits above its bar.
func barLabel(value float64) string {
	suffix := ""
	if math.Abs(value) >= 9999.5 {
		value, suffix = humanize.ComputeSI(value)
	}
	if math.Abs(value) >= 100 {
		return words.Decimal(math.Round(value)) + suffix
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 3, 64), 64) // it parses what it has formatted
	return words.Decimal(rounded) + suffix
}

// tickLabel is periodLabel without the year of a day, which the page's heading and table have.
func tickLabel(period metering.CalendarUnit, t time.Time) string {
	if period == metering.ByMonth {
		return periodLabel(period, t)
	}
	return t.Format("2 Jan")
}

// axisLabel formats a value of the axis. Large values are abbreviated, so that they fit beside the chart.
func axisLabel(value float64, scale chart.Scale) string {
	largest := max(scale.High(), -scale.Low)
	for _, unit := range []struct {
		factor float64
		suffix string
	}{{1e12, "T"}, {1e9, "G"}, {1e6, "M"}, {1e3, "k"}} {
		if largest >= 10*unit.factor && value != 0 {
			return words.Even(value/unit.factor, scale.Step/unit.factor) + unit.suffix
		}
	}
	return words.Even(value, scale.Step)
}

// periodStart returns the start of the period that the API calls name, such as 2026-10.
func periodStart(s settings, name string) time.Time {
	if s.Period == metering.ByMonth {
		name += "-01"
	}
	date, _ := time.Parse(time.DateOnly, name) // the API's names are valid
	return metering.StartOfDay(date.Year(), date.Month(), date.Day(), s.From.Location())
}

// periodLabel names the period that contains t for people.
func periodLabel(period metering.CalendarUnit, t time.Time) string {
	if period == metering.ByMonth {
		return t.Format("Jan 2006")
	}
	return t.Format("2 Jan 2006")
}
