package chart

import (
	"math"
	"slices"
	"time"
)

// ScaleFromZero is ScaleOf for bars: the axis includes zero, so that the heights of bars can be compared.
func ScaleFromZero(points []Point) Scale {
	if !slices.ContainsFunc(points, func(p Point) bool { return p.Low != 0 || p.High != 0 }) {
		return ScaleOf(nil)
	}
	scale := ScaleOf(append(slices.Clip(points), Point{}))
	if !slices.ContainsFunc(points, func(p Point) bool { return p.High > 0 }) {
		scale.Low = max(-2*scale.Step, -math.MaxFloat64) // zero is the highest label
	}
	return scale
}

// barShare is the part of an interval that its bars fill. The rest separates it from its neighbours.
const barShare = 0.8

// Bars returns the SVG path of one bar for each point, from zero to its value. A point lies in the
// middle of its interval. If count series share the chart, their bars stand side by side, and
// index is the position of this series.
func (w Window) Bars(points []Point, interval time.Duration, index, count int) string {
	all := time.Duration(barShare * float64(interval))
	width := all / time.Duration(count)
	var b []byte
	for _, p := range points {
		left := p.At.Add(time.Duration(index)*width - all/2)
		b = w.appendPoint(b, 'M', left, 0)
		b = w.appendPoint(b, 'L', left, p.Value)
		b = w.appendPoint(b, 'L', left.Add(width), p.Value)
		b = append(w.appendPoint(b, 'L', left.Add(width), 0), 'Z')
	}
	return string(b)
}
