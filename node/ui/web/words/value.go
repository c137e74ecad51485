package words

import (
	"math"
	"strconv"
	"strings"

	"dormouse/codec/series"
)

// Decimal formats a measured value with up to three decimals, or more if it is below 1.
func Decimal(v float64) string {
	digits := 3
	if size := math.Abs(v); size > 0 && size < 1 {
		digits = 2 - int(math.Floor(math.Log10(size)))
	}
	if math.Abs(v) >= 1e15 || digits > 9 {
		return strings.Replace(strconv.FormatFloat(v, 'g', 4, 64), "-", minus, 1)
	}
	text := strconv.FormatFloat(v, 'f', digits, 64)
	text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	whole, fraction, _ := strings.Cut(text, ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil {
		return text
	}
	out := Number(n)
	if n == 0 && v < 0 && fraction != "" {
		out = minus + out
	}
	if fraction != "" {
		out += "." + fraction
	}
	return out
}

// Even formats an axis label with enough digits to tell it from the label one step further.
func Even(v, step float64) string {
	for digits := range 9 {
		unit := math.Pow(10, float64(digits))
		stepError := math.Abs(math.Round(step*unit)/unit - step)
		valueError := math.Abs(math.Round(v*unit)/unit - v)
		if stepError > step*1e-6 || valueError > step*1e-3 { // too few decimals
			continue
		}
		if digits <= 3 { // Decimal shows that many
			break
		}
		return strings.Replace(strconv.FormatFloat(v, 'f', digits, 64), "-", minus, 1)
	}
	return Decimal(v)
}

// Unit returns the usual symbol of a unit. An unknown unit is returned unchanged.
func Unit(u string) string { return series.UnitSymbol(u) }
