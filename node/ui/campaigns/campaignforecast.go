package campaigns

import (
	"fmt"

	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

// forecastChart shows how many devices will have the change, over time.
type forecastChart struct {
	Text  string
	Line  string // an SVG path; "" if there is nothing to draw
	Y     []string
	Hours web.TimeAxis
	Rows  []forecastRow
}

type forecastRow struct{ Time, Devices string }

// describeForecast returns the sentence that describes a forecast, with the time in the user's time
// zone. The API's own sentence uses UTC.
func describeForecast(f *rollout.Forecast, clock words.Clock) string {
	if f.LimitedBy == "" || f.Most.IsZero() {
		return f.Text
	}
	return fmt.Sprintf("%d %% of the devices should be done by about %s. The speed is limited by %s.",
		rollout.MostPercent, clock.Stamp(f.Most), f.LimitedBy)
}

// newForecastChart draws a forecast as a percentage of the devices that can get the change. It returns
// nil if f is nil.
func newForecastChart(f *rollout.Forecast, devices int64, clock words.Clock) *forecastChart {
	if f == nil {
		return nil
	}
	ch := &forecastChart{
		Text: describeForecast(f, clock), Y: []string{words.FormatPercent(100), words.FormatPercent(50), "0"},
	}
	if len(f.Points) < 2 || devices == 0 {
		return ch
	}
	span := web.TimeRange{From: f.Points[0].Time, To: f.Points[len(f.Points)-1].Time}
	if !span.To.After(span.From) {
		return ch
	}
	span.To = span.To.Add(span.To.Sub(span.From) / 10) // so the last step is not on the edge
	y := func(p rollout.ForecastPoint) float64 {
		return chart.Height * (1 - min(1, float64(p.Devices)/float64(devices)))
	}
	ch.Line = fmt.Sprintf("M0 %.1f", y(f.Points[0]))
	for _, p := range f.Points { // draw steps, because nothing happens during a wave's soak time
		ch.Line += fmt.Sprintf("H%.0fV%.1f", chart.Window{From: span.From, To: span.To}.X(p.Time), y(p))
		row := forecastRow{clock.Stamp(p.Time), words.Number(p.Devices)}
		if last := len(ch.Rows) - 1; last >= 0 && ch.Rows[last].Time == row.Time {
			ch.Rows[last] = row
		} else if last < 0 || ch.Rows[last].Devices != row.Devices {
			ch.Rows = append(ch.Rows, row)
		}
	}
	ch.Line = fmt.Sprint(ch.Line, "H", chart.Width)
	ch.Hours = web.NewTimeAxis(span, clock)
	return ch
}

// campaignPreview says what a plan would do.
type campaignPreview struct {
	Sentence  string
	Settings  []campaignview.SettingLine
	Parts     []countedReason // the devices that would not get the change, by reason
	Warnings  []string
	Watch     string
	Waves     []countedReason
	Forecast  *forecastChart
	Estimated bool
	Already   bool // the waves' counts include devices that already have the change
}

func newCampaignPreview(p *rollout.Preview, clock words.Clock) *campaignPreview {
	about := ""
	if p.Estimated {
		about = "About "
	}
	shown := &campaignPreview{
		Sentence: about + words.Number(p.Fit) + " of " + words.Count(p.Total, "device") + " would get the change",
		Settings: campaignview.SettingLines(p.Settings), Warnings: p.Warnings,
		Watch: describeWatch(&p.Plan), Forecast: newForecastChart(p.Forecast, p.Fit+p.Already, clock),
		Estimated: p.Estimated, Already: p.Already > 0,
	}
	if p.Already > 0 {
		shown.Parts = append(shown.Parts, countedReason{words.Number(p.Already), "The device already has the change."})
	}
	for _, unfit := range p.Unfit {
		shown.Parts = append(shown.Parts, countedReason{words.Number(unfit.Count), unfit.Reason})
	}
	for wave, n := range p.Waves {
		if wave > 0 && wave <= len(p.Plan.Waves) {
			shown.Waves = append(shown.Waves, countedReason{
				words.Number(n), fmt.Sprintf("Wave %d: %s", wave, campaignview.DescribeWave(p.Plan.Waves[wave-1])),
			})
		} else if n > 0 {
			shown.Waves = append(shown.Waves, countedReason{words.Number(n), "Canary"})
		}
	}
	return shown
}

// countedReason is a reason, with the number of devices to which it applies.
type countedReason struct{ Count, Text string }
