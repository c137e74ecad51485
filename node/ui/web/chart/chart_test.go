package chart

import (
	"math"
	"strings"
	"testing"
	"time"
)

var start = time.Date(2026, 12, 18, 0, 0, 0, 0, time.UTC)

// at makes single values at minutes after the start.
func at(minutes ...int) (points []Point) {
	for i, m := range minutes {
		v := float64(i)
		points = append(points, Point{start.Add(time.Duration(m) * time.Minute), v, v, v})
	}
	return points
}

func TestGaps(t *testing.T) {
	for _, c := range []struct {
		name   string
		points []Point
		want   []int // points of each line
	}{
		{"nothing", nil, nil},
		{"one", at(3), []int{1}},
		{"two are a line, however far apart", at(0, 600), []int{2}},
		{"each hour", at(0, 60, 120, 180, 240), []int{5}},
		{"two hours are missing", at(0, 60, 120, 180, 240, 420, 480, 540, 600, 660, 720, 780), []int{5, 7}},
		{"not to the minute", at(0, 55, 125, 180, 250), []int{5}},
		{"four values every four hours", at(0, 1, 2, 3, 240, 241, 242, 243, 480, 481, 482, 483), []int{12}},
	} {
		var got []int
		for _, line := range Lines(c.points) {
			got = append(got, len(line))
		}
		if len(got) != len(c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
			continue
		}
		for i := range got {
			if got[i] != c.want[i] {
				t.Errorf("%s: %v, want %v", c.name, got, c.want)
			}
		}
	}
}

func TestScales(t *testing.T) {
	for _, c := range []struct{ low, high, from, to float64 }{
		{6.7, 12.6, 6, 14}, {0, 49, 0, 50}, {-107, -99, -107, -99}, {1283.9, 1284.61, 1283.9, 1284.7}, {-3, 900, -100, 900},
		{71, 71, 70, 72}, {0, 0, -1, 1}, {21.4, 21.6, 21.4, 21.6}, {0.001, 0.002, 0.001, 0.002}, {0.25, 0.25, .15, .35},
	} {
		s := ScaleOf([]Point{{Low: c.low, High: c.low}, {Low: c.high, High: c.high}})
		if math.Abs(s.Low-c.from) > 1e-9 || math.Abs(s.High()-c.to) > 1e-9 {
			t.Errorf("%v to %v: %v to %v, want %v to %v", c.low, c.high, s.Low, s.High(), c.from, c.to)
		}
	}
	if s := ScaleOf(nil); s.Step <= 0 {
		t.Errorf("%+v", s)
	}
}

func TestDrawing(t *testing.T) {
	w := Window{start, start.Add(100 * time.Minute), Scale{0, 5}}
	single := [][]Point{{{start, 0, 0, 0}, {start.Add(50 * time.Minute), 5, 5, 5}}, {{start.Add(75 * time.Minute), 10, 10, 10}}}
	if got, want := w.Line(single), "M0 100L500 50M750 0h0"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got := w.Band(single); got != "" {
		t.Errorf("a band of single values: %s", got)
	}
	joined := [][]Point{{{start, 5, 2.5, 7.5}, {start.Add(10 * time.Minute), 5, 5, 5}}}
	if got, want := w.Band(joined), "M0 25L100 50L100 50L0 75Z"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, want := w.Data(single), `{"from":1797552000,"to":1797558000,"low":0,"high":10,"t":[1797552000,1797555000,1797555750,1797556500],"v":[0,5,null,10]}`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got := w.Data(joined); !strings.Contains(got, `"lo":[2.5,5],"hi":[7.5,5]`) {
		t.Errorf("%s", got)
	}
}

func TestJoining(t *testing.T) {
	w := Window{From: start, To: start.Add(time.Hour)}
	if got := Join(at(1, 2, 3), w, 3); len(got) != 3 || got[1].Value != 1 {
		t.Errorf("%v", got)
	}
	got := Join(at(0, 10, 20, 40, 50), w, 2)
	if len(got) != 2 || got[0].Value != 1 || got[0].Low != 0 || got[0].High != 2 || got[1].Value != 3.5 {
		t.Errorf("%+v", got)
	}
}

// Devices report any float, and a chart of them must end and stay inside its frame.
func TestExtremeValuesStayInTheFrame(t *testing.T) {
	values := []float64{0, 5e-324, 1e-310, 1e-299, 1, 1e12, 1e12 + 5000, 1e15, 1e15 + 1, 1 << 63, 1e300, 1e306, math.MaxFloat64}
	from := time.Unix(0, 0)
	for _, a := range values {
		for _, b := range values {
			for _, signs := range [][2]float64{{1, 1}, {-1, 1}, {-1, -1}} {
				a, b := a*signs[0], b*signs[1]
				points := []Point{{from, a, a, a}, {from.Add(time.Hour), b, b, b}}
				w := Window{From: from, To: from.Add(time.Hour), Scale: ScaleOf(points)}
				if top, bottom := w.Y(max(a, b)), w.Y(min(a, b)); !(top >= -1 && bottom <= Height+1) || w.Data(Lines(points)) == "{}" {
					t.Errorf("%g and %g lie at %g and %g of %+v", a, b, top, bottom, w.Scale)
				}
			}
		}
	}
}
