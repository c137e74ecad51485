package fleetseries

import (
	"cmp"
	"strconv"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// SensorID identifies a sensor, meaning one measurement series of one device. The ID is unique only among
// sensors that have the same unit.
type SensorID struct {
	Device   ids.Object `json:"device"`
	Instance string     `json:"instance,omitempty"` // the suffix of its series name after the requested name, such as "_1"
}

func (s SensorID) compare(o SensorID) int {
	return cmp.Or(cmp.Compare(s.Device, o.Device), cmp.Compare(len(s.Instance), len(o.Instance)), cmp.Compare(s.Instance, o.Instance))
}

// Cell aggregates the values of all sensors in one time bucket. The zero Cell has no sensors.
type Cell struct {
	Min     series.Number `json:"min,omitzero"`
	Max     series.Number `json:"max,omitzero"`
	Mean    float64       `json:"mean,omitempty"` // the mean of the sensors' means
	Sensors int           `json:"sensors,omitempty"`
	Held    int           `json:"held,omitempty"` // the sensors that contribute a value carried forward from an earlier bucket
	Values  int64         `json:"values,omitempty"`
}

// merge adds the sensors of cell o to c, and updates the minimum, the maximum and the mean.
func (c *Cell) merge(o *Cell) {
	switch {
	case o.Sensors == 0:
		return
	case c.Sensors == 0:
		*c = *o
		return
	}
	c.widen(o.Min, o.Max)
	c.Sensors += o.Sensors
	c.Held += o.Held
	c.Values += o.Values
	c.Mean = weightedMean(c.Mean, o.Mean, float64(o.Sensors)/float64(c.Sensors))
}

// widen extends the cell's minimum and maximum to include low and high.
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

// compareNumbers returns the same result as Number.Compare, but faster. It compares the numbers as
// floats, and uses the slow exact comparison only if the floats are equal.
func compareNumbers(a, b series.Number) int {
	if a == b {
		return 0
	}
	if c := cmp.Compare(a.Float64(), b.Float64()); c != 0 {
		return c
	}
	return a.Compare(b)
}

// weightedMean returns the weighted mean of a and b, where b has the weight w (0 to 1) and a has the weight
// 1-w. Unlike a running sum, it cannot overflow.
func weightedMean(a, b, w float64) float64 {
	return min(max(a*(1-w)+b*w, min(a, b)), max(a, b))
}

// roundMean rounds v to 14 significant digits, which removes the noise of floating-point arithmetic.
func roundMean(v float64) float64 {
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 13, 64), 64)
	if err != nil { // v was rounded up beyond the largest float
		return v
	}
	return rounded
}

// Mark records the lowest or the highest value of all sensors in a chart, with the sensor that reported it
// and the first time bucket in which it occurred.
type Mark struct {
	SensorID
	Value  series.Number `json:"value"`
	Bucket int           `json:"bucket"`
}

// replaceIfBeyond keeps the more extreme of two values in m. With sign -1 it keeps the lower value, and with
// sign 1 the higher value. An empty m is always replaced by o. Ties go to the earlier time bucket, and then
// to the sensor that sorts first.
func (m *Mark) replaceIfBeyond(o Mark, sign int) {
	c := sign * compareNumbers(o.Value, m.Value)
	if m.Device == 0 || c > 0 || c == 0 && cmp.Or(cmp.Compare(o.Bucket, m.Bucket), o.compare(m.SensorID)) < 0 {
		*m = o
	}
}
