package fleetseries

import (
	"cmp"
	"strconv"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// SensorID identifies a sensor among those of one unit.
type SensorID struct {
	Device   ids.Object `json:"device"`
	Instance string     `json:"instance,omitempty"` // what its series has behind the name that was asked for
}

func (s SensorID) compare(o SensorID) int {
	return cmp.Or(cmp.Compare(s.Device, o.Device), cmp.Compare(len(s.Instance), len(o.Instance)), cmp.Compare(s.Instance, o.Instance))
}

// Cell sums up the sensors of one bucket. The zero Cell has none.
type Cell struct {
	Min     series.Number `json:"min,omitzero"`
	Max     series.Number `json:"max,omitzero"`
	Mean    float64       `json:"mean,omitempty"` // of the sensors' means
	Sensors int           `json:"sensors,omitempty"`
	Held    int           `json:"held,omitempty"` // sensors that count with an earlier value
	Values  int64         `json:"values,omitempty"`
}

// merge adds the sensors of another cell.
func (c *Cell) merge(o *Cell) {
	switch {
	case o.Sensors == 0:
		return
	case c.Sensors == 0:
		*c = *o
		return
	}
	c.widen(o.Min, o.Max)
	c.Sensors, c.Held, c.Values = c.Sensors+o.Sensors, c.Held+o.Held, c.Values+o.Values
	c.Mean = blend(c.Mean, o.Mean, float64(o.Sensors)/float64(c.Sensors))
}

// widen makes the cell's range include low and high.
func (c *Cell) widen(low, high series.Number) {
	if compareNumbers(low, c.Min) < 0 {
		c.Min = low
	}
	if compareNumbers(high, c.Max) > 0 {
		c.Max = high
	}
}

func (c *Cell) point(edges Edges, bucket int) Point {
	mean := min(max(roundMean(c.Mean), c.Min.Float64()), c.Max.Float64())
	return Point{Time: edges.time(bucket), Until: edges.time(bucket + 1), Min: c.Min, Mean: mean, Max: c.Max, Values: c.Values}
}

// compareNumbers is Number.Compare, which is exact but slow. Floats decide where they differ.
func compareNumbers(a, b series.Number) int {
	if a == b {
		return 0
	}
	if c := cmp.Compare(a.Float64(), b.Float64()); c != 0 {
		return c
	}
	return a.Compare(b)
}

// blend returns the mean of a and b in which b has the weight w, from 0 to 1. Unlike a sum it
// cannot overflow.
func blend(a, b, w float64) float64 {
	return min(max(a*(1-w)+b*w, min(a, b)), max(a, b))
}

// roundMean rounds to 14 digits, which removes the noise of floating-point arithmetic.
func roundMean(v float64) float64 {
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 13, 64), 64)
	if err != nil { // it was rounded up beyond the largest float
		return v
	}
	return rounded
}

// Mark is the lowest or the highest value of a band, with its first bucket.
type Mark struct {
	SensorID
	Value  series.Number `json:"value"`
	Bucket int           `json:"bucket"`
}

// replaceIfBeyond takes o if its value is lower (sign -1) or higher (sign 1). Among equal values
// the first bucket wins, and then the first sensor.
func (m *Mark) replaceIfBeyond(o Mark, sign int) {
	c := sign * compareNumbers(o.Value, m.Value)
	if m.Device == 0 || c > 0 || c == 0 && cmp.Or(cmp.Compare(o.Bucket, m.Bucket), o.compare(m.SensorID)) < 0 {
		*m = o
	}
}
