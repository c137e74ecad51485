package metering

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// unitScale describes a unit of volume or energy. It is the zero value for all other units.
type unitScale struct {
	// household is how much any household may use on a busy day, however little its meter usually counts. Without it, a
	// dripping tap in an empty house would make each visit look like a burst pipe.
	household float64
	isVolume  bool
}

func volume(household float64) unitScale { return unitScale{household, true} }
func energy(household float64) unitScale { return unitScale{household, false} }

// meteredUnits holds the units of volume and energy. They are in lower case, unless that is the name of another unit.
var meteredUnits = map[string]unitScale{
	"l": volume(3000), "liter": volume(3000), "liters": volume(3000), "litre": volume(3000), "litres": volume(3000),
	"ml": volume(3e6), "dl": volume(30_000), "hl": volume(30), "kl": volume(3), "Ml": volume(0.003), "ML": volume(0.003),
	"dm3": volume(3000), "dm³": volume(3000), "m3": volume(3), "m³": volume(3), "m^3": volume(3),
	"gal": volume(800), "gallon": volume(800), "gallons": volume(800), "kgal": volume(0.8),
	"ft3": volume(100), "ft³": volume(100), "ccf": volume(10), "nm3": volume(30), "sm3": volume(30),
	"mWh": energy(1e8), "wh": energy(100_000), "kwh": energy(100), "mwh": energy(0.1), "gwh": energy(0.0001),
	"varh": energy(100_000), "kvarh": energy(100), "vah": energy(100_000), "kvah": energy(100),
	"j": energy(1e9), "kj": energy(1e6), "mj": energy(1000), "gj": energy(1), "btu": energy(1e6), "therm": energy(10),
}

func scaleOf(unit string) unitScale {
	return cmp.Or(meteredUnits[unit], meteredUnits[strings.ToLower(unit)])
}

// IsMetered reports whether a unit is one of volume or energy.
func IsMetered(unit string) bool { return scaleOf(unit).household > 0 }

// findScale sets m.scale. A meter that shows only whole units may count one of them on any day.
func (m *Meter) findScale() {
	m.scale = scaleOf(m.Unit)
	hasFraction := func(r Reading) bool { return r.approximate != math.Trunc(r.approximate) }
	if amount := m.scale.household; amount > 0 && amount < 1 && !slices.ContainsFunc(m.Readings, hasFraction) {
		m.scale.household = 1
	}
}

// allowedInGap returns how much any household may use between two readings that are more than a day apart, and otherwise 0.
// It allows for a busy day and a quarter of one on each further day, as when a garden is watered all summer.
func (m *Meter) allowedInGap(length int64) float64 {
	if length <= dayMillis {
		return 0
	}
	return m.scale.household * (1 + float64(length-dayMillis)/dayMillis/4)
}

// smallAmount returns the amount per day that is plausible for a meter that has no pattern.
func (m *Meter) smallAmount() float64 { return cmp.Or(m.scale.household, 1000) }
