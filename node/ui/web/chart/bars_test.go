package chart

import (
	"testing"
	"time"
)

func TestBarsBeginAtZero(t *testing.T) {
	const day = 24 * time.Hour
	from := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		first, second float64
		index, count  int
		scale         Scale
		path          string
	}{
		{300, 400, 0, 1, Scale{0, 200}, "M50 100L50 25L450 25L450 100ZM550 100L550 0L950 0L950 100Z"},
		{400, 400, 1, 2, Scale{0, 200}, "M250 100L250 0L450 0L450 100ZM750 100L750 0L950 0L950 100Z"},
		{-20, 20, 0, 1, Scale{-20, 20}, "M50 50L50 100L450 100L450 50ZM550 50L550 0L950 0L950 50Z"},
		{-90, -87, 0, 1, Scale{-100, 50}, "M50 0L50 90L450 90L450 0ZM550 0L550 87L950 87L950 0Z"},
		{0, 0, 0, 1, Scale{0, .5}, "M50 100L50 100L450 100L450 100ZM550 100L550 100L950 100L950 100Z"},
	} {
		points := []Point{{from.Add(day / 2), c.first, c.first, c.first}, {from.Add(day * 3 / 2), c.second, c.second, c.second}}
		w := Window{From: from, To: from.Add(2 * day), Scale: ScaleFromZero(points)}
		if got := w.Bars(points, day, c.index, c.count); w.Scale != c.scale || got != c.path {
			t.Errorf("%v and %v: the axis is %v and the path %s, want %v and %s", c.first, c.second, w.Scale, got, c.scale, c.path)
		}
	}
}
