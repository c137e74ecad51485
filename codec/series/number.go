package series

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"
	"math/big"
	"strconv"
	"strings"
)

// ErrNumber is returned for a value that is not a valid JSON number, or that cannot be represented as a
// finite 64-bit number.
var ErrNumber = errors.New("the value is not a finite 64-bit number")

// ErrRecord is returned for a stored record or key that is truncated or malformed.
var ErrRecord = errors.New("malformed record")

// Number is one value of a measurement series: a decimal with up to maxPlaces decimal places, a signed
// or unsigned 64-bit integer, or a float. Numbers are normalized, so equal values compare equal with
// ==.
type Number struct {
	bits uint64 // a decimal's value × 10^kind in two's complement, an unsigned integer, or a float's bits
	kind uint8  // the number of decimal places, or wide or float
}

const (
	maxPlaces = 7
	wide      = 8 // an unsigned integer above MaxInt64; in the encoding, also a decimal too large for a varint
	float     = 9
	kinds     = 10
)

var powers = [maxPlaces + 1]int64{1, 10, 100, 1000, 1e4, 1e5, 1e6, 1e7}

// Int returns the Number for the signed integer v.
func Int(v int64) Number { return Number{bits: uint64(v)} }

// Uint returns the Number for the unsigned integer v.
func Uint(v uint64) Number {
	if v <= math.MaxInt64 {
		return Int(int64(v))
	}
	return Number{v, wide}
}

// Float returns the Number for v, or ErrNumber if v is infinite or NaN. A value with only 32-bit
// precision becomes the shortest decimal that rounds to it. For example, a device with 32-bit floats
// reports 21.7 as 21.700000762939453, which is stored as 21.7.
func Float(v float64) (Number, error) {
	if math.Abs(v) < 1<<24 && float64(float32(v)) == v {
		return fromFloat(v, 32)
	}
	return Double(v)
}

// Double is like [Float] for a value that is known to have 64-bit precision, such as a computed mean. It drops no digit.
func Double(v float64) (Number, error) { return fromFloat(v, 64) }

// fromFloat returns the shortest decimal that rounds to v as a float of the given size in bits.
func fromFloat(v float64, size int) (Number, error) {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return Number{}, ErrNumber
	}
	if n, ok := shortDecimal(v, size); ok {
		return n, nil
	}
	if abs := math.Abs(v); size == 64 && abs < 1e8 { // with maxPlaces, such a decimal has at most 15 digits
		scaled := math.Floor(abs*1e7 + 0.5)
		if scaled/1e7 != abs {
			return Number{math.Float64bits(v), float}, nil
		}
		n, _ := decimal(uint64(scaled), maxPlaces, v < 0)
		return n, nil
	}
	return parseNumber(strconv.FormatFloat(v, 'e', -1, size))
}

// shortDecimal converts a float of the given size without formatting it, if it has at most three decimal places. A
// decimal that rounds to v is the only one of its length if it has at most 6 digits for 32 bits, or 15 for 64 bits.
func shortDecimal(v float64, size int) (n Number, ok bool) {
	abs := math.Abs(v)
	thousandths := math.Floor(abs*1000 + 0.5)
	nearest := thousandths / 1000
	if size == 64 && abs < 1e12 && nearest == abs || size == 32 && abs < 1e3 && float32(nearest) == float32(abs) {
		return decimal(uint64(thousandths), 3, v < 0)
	}
	return n, false
}

// ParseNumber parses a JSON number, and returns ErrNumber for other text. Integers of up to 64 bits and
// short decimals stay exact, and numbers with more digits are rounded to a float.
func ParseNumber(text string) (Number, error) {
	if text == "" || text[0] != '-' && (text[0] < '0' || text[0] > '9') || !json.Valid([]byte(text)) {
		return Number{}, ErrNumber
	}
	return parseNumber(text)
}

// parseNumber parses text as an exact decimal if possible, and otherwise as a float.
func parseNumber(text string) (Number, error) {
	if n, ok := parseDecimal(text); ok {
		return n, nil
	}
	v, err := strconv.ParseFloat(text, 64)
	switch {
	case err != nil:
		return Number{}, ErrNumber
	case v == 0: // 0e1000, or too small for a float
		return Number{}, nil
	}
	return Number{math.Float64bits(v), float}, nil
}

// parseDecimal parses text as an exact decimal or integer. ok is false if text is not a number or has
// too many digits.
func parseDecimal(text string) (n Number, ok bool) {
	rest, negative := strings.CutPrefix(text, "-")
	mantissa := uint64(0)
	exponent := 0
	places := 0
	digits := 0
	point := false
	for i := 0; i < len(rest); i++ {
		switch c := rest[i]; {
		case c >= '0' && c <= '9':
			d := uint64(c - '0')
			if mantissa > (math.MaxUint64-d)/10 {
				return n, false
			}
			mantissa = mantissa*10 + d
			digits++
			if point {
				places++
			}
		case c == '.' && !point && digits > 0:
			point = true
		case (c == 'e' || c == 'E') && digits > 0:
			e, err := strconv.Atoi(rest[i+1:])
			if err != nil || e < -400 || e > 400 {
				return n, false
			}
			exponent = e
			i = len(rest)
		default:
			return n, false
		}
	}
	if digits == 0 {
		return n, false
	}
	return decimal(mantissa, places-exponent, negative)
}

// decimal returns the Number for mantissa / 10^places with the given sign. ok is false if the value
// cannot be represented exactly.
func decimal(mantissa uint64, places int, negative bool) (n Number, ok bool) {
	if mantissa == 0 {
		return Number{}, true
	}
	for places > 0 && mantissa%10 == 0 {
		mantissa = mantissa / 10
		places--
	}
	for ; places < 0; places++ {
		if mantissa > math.MaxUint64/10 {
			return n, false
		}
		mantissa *= 10
	}
	switch {
	case places > maxPlaces:
		return n, false
	case mantissa <= math.MaxInt64 && negative:
		return Number{uint64(-int64(mantissa)), uint8(places)}, true
	case mantissa <= math.MaxInt64:
		return Number{mantissa, uint8(places)}, true
	case mantissa == 1<<63 && negative && places == 0:
		return Int(math.MinInt64), true
	case places == 0 && !negative:
		return Number{mantissa, wide}, true
	}
	return n, false
}

// Float64 returns the float64 that is nearest to n.
func (n Number) Float64() float64 {
	switch {
	case n.kind == float:
		return math.Float64frombits(n.bits)
	case n.kind == wide:
		return float64(n.bits)
	case n.kind == 0:
		return float64(int64(n.bits))
	}
	m := int64(n.bits)
	if m > -1<<53 && m < 1<<53 {
		return float64(m) / float64(powers[n.kind]) // both operands are exact, so the result is rounded only once
	}
	v, _ := strconv.ParseFloat(n.String(), 64)
	return v
}

// Compare returns -1, 0 or 1 if n is less than, equal to or greater than o. The comparison is exact.
func (n Number) Compare(o Number) int {
	if n.kind == o.kind && n.kind <= maxPlaces {
		a, b := int64(n.bits), int64(o.bits)
		switch {
		case a < b:
			return -1
		case a > b:
			return 1
		}
		return 0
	}
	if a, b := n.Float64(), o.Float64(); a != b || n == o { // rounding never reverses an order
		return cmp.Compare(a, b)
	}
	return n.rational().Cmp(o.rational())
}

func (n Number) rational() *big.Rat {
	switch n.kind {
	case float:
		return new(big.Rat).SetFloat64(math.Float64frombits(n.bits))
	case wide:
		return new(big.Rat).SetUint64(n.bits)
	}
	return big.NewRat(int64(n.bits), powers[n.kind])
}

// String returns n formatted as a JSON number.
func (n Number) String() string { return string(n.AppendText(nil)) }

// MarshalJSON encodes n as a JSON number, in the same format as String.
func (n Number) MarshalJSON() ([]byte, error) { return n.AppendText(nil), nil }

// UnmarshalJSON parses any JSON number into n, using ParseNumber.
func (n *Number) UnmarshalJSON(text []byte) (err error) {
	*n, err = ParseNumber(string(text))
	return err
}

// AppendText appends n to dst as a JSON number, using the fewest digits that represent it exactly.
func (n Number) AppendText(dst []byte) []byte {
	switch n.kind {
	case float:
		return strconv.AppendFloat(dst, math.Float64frombits(n.bits), 'g', -1, 64)
	case wide:
		return strconv.AppendUint(dst, n.bits, 10)
	case 0:
		return strconv.AppendInt(dst, int64(n.bits), 10)
	}
	m := int64(n.bits)
	if m < 0 {
		dst = append(dst, '-')
	}
	var buf [20]byte
	digits := strconv.AppendUint(buf[:0], magnitude(m), 10)
	whole := len(digits) - int(n.kind)
	if whole > 0 {
		return append(append(append(dst, digits[:whole]...), '.'), digits[whole:]...)
	}
	dst = append(dst, '0', '.')
	for ; whole < 0; whole++ {
		dst = append(dst, '0')
	}
	return append(dst, digits...)
}

func magnitude(m int64) uint64 {
	if m < 0 {
		return -uint64(m)
	}
	return uint64(m)
}

// zigzag maps a signed integer to an unsigned one so that values near zero, of either sign, have short
// varint encodings.
func zigzag(v int64) uint64   { return uint64(v)<<1 ^ uint64(v>>63) }
func unzigzag(u uint64) int64 { return int64(u>>1) ^ -int64(u&1) }

// Append appends the stored encoding of n to dst. A decimal is normally the varint zigzag(scaled value)
// × 10 + places. Three other varints are followed by eight big-endian bytes: 8 for an unsigned integer,
// 9 for a float, and 18 for a signed decimal that is too large for the varint, whose places come first
// in one more byte.
func (n Number) Append(dst []byte) []byte {
	switch {
	case n.kind == float, n.kind == wide:
		return binary.BigEndian.AppendUint64(append(dst, n.kind), n.bits)
	case zigzag(int64(n.bits)) > (math.MaxUint64-kinds)/kinds:
		dst = append(dst, kinds+wide, n.kind)
		return binary.BigEndian.AppendUint64(dst, n.bits)
	}
	return binary.AppendUvarint(dst, zigzag(int64(n.bits))*kinds+uint64(n.kind))
}

// cutNumber decodes a number written by Number.Append from the start of b, and returns the remaining
// bytes. It returns ErrRecord for malformed data.
func cutNumber(b []byte) (n Number, rest []byte, err error) {
	u, size := binary.Uvarint(b)
	if size <= 0 {
		return n, nil, ErrRecord
	}
	b = b[size:]
	kind := uint8(u % kinds)
	if kind <= maxPlaces {
		return Number{uint64(unzigzag(u / kinds)), kind}, b, nil
	}
	if u == kinds+wide {
		if len(b) == 0 || b[0] > maxPlaces {
			return n, nil, ErrRecord
		}
		kind = b[0]
		b = b[1:]
	} else if u >= kinds {
		return n, nil, ErrRecord
	}
	if len(b) < 8 {
		return n, nil, ErrRecord
	}
	return Number{binary.BigEndian.Uint64(b), kind}, b[8:], nil
}
