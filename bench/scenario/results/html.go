package results

import (
	_ "embed"
	"html/template"
	"io"
	"math"
	"slices"

	"dormouse/bench/scenario"
)

// MaxRuns is how many runs fit side by side: each has a colour.
const MaxRuns = 4

//go:embed report.html
var pageSource string

// WriteHTML writes one run, or several side by side, as a page that has no script
// and needs no other file.
func WriteHTML(w io.Writer, reports ...*Report) error {
	page, err := template.New("report").Parse(pageSource)
	if err != nil {
		return err
	}
	all := runs(reports)
	return page.Execute(w, struct {
		First      *Report
		Runs       runs
		Warnings   []string
		Thresholds table
		Tables     []table
		Charts     [][]chart
	}{all[0], all, all.warnings(), all.thresholds(), all.tables(), all.charts()})
}

// measure is what a line shows of each sample.
type measure struct {
	name  string
	value func(Sample) float64
}

// charts are a row for each action, and one for the whole run.
func (all runs) charts() (rows [][]chart) {
	actions := func(r *Report) (actions []Action) {
		for _, p := range r.Phases {
			actions = append(actions, p.Actions...)
		}
		return actions
	}
	for _, name := range union(all, actions, func(a Action) string { return a.Name }) {
		rows = append(rows, slices.Concat(
			all.chart(name+": goodput", scenario.PerSecond, measure{"successes", func(s Sample) float64 { return s.Actions[name].Rate }}),
			all.chart(name+": latency", scenario.Seconds,
				measure{"p99", func(s Sample) float64 { return known(s.Actions[name].P99) }},
				measure{"p50", func(s Sample) float64 { return known(s.Actions[name].P50) }}),
		))
	}
	return append(rows, slices.Concat(
		all.chart("Backlog", scenario.Count, measure{"pending actions", func(s Sample) float64 { return float64(s.Pending) }}),
		all.chart("Failures", scenario.Count, measure{"per second", Sample.failures}),
		all.chart("Server CPU", scenario.Share, measure{"of one core", func(s Sample) float64 { return known(s.CPU) }}),
		all.chart("Server memory", scenario.Bytes, measure{"resident", func(s Sample) float64 { return known(float64(s.Memory)) }}),
		all.chart("Server disk", scenario.Bytes, measure{"data directory", func(s Sample) float64 { return known(float64(s.Disk)) }}),
	))
}

func (s Sample) failures() (n float64) {
	for _, p := range s.Actions {
		n += float64(p.Failed)
	}
	return n
}

// known turns a figure that was not measured into a gap.
func known(v float64) float64 {
	if v <= 0 {
		return math.NaN()
	}
	return v
}

// chart returns one chart, or none if it would be empty.
func (all runs) chart(title string, unit scenario.Unit, measures ...measure) []chart {
	c := chart{Title: title, unit: unit}
	for run, r := range all {
		for i, m := range measures {
			l := line{Name: all.prefix(r) + m.name, Run: run, Faint: i > 0}
			for _, s := range r.Timeline {
				l.points = append(l.points, point{s.At, m.value(s)})
			}
			c.Lines = append(c.Lines, l)
		}
	}
	if !c.layOut(all[0].Phases) {
		return nil
	}
	return []chart{c}
}
