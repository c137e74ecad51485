package chart

import (
	"encoding/json"
	"math"
	"strconv"
	"time"
)

// Join reduces points to at most limit, for a readable table. Each result aggregates an equal part
// of the window. If there are few enough points, it returns them unchanged.
func Join(points []Point, w Window, limit int) []Point {
	if len(points) <= limit {
		return points
	}
	partLength := w.To.Sub(w.From)/time.Duration(limit) + 1
	var out []Point
	lastPart := time.Duration(-1)
	count := 0
	for _, p := range points {
		part := p.At.Sub(w.From) / partLength
		if part != lastPart {
			p.At = w.From.Add(part * partLength)
			out = append(out, p)
			lastPart = part
			count = 1
			continue
		}
		last := &out[len(out)-1]
		count++
		last.Value += (p.Value - last.Value) / float64(count) // the running mean
		last.Low = min(last.Low, p.Low)
		last.High = max(last.High, p.High)
	}
	return out
}

// data is a chart as JSON for the script. Times are Unix seconds, and a gap has the value null.
type data struct {
	From  float64    `json:"from"`
	To    float64    `json:"to"`
	Low   float64    `json:"low"`
	High  float64    `json:"high"`
	Times []float64  `json:"t"`
	Mean  []*float64 `json:"v"`
	Least []*float64 `json:"lo,omitempty"` // nil where all values are single ones
	Most  []*float64 `json:"hi,omitempty"`
}

// Data returns the chart as JSON, from which a script draws it again.
func (w Window) Data(lines [][]Point) string {
	d := data{From: seconds(w.From), To: seconds(w.To), Low: w.Scale.Low, High: w.Scale.High(), Times: []float64{}, Mean: []*float64{}}
	aggregated := false
	for i, line := range lines {
		if i > 0 { // a point without a value keeps the lines apart
			before := lines[i-1][len(lines[i-1])-1].At
			d.add(before.Add(line[0].At.Sub(before)/2), nil)
		}
		for _, p := range line {
			d.add(p.At, &p)
			aggregated = aggregated || p.Low != p.High
		}
	}
	if !aggregated {
		d.Least, d.Most = nil, nil
	}
	b, err := json.Marshal(d)
	if err != nil {
		return "{}" // only NaN or infinity could cause this
	}
	return string(b)
}

func (d *data) add(t time.Time, p *Point) {
	d.Times = append(d.Times, seconds(t))
	if p == nil {
		d.Mean = append(d.Mean, nil)
		d.Least = append(d.Least, nil)
		d.Most = append(d.Most, nil)
		return
	}
	value := d.round(p.Value)
	low := d.round(p.Low)
	high := d.round(p.High)
	d.Mean = append(d.Mean, &value)
	d.Least = append(d.Least, &low)
	d.Most = append(d.Most, &high)
}

// round rounds v to eight significant digits, to keep the JSON small, unless the axis is so narrow
// that this would show. NaN and infinities become 0.
func (d *data) round(v float64) float64 {
	if math.IsInf(v, 0) || math.IsNaN(v) {
		return 0
	}
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 7, 64), 64)
	if err != nil || math.Abs(rounded-v) > (d.High-d.Low)/1000 {
		return v
	}
	return rounded
}

func seconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }
