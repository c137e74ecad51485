package consumption

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/node/service/consumption"
	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

// bars is the chart of the total consumption in each period. Its coordinates run from 0 to 1000 and from 0 to 100.
type bars struct {
	Bars          []bar
	ValueLabels   []string // from top to bottom
	PeriodLabels  []string
	LabelsEach    bool // there is a period label for each bar, rather than for the first and the last one
	HasIncomplete bool
}

type bar struct {
	X, Y, Width, Height string
	Incomplete          bool
	Title               string
}

// maxLabelledBars is the highest number of bars whose labels fit side by side on a phone.
const maxLabelledBars = 4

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
	b := &bars{LabelsEach: len(totals) <= maxLabelledBars}
	for _, value := range scale.Labels() {
		b.ValueLabels = append(b.ValueLabels, axisLabel(value, scale))
	}
	y := func(value float64) float64 { return 100 * (scale.High() - value) / (scale.High() - scale.Low) }
	format := func(coordinate float64) string { return strconv.FormatFloat(coordinate, 'f', 2, 64) }
	fewestMissing := slices.MinFunc(totals, func(a, b consumption.Total) int { return cmp.Compare(a.Missing, b.Missing) }).Missing
	slot := 1000 / float64(len(totals))
	width := min(0.8*slot, 120)
	for i, t := range totals {
		label := periodLabel(s.Period, periodStart(s, t.Period))
		if b.LabelsEach || i == 0 || i == len(totals)-1 {
			b.PeriodLabels = append(b.PeriodLabels, label)
		}
		if t.Value == nil {
			continue
		}
		const leastHeight = 0.8 // distinguishes a consumption of 0 from a missing value
		top := y(max(t.Value.Float64(), 0))
		bottom := y(min(t.Value.Float64(), 0))
		top = min(top, bottom-leastHeight)
		one := bar{
			X: format((float64(i)+0.5)*slot - width/2), Y: format(top), Width: format(width), Height: format(bottom - top),
			Incomplete: t.Incomplete > 0 || t.Missing > fewestMissing, Title: label + ": " + quantity(s, t.Value),
		}
		b.Bars = append(b.Bars, one)
		b.HasIncomplete = b.HasIncomplete || one.Incomplete
	}
	return b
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
