package metering

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"strconv"
	"strings"

	"dormouse/codec/series"
)

// Amount is an exact decimal quantity with nine decimal places. It is a signed 128-bit count of billionths, so
// that the difference between two large totals keeps its decimals, and no sum of readings overflows. Amounts can be
// compared with ==.
type Amount struct {
	high int64
	low  uint64
}

const (
	places = 9
	scale  = 1_000_000_000
	// MaxReading is the magnitude from which a reading is invalid. Devices send such numbers, for example the
	// largest 64-bit integer, to say that they have no value.
	MaxReading = 1e18
	// maxWholeDigits is the number of digits before the decimal point that always fit into an Amount.
	maxWholeDigits = 29
)

// AmountOf converts a stored number, and rounds it to nine decimal places. It reports false if the magnitude of the
// number is MaxReading or more.
func AmountOf(n series.Number) (a Amount, valid bool) { return amountOf(n, n.Float64()) }

// amountOf is AmountOf for a caller that already has the nearest float64 to n.
func amountOf(n series.Number, approximate float64) (a Amount, valid bool) {
	// Most readings have at most seven decimal places and 15 digits. The float64 then identifies them exactly.
	if scaled := math.RoundToEven(approximate * 1e7); math.Abs(scaled) < 1e15 && scaled/1e7 == approximate {
		billionths := int64(scaled) * (scale / 1e7)
		return Amount{billionths >> 63, uint64(billionths)}, true
	}
	switch magnitude := math.Abs(approximate); {
	case magnitude >= MaxReading:
		return Amount{}, false
	case magnitude < 1e5: // a float64 of this size is precise enough for nine decimal places
		billionths := int64(math.Round(approximate * scale))
		return Amount{billionths >> 63, uint64(billionths)}, true
	}
	var buffer [40]byte
	text := n.AppendText(buffer[:0])
	if bytes.IndexByte(text, 'e') >= 0 {
		text = strconv.AppendFloat(buffer[:0], approximate, 'f', -1, 64)
	}
	err := a.UnmarshalJSON(text)
	return a, err == nil
}

// Plus returns a + b.
func (a Amount) Plus(b Amount) Amount {
	low, carry := bits.Add64(a.low, b.low, 0)
	return Amount{a.high + b.high + int64(carry), low}
}

// Minus returns a - b.
func (a Amount) Minus(b Amount) Amount {
	low, borrow := bits.Sub64(a.low, b.low, 0)
	return Amount{a.high - b.high - int64(borrow), low}
}

// Compare returns -1, 0 or 1 if a is less than, equal to or greater than b.
func (a Amount) Compare(b Amount) int {
	if a.high != b.high {
		return cmp.Compare(a.high, b.high)
	}
	return cmp.Compare(a.low, b.low)
}

// IsZero reports whether the amount is 0.
func (a Amount) IsZero() bool { return a == Amount{} }

// Rounded returns the amount with at most six decimal places. Halves are rounded away from zero.
func (a Amount) Rounded() Amount {
	if a.high < 0 {
		return a.negated().Rounded().negated()
	}
	const step = scale / 1_000_000
	a = a.Plus(Amount{low: step / 2})
	return a.Minus(Amount{low: bits.Rem64(uint64(a.high), a.low, step)})
}

func (a Amount) negated() Amount { return Amount{}.Minus(a) }

// Float64 returns an approximation of the amount, for example to draw it.
func (a Amount) Float64() float64 {
	if a.high < 0 {
		return -a.negated().Float64()
	}
	return (float64(a.high)*(1<<64) + float64(a.low)) / scale
}

// String returns the amount as a decimal number, without an exponent and without trailing zeros.
func (a Amount) String() string {
	if a.high < 0 {
		return "-" + a.negated().String()
	}
	digits := strconv.FormatUint(a.low, 10)
	if a.high > 0 {
		all := big.NewInt(a.high)
		digits = all.Lsh(all, 64).Or(all, new(big.Int).SetUint64(a.low)).String()
	}
	if len(digits) <= places {
		digits = strings.Repeat("0", places+1-len(digits)) + digits
	}
	whole := digits[:len(digits)-places]
	fraction := strings.TrimRight(digits[len(digits)-places:], "0")
	if fraction == "" {
		return whole
	}
	return whole + "." + fraction
}

// MarshalJSON encodes the amount as a JSON number, in the format of String.
func (a Amount) MarshalJSON() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalJSON parses a decimal number without an exponent, and rounds it to nine decimal places.
func (a *Amount) UnmarshalJSON(text []byte) error {
	text, negative := bytes.CutPrefix(text, []byte("-"))
	whole, fraction, _ := bytes.Cut(text, []byte("."))
	if len(whole) == 0 || len(whole) > maxWholeDigits || !allDigits(whole) || !allDigits(fraction) {
		return fmt.Errorf("the amount %.40q is not a decimal number without an exponent", string(text))
	}
	var sum Amount
	for _, digit := range whole {
		sum = sum.withDigit(digit)
	}
	for i := range places {
		digit := byte('0')
		if i < len(fraction) {
			digit = fraction[i]
		}
		sum = sum.withDigit(digit)
	}
	if len(fraction) > places && fraction[places] >= '5' {
		sum = sum.Plus(Amount{low: 1})
	}
	*a = sum
	if negative {
		*a = sum.negated()
	}
	return nil
}

// withDigit appends an ASCII digit to a count of billionths that is not negative.
func (a Amount) withDigit(digit byte) Amount {
	carry, low := bits.Mul64(a.low, 10)
	return Amount{a.high*10 + int64(carry), low}.Plus(Amount{low: uint64(digit - '0')})
}

func allDigits(text []byte) bool {
	for _, c := range text {
		if c < '0' || c > '9' {
			return false
		}
	}
	return true
}
