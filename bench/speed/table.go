package speed

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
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

// figures are the medians of one program. Times are in µs, rounded as the table shows them,
// so that a reader who divides them gets the table's quotients.
type figures struct {
	echo, cpu, p50 float64
	noise          float64 // half the range of the rounds' CPU times, as a share of their median
	rounds         int     // 0: not measured
}

// fewestRounds say something about noise.
const fewestRounds = 3

func (r *Row) figures(of func(Round) *load.Result) figures {
	var echo, cpu, p50 []float64
	for _, round := range r.Rounds {
		echo = append(echo, micros(round.Echo))
		if result := of(round); result != nil {
			cpu = append(cpu, micros(result.ServerCPU))
			p50 = append(p50, micros(result.Latency.Median))
		}
	}
	if len(cpu) == 0 {
		return figures{}
	}
	noise := (slices.Max(cpu) - slices.Min(cpu)) / 2 / median(cpu)
	return figures{rounded(median(echo), 1), rounded(median(cpu), 1), median(p50), noise, len(cpu)}
}

func (f figures) multiple() float64 { return rounded(f.cpu/f.echo, 2) }

func (f figures) String() string {
	if f.rounds == 0 {
		return "-\t-\t-"
	}
	return fmt.Sprintf("%.1f\t%.2f\t%.1f", f.cpu, f.multiple(), f.p50/1000)
}

func quotient(program, against figures) float64 { return rounded(program.cpu/against.cpu, 2) }

func outcome(goal string, met bool) string {
	if met {
		return goal + ": met"
	}
	return goal + ": MISSED"
}

// verdicts judges each goal of a row for which there are figures.
func (g *Goal) verdicts(program, against figures) (list []string) {
	judge := func(goal string, met bool) { list = append(list, outcome(goal, met)) }
	switch {
	case against.rounds == 0:
	case g.Quotient > 0:
		judge(fmt.Sprintf("quotient %g", g.Quotient), quotient(program, against) <= g.Quotient)
	case min(program.rounds, against.rounds) < fewestRounds:
		list = append(list, "no worse: too few rounds")
	default:
		most := rounded(1+max(program.noise, against.noise), 2)
		judge(fmt.Sprintf("no worse (%.2f)", most), quotient(program, against) <= most)
	}
	if g.Multiple > 0 {
		judge(fmt.Sprintf("%g × echo", g.Multiple), program.multiple() <= g.Multiple)
	}
	if g.CPU > 0 {
		judge(fmt.Sprintf("%g µs", micros(g.CPU)), program.cpu <= micros(g.CPU))
	}
	return list
}

// WriteText writes the medians, and then the mean costs of the Sends.
func (t Table) WriteText(w io.Writer) error {
	if len(t) == 0 {
		return nil
	}
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "exchange\techo µs\tµs\t× echo\tp50 ms\tagainst: µs\t× echo\tp50 ms\tquotient\tgoals")
	for _, row := range t {
		program := row.figures(func(r Round) *load.Result { return r.Program })
		against := row.figures(func(r Round) *load.Result { return r.Against })
		echo := "-"
		share := "-"
		goals := "not measured"
		if program.rounds > 0 {
			echo = fmt.Sprintf("%.1f", program.echo)
			goals = cmp.Or(strings.Join(row.verdicts(program, against), "; "), "-")
			if against.rounds > 0 {
				share = fmt.Sprintf("%.2f", quotient(program, against))
			}
		}
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%s\t%s\n", row.Name, echo, program, against, share, goals)
	}
	flushErr := out.Flush()
	writeErr := t.writeSendCosts(w)
	return cmp.Or(flushErr, writeErr)
}

// WriteJSON writes all rounds; times are in nanoseconds.
func (t Table) WriteJSON(w io.Writer) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(t)
}

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }

func rounded(x float64, digits int) float64 {
	return math.Round(x*math.Pow10(digits)) / math.Pow10(digits)
}
