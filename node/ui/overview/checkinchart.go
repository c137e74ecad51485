package overview

import (
	"fmt"
	"time"

	"dormouse/internal/domain/triage"
	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

// checkInChart is a bar chart of the devices that checked in each hour. Its SVG box is 480 by 100.
type checkInChart struct {
	Came, Expected, ToCome string // SVG paths
	Y, X                   []string
	Caption                string
	Rows                   []checkInRow
}

type checkInRow struct{ Hour, Came, Expected string }

// newCheckInChart draws a bar for each hour. The first half of hours is in the past, and the second half is
// in the future. The caption names the hour with the most missed check-ins.
func newCheckInChart(hours []triage.Hour, c words.Clock) (ch checkInChart) {
	var highest int64
	for _, h := range hours {
		highest = max(highest, h.Expected)
	}
	if highest == 0 {
		return ch
	}
	scale := chart.ScaleOf([]chart.Point{{High: float64(max(highest, 2))}})
	step := int64(scale.Step + 0.5) // the axis counts whole devices
	height := func(n int64) float64 { return 50 * float64(n) / float64(step) }
	ch.Y = []string{words.Number(2 * step), words.Number(step), "0"}
	var worst triage.Hour
	for i, h := range hours {
		row := checkInRow{Hour: c.TimeOfDay(h.From), Expected: words.Number(h.Expected)}
		x := 20*i + 2
		past := i < len(hours)/2
		if past {
			row.Came = words.Number(h.Came)
		}
		switch {
		case past && h.Expected > 0:
			ch.Came += fmt.Sprintf("M%d 100v-%.1fh16V100z", x, height(h.Came))
			ch.Expected += fmt.Sprintf("M%d %.1fh18", x-1, 100-height(h.Expected))
			if h.Expected-h.Came > worst.Expected-worst.Came {
				worst = h
			}
		case h.Expected > 0:
			ch.ToCome += fmt.Sprintf("M%d 100v-%.1fh16V100z", x, height(h.Expected))
		}
		ch.Rows = append(ch.Rows, row)
	}
	for i := range 5 {
		ch.X = append(ch.X, c.TimeOfDay(hours[0].From.Add(time.Duration(6*i)*time.Hour)))
	}
	ch.X[2] = "Now"
	ch.Caption = "The number of devices that checked in each hour since " + ch.X[0] +
		", and the number expected in the next 12 hours."
	if missed := worst.Expected - worst.Came; missed > 0 {
		ch.Caption += fmt.Sprintf(
			" In the hour starting at %s, the number of devices that checked in was %s lower than expected.",
			c.TimeOfDay(worst.From), words.Number(missed))
	}
	return ch
}
