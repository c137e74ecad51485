package speed

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"dormouse/bench/load"
)

// Table is what Run measured.
type Table []Row

// Row is a goal with its measurements.
type Row struct {
	Goal
	Rounds []Round `json:"rounds"`
}

// Round is one measurement of each; a result is nil where there is none.
type Round struct {
	Echo    time.Duration `json:"echo"`
	Program *load.Result  `json:"program"`
	Against *load.Result  `json:"against"`
}

// figures are the medians of one program, times in µs.
type figures struct{ echo, cpu, multiple, p50 float64 }

// figures sets each result against the echo of its own round.
func (r *Row) figures(of func(Round) *load.Result) (f figures, measured bool) {
	var echo, cpu, multiple, p50 []float64
	for _, round := range r.Rounds {
		if result := of(round); result != nil {
			echo, cpu = append(echo, micros(round.Echo)), append(cpu, micros(result.ServerCPU))
			multiple = append(multiple, float64(result.ServerCPU)/float64(round.Echo))
			p50 = append(p50, micros(result.Latency.Median))
		}
	}
	if len(cpu) == 0 {
		return f, false
	}
	return figures{median(echo), median(cpu), median(multiple), median(p50)}, true
}

func (f figures) String() string {
	return fmt.Sprintf("%.1f\t%.2f\t%.1f", f.cpu, f.multiple, f.p50/1000)
}

func (g *Goal) verdict(f figures) string {
	goal, met := fmt.Sprintf("%g ×", g.Multiple), f.multiple <= g.Multiple
	if g.Multiple == 0 {
		goal, met = fmt.Sprintf("%g µs", micros(g.CPU)), f.cpu <= micros(g.CPU)
	}
	if met {
		return goal + ": met"
	}
	return goal + ": MISSED"
}

// WriteText writes the medians.
func (t Table) WriteText(w io.Writer) error {
	if len(t) == 0 {
		return nil
	}
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "exchange\techo µs\tµs\t× echo\tp50 ms\tgoal\tagainst: µs\t× echo\tp50 ms")
	for _, row := range t {
		program, against := "-\t-\t-\t-\tnot measured", "-\t-\t-"
		if f, ok := row.figures(func(r Round) *load.Result { return r.Program }); ok {
			program = fmt.Sprintf("%.1f\t%s\t%s", f.echo, f, row.verdict(f))
		}
		if f, ok := row.figures(func(r Round) *load.Result { return r.Against }); ok {
			against = f.String()
		}
		fmt.Fprintf(out, "%s\t%s\t%s\n", row.Name, program, against)
	}
	return out.Flush()
}

// WriteJSON writes all rounds; times are in nanoseconds.
func (t Table) WriteJSON(w io.Writer) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(t)
}

func median(list []float64) float64 {
	slices.Sort(list)
	return (list[(len(list)-1)/2] + list[len(list)/2]) / 2
}

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
