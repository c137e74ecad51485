package lwm2m

import "testing"

func TestConvertUnit(t *testing.T) {
	for _, c := range []struct {
		x        float64
		from, to string
		want     float64
		ok       bool
	}{
		{104, "degF", "Cel", 40, true}, {70, "degF", "Cel", 21.1111, true}, {-40, "C", "F", -40, true},
		{273.15, "K", "C", 0, true}, {0.007, "m3", "l", 7, true}, {1500, "Wh", "kWh", 1.5, true},
		{100, "psi", "bar", 6.894757, true}, {0, "dBW", "dBm", 30, true},
		{5, "Cel", "°C", 5, true}, {5, "ticks", "C", 5, true}, {5, "C", "", 5, true},
		{5, "gal", "l", 0, false}, {5, "kWh", "l", 0, false},
	} {
		got, ok := ParseUnit(c.from).Convert(c.x, ParseUnit(c.to))
		if got != c.want || ok != c.ok {
			t.Errorf("%v %s in %s: %v, %v, want %v, %v", c.x, c.from, c.to, got, ok, c.want, c.ok)
		}
	}
	for unit, s := range scales {
		if unit == 0 || s.factor.Sign() <= 0 {
			t.Errorf("%q has an unknown unit or an invalid factor", quantities[s.quantity])
		}
	}
}
