package lwm2m

import (
	"math"
	"math/big"
	"strconv"
	"strings"
)

// quantities lists the units that can be converted into each other. An entry "unit=factor" or "unit=factor+offset" says
// that x in that unit is x*factor + offset in the first unit of its list. The gallon and the ounce are missing, because
// each of these names stands for several sizes.
var quantities = [...]string{
	"°C=1 °F=5/9+-160/9 K=1+-273.15",
	"ppb=1 ppm=1e3",
	"Pa=1 hPa=100 kPa=1e3 MPa=1e6 bar=1e5 psi=44482216152605/6451600000 mmHg=133.322387415 inHg=3386.388640341 atm=101325",
	"l=1 ml=1e-3 hl=100 m3=1e3 Ml=1e6 ft3=28.316846592",
	"l/h=1 l/min=60 l/s=3600 m3/h=1e3 m3/s=3.6e6",
	"J=1 kJ=1e3 MJ=1e6 GJ=1e9 mWh=3.6 Wh=3600 kWh=3.6e6 MWh=3.6e9",
	"W=1 mW=1e-3 kW=1e3 MW=1e6",
	"varh=1 kvarh=1e3", "VA=1 kVA=1e3", "var=1 kvar=1e3", "dBm=1 dBW=1+30",
	"V=1 mV=1e-3 kV=1e3", "A=1 mA=1e-3 uA=1e-6", "Ah=1 mAh=1e-3", "Hz=1 kHz=1e3 MHz=1e6",
	"m=1 mm=1e-3 cm=1e-2 km=1e3 in=0.0254 ft=0.3048 mi=1609.344",
	"km/h=1 m/s=3.6 mph=1.609344 kn=1.852",
	"g=1 mg=1e-3 kg=1e3 lb=453.59237",
	"ug/m3=1 mg/m3=1e3",
	"s=1 ms=1e-3 min=60 h=3600",
}

// scale relates a unit to the first unit of its quantity.
type scale struct {
	quantity       int // the index in quantities
	factor, offset big.Rat
}

var scales = func() map[Unit]*scale {
	all := map[Unit]*scale{}
	for i, list := range quantities {
		for entry := range strings.FieldsSeq(list) {
			symbol, formula, _ := strings.Cut(entry, "=")
			factor, offset, hasOffset := strings.Cut(formula, "+")
			s := &scale{quantity: i}
			s.factor.SetString(factor)
			if hasOffset {
				s.offset.SetString(offset)
			}
			all[ParseUnit(symbol)] = s
		}
	}
	return all
}()

// Contradicts reports whether u and other are two different recognized units.
func (u Unit) Contradicts(other Unit) bool { return u != 0 && other != 0 && u != other }

// Convert converts the number x from the unit u to the given unit. It returns x itself if the units do not contradict
// each other, and false if there is no conversion between them.
//
// The calculation is decimal, so that 104 °F is exactly 40 °C. A result without a finite decimal form is rounded to a
// few more digits than x has.
func (u Unit) Convert(x float64, to Unit) (float64, bool) {
	if !u.Contradicts(to) || math.IsNaN(x) || math.IsInf(x, 0) {
		return x, true
	}
	source, target := scales[u], scales[to]
	if source == nil || target == nil || source.quantity != target.quantity {
		return 0, false
	}
	text := strconv.FormatFloat(x, 'f', -1, 64)
	exact, _ := new(big.Rat).SetString(text)
	exact.Mul(exact, &source.factor)
	exact.Add(exact, &source.offset)
	exact.Sub(exact, &target.offset)
	exact.Quo(exact, &target.factor)
	result, _ := exact.Float64()
	_, isFinite := exact.FloatPrec()
	if !isFinite {
		result, _ = strconv.ParseFloat(strconv.FormatFloat(result, 'e', len(text)+3, 64), 64)
	}
	return result, !math.IsInf(result, 0)
}
