package consumption

import (
	"slices"
	"strings"

	"dormouse/codec/series"
)

// SameUnit reports whether a and b are spellings of one unit. The litre has both the symbols l and L, but the case of
// other symbols matters, as in mWh and MWh.
func SameUnit(a, b string) bool {
	isLitre := func(unit string) bool { return unit == "l" || unit == "L" }
	return series.UnitSymbol(a) == series.UnitSymbol(b) || isLitre(a) && isLitre(b)
}

// momentaryUnits lists, in lower case, the units of states that IsMomentary does not recognize by their form.
var momentaryUnits = strings.Fields("c f k cel celsius far fahrenheit kelvin ℃ ℉ percent rh v mv kv volt volts a ma w mw kw " +
	"watt watts va kva var kvar ohm ω hz khz mhz rpm pa hpa kpa mpa bar mbar psi lx lux lm ppm ppb ph ntu lat lon rad mph gpm lpm")

// IsMomentary reports whether a unit describes a state or a rate, such as a temperature or a flow. Neither the sum of
// such readings nor their difference is a consumption.
func IsMomentary(unit string) bool {
	symbol := strings.ToLower(series.UnitSymbol(unit))
	return strings.ContainsAny(symbol, "/%°º") || strings.HasPrefix(symbol, "db") || strings.HasPrefix(symbol, "deg") ||
		slices.Contains(momentaryUnits, symbol)
}
