package results

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"dormouse/bench/scenario"
)

// The plot area within a chart's viewBox of 560 by 220.
const (
	plotLeft, plotRight = 64.0, 540.0
	plotTop, plotBottom = 22.0, 196.0
	letterWidth         = 6.5
	maxColumns          = 480 // a line with more points keeps the lowest and highest of each column
)

// chart is lines over the time of a run, laid out for SVG.
type chart struct {
	Title                  string
	Lines                  []line
	XTicks, YTicks, Phases []tick

	unit           scenario.Unit // times get a logarithmic axis
	end, low, high float64
}

type line struct {
	Name   string
	Run    int
	Faint  bool
	Path   string
	points []point
}

// point has the value NaN where the line has a gap.
type point struct{ at, value float64 }

type tick struct {
	At    float64
	Label string
}

// layOut scales the lines. It reports whether there is anything to see.
func (c *chart) layOut(phases []Phase) bool {
	c.low = math.Inf(1)
	for _, l := range c.Lines {
		for _, p := range l.points {
			c.end = max(c.end, p.at)
			if p.value > 0 {
				c.low, c.high = min(c.low, p.value), max(c.high, p.value)
			}
		}
	}
	if c.high == 0 || c.end == 0 {
		return false
	}
	c.valueAxis()
	c.timeAxis(phases)
	for i := range c.Lines {
		c.Lines[i].Path = c.path(thin(c.Lines[i].points))
	}
	return true
}

func (c *chart) valueAxis() {
	var values []float64
	if c.unit == scenario.Seconds {
		for power := math.Floor(math.Log10(c.low)); power <= math.Floor(math.Log10(c.high))+1; power++ {
			values = append(values, math.Pow10(int(power)))
		}
	} else {
		step := roundStep(c.high / 5)
		if c.unit == scenario.Bytes {
			step = math.Exp2(math.Ceil(math.Log2(c.high / 5)))
		}
		for i := range int(math.Ceil(c.high/step)) + 1 {
			values = append(values, float64(i)*step)
		}
	}
	c.low, c.high = values[0], values[len(values)-1]
	for _, v := range values {
		c.YTicks = append(c.YTicks, tick{c.y(v), c.unit.Format(v)})
	}
}

func (c *chart) timeAxis(phases []Phase) {
	unit := 1.0
	name := "s"
	if c.end > 600 {
		unit = 60
		name = "min"
	}
	for at, step := 0.0, max(1, roundStep(c.end/unit/8)); at*unit <= c.end; at += step {
		c.XTicks = append(c.XTicks, tick{c.x(at * unit), fmt.Sprintf("%g %s", at, name)})
	}
	for _, p := range phases {
		mark := tick{At: c.x(min(p.Start, c.end))}
		if c.x(p.Start+p.Figures["duration"])-mark.At > letterWidth*float64(len(p.Name)) {
			mark.Label = p.Name
		}
		c.Phases = append(c.Phases, mark)
	}
}

// roundStep rounds up to 1, 2 or 5 times a power of ten.
func roundStep(least float64) float64 {
	power := math.Pow10(int(math.Floor(math.Log10(least))))
	for _, factor := range []float64{1, 2, 5} {
		if factor*power >= least {
			return factor * power
		}
	}
	return 10 * power
}

func (c *chart) x(at float64) float64 { return math.Round(plotLeft + at/c.end*(plotRight-plotLeft)) }

func (c *chart) y(v float64) float64 {
	share := v / c.high
	if c.unit == scenario.Seconds {
		share = math.Log(v/c.low) / math.Log(c.high/c.low)
	}
	return math.Round(plotBottom - share*(plotBottom-plotTop))
}

// path draws a point between two gaps as a short dash.
func (c *chart) path(points []point) string {
	const move, draw = "M%g %gm-1 0h2", "L%g %g"
	var b strings.Builder
	command := move
	for _, p := range points {
		if math.IsNaN(p.value) {
			command = move
			continue
		}
		fmt.Fprintf(&b, command, c.x(p.at), c.y(p.value))
		command = draw
	}
	return b.String()
}

// thin bounds the points of a line, and keeps its peaks and dips.
func thin(points []point) (kept []point) {
	if len(points) <= 2*maxColumns {
		return points
	}
	for column := range slices.Chunk(points, len(points)/maxColumns+1) {
		low, high := column[0], column[0]
		for _, p := range column {
			if p.value < low.value || math.IsNaN(low.value) {
				low = p
			}
			if p.value > high.value || math.IsNaN(high.value) {
				high = p
			}
		}
		if high.at < low.at {
			low, high = high, low
		}
		kept = append(kept, low, high)
	}
	return kept
}
