package chart

import (
	"math"
	"strings"
	"testing"
)

func TestMaps(t *testing.T) {
	if _, ok := MapOf(nil, 0); ok {
		t.Error("a map of nothing")
	}
	m, _ := MapOf([]Place{{53, 8}}, 0)
	if m.X != 500 || m.Y != 280 || m.Way != "M500 280" || m.Dots != "" || m.BarText != "50 m" {
		t.Errorf("%+v", m)
	}
	// 1000 m to the east at 60° north: a degree is half as long there.
	m, _ = MapOf([]Place{{60, 10}, {60, 10 + 2000.0/degree}}, 100)
	if m.BarText != "200 m" || math.Abs(m.Radius-m.Bar/2) > 1 || !strings.HasPrefix(m.Way, "M60 280L") {
		t.Errorf("%+v", m)
	}
	// Over the date line it is not far.
	m, _ = MapOf([]Place{{0, 179.999}, {0, -179.999}}, 0)
	if m.BarText != "50 m" {
		t.Errorf("%+v", m)
	}
	north, _ := MapOf([]Place{{10, 0}, {10.01, 0}}, 0)
	if north.Y >= MapHeight/2 {
		t.Errorf("north is not up: %+v", north)
	}
}

func TestMetres(t *testing.T) {
	for v, want := range map[float64]string{0.4: "0 m", 18: "18 m", 999: "999 m", 1000: "1 km", 25_040: "25 km"} {
		if got := Metres(v); got != want {
			t.Errorf("%v: %s, want %s", v, got, want)
		}
	}
}
