package series

// unitSymbols has the units of SenML (RFC 8428, 12.1) that people write another way.
var unitSymbols = map[string]string{"Cel": "°C", "Far": "°F", "m2": "m²", "m3": "m³", "m/s2": "m/s²", "W/m2": "W/m²", "%RH": "% RH", "degC": "°C", "lat": "°N", "lon": "°E"}

// UnitSymbol returns the usual symbol of a unit. An unknown unit is returned unchanged. Spellings
// with the same symbol are one unit.
func UnitSymbol(unit string) string {
	if symbol, known := unitSymbols[unit]; known {
		return symbol
	}
	return unit
}
