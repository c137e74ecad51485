package lwm2m

import "strings"

// Unit identifies a unit of measurement, whatever its spelling is. It is 0 for an absent or unrecognized unit. The
// numbers are not stable, and must not be stored.
type Unit uint8

// spellings lists the spellings of each Unit, beginning with its symbol. A spelling in lower case also stands for its
// other cases, unless another unit lists them. Sensors use C and F for degrees, and not for the coulomb and the farad.
var spellings = [...]string{
	"",
	"°C c °c ºc ℃ cel celsius centigrade degc degreec degreesc degreecelsius degreescelsius",
	"°F f °f ºf ℉ far fah fahrenheit degf [degf] degreef degreesf degreefahrenheit degreesfahrenheit",
	"K °k degk kelvin",
	"% %rh rh% %el /100 percent", "ppm", "ppb",
	"Pa pa pascal", "hPa hpa mbar millibar", "kPa kpa", "MPa", "bar", "psi", "mmHg mmhg", "inHg inhg", "atm",
	"ml", "l dm3 dm³ liter liters litre litres", "hl", "m3 m³ m^3 kl", "Ml ML", "gal gallon gallons", "ft3 ft³",
	"l/s", "l/min lpm", "l/h", "m3/s m³/s", "m3/h m³/h", "gal/min gpm",
	"Wh wh", "kWh kwh", "mWh", "MWh", "J Ws", "kJ kj", "MJ", "GJ gj", "varh", "kvarh",
	"mW", "W w watt watts", "kW kw", "MW", "VA va", "kVA kva", "var", "kvar", "dBm dbm", "dBW dbw",
	"mV mv", "V v volt volts", "kV kv", "uA µA μA", "mA ma", "A amp amps ampere", "mAh mah", "Ah ah",
	"Hz hz", "kHz khz", "MHz",
	"mm", "cm", "m meter meters metre metres", "km", "in inch inches", "ft foot feet", "mi mile miles",
	"m/s", "km/h kmh kph", "mph", "kn knot knots", "m/s2 m/s² m/s^2",
	"mg", "g gram grams", "kg", "lb lbs", "oz",
	"ug/m3 ug/m³ µg/m3 µg/m³ μg/m3 μg/m³", "mg/m3 mg/m³",
	"ms", "s sec second seconds", "min minute minutes", "h hour hours",
	"lx lux", "rad",
}

var unitsBySpelling = func() map[string]Unit {
	all := map[string]Unit{}
	for i, list := range spellings {
		for _, spelling := range strings.Fields(list) {
			all[spelling] = Unit(i)
		}
	}
	return all
}()

// ParseUnit returns the unit that the text spells, or 0 if it does not recognize the text. It ignores spaces.
func ParseUnit(text string) Unit {
	u, found := unitsBySpelling[text]
	if found || text == "" {
		return u
	}
	text = strings.ReplaceAll(text, " ", "")
	u, found = unitsBySpelling[text]
	if found {
		return u
	}
	return unitsBySpelling[strings.ToLower(text)]
}

// String returns the symbol of the unit, or "" for 0.
func (u Unit) String() string {
	symbol, _, _ := strings.Cut(spellings[u], " ")
	return symbol
}

// Correct returns the label for a value that a device has stated in the unit u. That is the symbol of u if the given
// label spells another unit, and otherwise the label itself. An unrecognized unit contradicts nothing.
func (u Unit) Correct(label string) string {
	if u == 0 {
		return label
	}
	labelled := ParseUnit(label)
	if labelled == 0 || labelled == u {
		return label
	}
	return u.String()
}
