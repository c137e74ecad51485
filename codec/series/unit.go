package series

import "strings"

// unitSymbols maps unit names, mostly those of SenML (RFC 8428 section 12.1), to the symbols that
// people normally use.
var unitSymbols = map[string]string{"Cel": "°C", "Far": "°F", "m2": "m²", "m3": "m³", "m/s2": "m/s²", "W/m2": "W/m²", "%RH": "% RH", "degC": "°C", "lat": "°N", "lon": "°E"}

// UnitSymbol returns the usual symbol for a unit, such as "°C" for "Cel", and returns an unknown unit
// unchanged. Spellings that have the same symbol denote the same unit.
func UnitSymbol(unit string) string {
	if symbol, known := unitSymbols[unit]; known {
		return symbol
	}
	return unit
}

// IsSameUnit reports whether two units differ at most in their spelling and in the white space around them.
func IsSameUnit(a, b string) bool {
	return a == b || UnitSymbol(strings.TrimSpace(a)) == UnitSymbol(strings.TrimSpace(b))
}
