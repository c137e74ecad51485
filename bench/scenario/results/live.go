package results

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"dormouse/bench/scenario"
)

// sparkWidth is how many seconds the live view looks back.
const sparkWidth = 20

// Live shows a run while it goes on. In a terminal it redraws one table; else it
// writes a line for each sample.
type Live struct {
	To     io.Writer
	Height int // of the terminal in lines; 0: it is none

	recent []Sample
	drawn  int // lines
}

// Show shows the newest sample.
func (l *Live) Show(phase string, s Sample) {
	title := fmt.Sprintf("%4.0f s  %s  pending %d", s.At, phase, s.Pending)
	if s.Memory > 0 {
		title += fmt.Sprintf("  server %.0f %% CPU, %s", 100*s.CPU, scenario.Bytes.Format(float64(s.Memory)))
	}
	names := slices.Sorted(maps.Keys(s.Actions))
	if l.Height > 0 {
		l.recent = append(l.recent[max(0, len(l.recent)+1-sparkWidth):], s)
		l.draw(title, names[:min(len(names), max(l.Height-3, 0))], s)
		return
	}
	for _, name := range names {
		p := s.Actions[name]
		if p == (Point{}) {
			continue
		}
		title += fmt.Sprintf(" | %s %.0f/s p99 %s", name, p.Rate, latencyText(p.P99))
		if p.Failed > 0 {
			title += fmt.Sprintf(" failed %d", p.Failed)
		}
	}
	fmt.Fprintln(l.To, title)
}

func (l *Live) draw(title string, names []string, s Sample) {
	const noWrap, wrap = "\x1b[?7l", "\x1b[?7h" // a wrapped line would upset the count of lines
	t := table{Title: title, Head: []string{"action", "recent rate", "rate", "p50", "p99", "failed"}, Labels: 2}
	for _, name := range names {
		p := s.Actions[name]
		t.Rows = append(t.Rows, []cell{
			{Text: name}, {Text: l.sparkline(name)}, {Text: scenario.PerSecond.Format(p.Rate)},
			{Text: latencyText(p.P50)}, {Text: latencyText(p.P99)}, {Text: fmt.Sprint(p.Failed)},
		})
	}
	l.Clear()
	text := t.text()
	l.drawn = strings.Count(text, "\n")
	fmt.Fprint(l.To, noWrap+text+wrap)
}

// Clear takes the table off the screen.
func (l *Live) Clear() {
	if l.drawn > 0 {
		fmt.Fprintf(l.To, "\x1b[%dF\x1b[J", l.drawn)
		l.drawn = 0
	}
}

func (l *Live) sparkline(name string) string {
	bars := []rune("▁▂▃▄▅▆▇█")
	peak := 1.0
	for _, s := range l.recent {
		peak = max(peak, s.Actions[name].Rate)
	}
	line := strings.Repeat(" ", sparkWidth-len(l.recent))
	for _, s := range l.recent {
		line += string(bars[int(s.Actions[name].Rate/peak*float64(len(bars)-1)+0.5)])
	}
	return line
}

func latencyText(seconds float64) string {
	if seconds == 0 {
		return "-"
	}
	return scenario.Seconds.Format(seconds)
}
