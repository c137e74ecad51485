package metering

import (
	"cmp"
	"strings"
)

// householdAmounts holds, for each unit in lower case, how much any household may use on a busy day.
var householdAmounts = map[string]float64{
	"l": 3000, "liter": 3000, "liters": 3000, "litre": 3000, "litres": 3000, "dm3": 3000, "dm³": 3000,
	"m3": 3, "m³": 3, "m^3": 3, "kl": 3, "gal": 800, "gallon": 800, "gallons": 800, "ft3": 100, "ft³": 100,
	"wh": 100_000, "kwh": 100,
}

// householdAmount returns the amount per day that is plausible however little the meter usually counts, or 0 if the
// unit is unknown. Without it, a dripping tap in an empty house would make each visit look like a burst pipe.
func (m *Meter) householdAmount() float64 { return householdAmounts[strings.ToLower(m.Unit)] }

// smallAmount returns the amount per day that is plausible for a meter that has no pattern.
func (m *Meter) smallAmount() float64 { return cmp.Or(m.householdAmount(), 1000) }
