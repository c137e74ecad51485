// Package chart draws values over time as SVG that needs no script. The line is broken at gaps in
// the data, a band spans the minimum and maximum of aggregated values, and the axis has three
// labels. A drawing is 1000 wide and 100 high, and the page stretches it. All functions are pure.
package chart

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"
)

// Width and Height are the size of a drawing.
const (
	Width  = 1000
	Height = 100
)

// Point is one value, or the mean, minimum and maximum of several.
type Point struct {
	At               time.Time
	Value, Low, High float64
}

// gapFactor is how many times longer than usual a pause must be to count as a gap. The usual pause is
// the 90th percentile, so a device that sends several values at once and then sleeps for hours
// still gets a line.
const gapFactor = 1.8

// Lines splits points, which are in order of time, at their gaps.
func Lines(points []Point) (lines [][]Point) {
	if len(points) == 0 {
		return nil
	}
	pauses := make([]time.Duration, 0, len(points))
	for i := range points[1:] {
		pauses = append(pauses, points[i+1].At.Sub(points[i].At))
	}
	limit := time.Duration(math.MaxInt64)
	if len(pauses) > 1 {
		sorted := slices.Sorted(slices.Values(pauses))
		usual := sorted[(len(sorted)-1)*9/10]
		limit = time.Duration(gapFactor * float64(usual))
	}
	start := 0
	for i, pause := range pauses {
		if pause > limit {
			lines = append(lines, points[start:i+1])
			start = i + 1
		}
	}
	return append(lines, points[start:])
}

// Scale is the value axis. It has three labels: Low, and one and two steps above it.
type Scale struct{ Low, Step float64 }

// High returns the upper end of the axis.
func (s Scale) High() float64 { return s.Low + s.Step + s.Step }

// Labels returns the values of the three labels, highest first.
func (s Scale) Labels() []float64 { return []float64{s.High(), s.Low + s.Step, s.Low} }

// leastStep is the smallest step of an axis. Floats below it lose their digits.
const leastStep = 1e-300

// ScaleOf returns the tightest axis with round labels that holds all points.
func ScaleOf(points []Point) Scale {
	if len(points) == 0 {
		return Scale{0, .5}
	}
	low := slices.MinFunc(points, func(a, b Point) int { return cmp.Compare(a.Low, b.Low) }).Low
	high := slices.MaxFunc(points, func(a, b Point) int { return cmp.Compare(a.High, b.High) }).High
	if max(-low, high) > 1e306 { // round steps would overflow
		return Scale{-math.MaxFloat64, math.MaxFloat64}
	}
	room := 1.0
	if v := math.Abs(high); v < 1 && v > 0 || v >= 1e15 {
		room = max(math.Pow(10, math.Floor(math.Log10(v))), leastStep)
	}
	if high-low <= max(min(math.Abs(high)*1e-6, room), leastStep) { // a steady value stands in the middle
		return Scale{high - room, room}
	}
	// Try ever larger round steps until two of them reach the highest value. The 1e-9 allows for
	// floating-point noise.
	for unit := math.Pow(10, math.Floor(math.Log10((high-low)/2))); ; unit *= 10 {
		for _, digit := range []float64{1, 2, 2.5, 3, 4, 5, 10, 15} {
			grid := unit // of the lowest label
			if digit >= 10 {
				grid *= 5
			}
			s := Scale{Low: round(math.Floor(low/grid+1e-9)*grid, unit), Step: digit * unit}
			if s.High() >= high-unit*1e-9 {
				return s
			}
		}
	}
}

// round rounds v to the decimals of unit, which removes floating-point noise.
func round(v, unit float64) float64 {
	digits := max(0, -int(math.Floor(math.Log10(unit))))
	v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'f', digits, 64), 64)
	return v
}

// Window is the range of time and values that a drawing shows.
type Window struct {
	From, To time.Time
	Scale    Scale
}

// X returns the horizontal position of a time.
func (w Window) X(t time.Time) float64 {
	return min(max(Width*float64(t.Sub(w.From))/float64(w.To.Sub(w.From)), 0), Width)
}

// Y returns the vertical position of a value; 0 is at the top.
func (w Window) Y(v float64) float64 {
	return Height * (1 - (v/2-w.Scale.Low/2)/w.Scale.Step)
}

// Line returns the SVG path through the values. A single point becomes a line of length 0, which
// round line caps show as a dot.
func (w Window) Line(lines [][]Point) string {
	var b []byte
	for _, line := range lines {
		for i, p := range line {
			b = w.appendPoint(b, pathCommand(i), p.At, p.Value)
		}
		if len(line) == 1 {
			b = append(b, "h0"...)
		}
	}
	return string(b)
}

// Band returns the SVG path of the area between minimum and maximum, or "" if they never differ.
func (w Window) Band(lines [][]Point) string {
	var b []byte
	for _, line := range lines {
		if !slices.ContainsFunc(line, func(p Point) bool { return p.Low != p.High }) {
			continue
		}
		for i, p := range line {
			b = w.appendPoint(b, pathCommand(i), p.At, p.High)
		}
		for _, p := range slices.Backward(line) {
			b = w.appendPoint(b, 'L', p.At, p.Low)
		}
		b = append(b, 'Z')
	}
	return string(b)
}

// Rest returns the SVG path of the area from a time to the end of the window.
func (w Window) Rest(from time.Time) string {
	return "M" + string(appendNumber(nil, w.X(from))) + " 0H1000V100H" + string(appendNumber(nil, w.X(from))) + "Z"
}

func (w Window) appendPoint(b []byte, command byte, t time.Time, v float64) []byte {
	return appendXY(b, command, w.X(t), w.Y(v))
}

// pathCommand returns the SVG command for point i of a line: move to the first, draw to the others.
func pathCommand(i int) byte {
	if i == 0 {
		return 'M'
	}
	return 'L'
}

// appendXY appends an SVG command with its coordinates, such as "L12 3.5".
func appendXY(b []byte, command byte, x, y float64) []byte {
	b = appendNumber(append(b, command), x)
	return appendNumber(append(b, ' '), y)
}

// appendNumber appends v with at most one decimal.
func appendNumber(b []byte, v float64) []byte {
	return strconv.AppendFloat(b, math.Round(v*10)/10, 'f', -1, 64)
}
