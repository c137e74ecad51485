// Package notation extracts numbers and times from the values that devices send, which may be typed
// values or strings in the notations that firmware commonly uses.
//
// 64-bit integers stay exact, and a string is either interpreted unambiguously or rejected.
package notation

import (
	"math"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
)

// Number converts v to an Integer, an Unsigned or a finite Float. ok is false if v is not a number. A
// Boolean becomes 0 or 1, and a Time becomes its Unix time in seconds. A String may have surrounding
// spaces and use one of these notations:
//
//	decimal      21.5  -3  1.23E10  9.8e-4  00001234
//	hexadecimal  0x1F  -0X1f
//	a time       2026-01-31T12:00:00Z, converted to Unix seconds
func Number(v lwm2m.Value) (n lwm2m.Value, ok bool) {
	switch v.Kind() {
	case lwm2m.KindInteger, lwm2m.KindUnsigned:
		return v, true
	case lwm2m.KindFloat:
		f := v.Float64()
		return v, !math.IsNaN(f) && !math.IsInf(f, 0) && !subnormal(f)
	case lwm2m.KindBoolean:
		if v.Bool() {
			return lwm2m.Integer(1), true
		}
		return lwm2m.Integer(0), true
	case lwm2m.KindTime:
		return lwm2m.Integer(v.Int()), true
	case lwm2m.KindString:
		return text(strings.TrimSpace(v.Text()))
	}
	return v, false
}

// subnormal reports whether f is a nonzero 32-bit or 64-bit float whose exponent bits are all 0. Such a
// value is not a real measurement but an integer that was decoded as a float, such as 3e-44 for 22.
func subnormal(f float64) bool {
	size := math.Abs(f)
	return f != 0 && (size < 0x1p-1022 || size < 0x1p-126 && float64(float32(f)) == f)
}

// Stored rounds a Float in the same way as a stored measurement (series.Float), and returns other values
// unchanged.
//
// A float with only 32-bit precision becomes the shortest decimal that rounds to it, so 21.700000762939453
// becomes 21.7. Floats from 2^53 up to 2^64 are treated in the same way, because a float64 cannot represent
// every integer in that range.
func Stored(v lwm2m.Value) lwm2m.Value {
	f := v.Float64()
	var digits [32]byte
	switch size := math.Abs(f); {
	case size >= 1<<53 && size < 1<<64:
		if n, err := nodes.ParseNumber(strconv.FormatFloat(f, 'f', -1, 64)); err == nil {
			return n
		}
	case size < 1<<24 && f != math.Trunc(f) && float64(float32(f)) == f && !subnormal(f):
		f, _ = strconv.ParseFloat(string(strconv.AppendFloat(digits[:0], f, 'e', -1, 32)), 64)
		return lwm2m.Float(f)
	}
	return v
}

// text parses s in one of the notations listed for Number, and reports whether it succeeded.
func text(s string) (lwm2m.Value, bool) {
	digits, negative := strings.CutPrefix(s, "-")
	if !negative {
		digits = strings.TrimPrefix(s, "+")
	}
	if len(digits) > 2 && digits[0] == '0' && digits[1]|0x20 == 'x' {
		return parseHexadecimal(digits[2:], negative)
	}
	if n, err := nodes.ParseNumber(s); err == nil {
		return n, true
	}
	if at, ok := parseRFC3339(s); ok {
		return lwm2m.Integer(at.Unix()), true
	}
	return lwm2m.Value{}, false
}

// parseHexadecimal parses digits as a hexadecimal integer and applies the sign. It returns false if the
// digits are invalid or the result does not fit into 64 bits.
func parseHexadecimal(digits string, negative bool) (lwm2m.Value, bool) {
	u, err := strconv.ParseUint(digits, 16, 64) // rejects signs and, with an explicit base, underscores
	switch {
	case err != nil:
		return lwm2m.Value{}, false
	case !negative && u > math.MaxInt64:
		return lwm2m.Unsigned(u), true
	case !negative:
		return lwm2m.Integer(int64(u)), true
	case u > 1<<63:
		return lwm2m.Value{}, false
	}
	return lwm2m.Integer(-int64(u)), true
}

// parseRFC3339 parses s as an RFC 3339 time, also accepting a lower-case T and Z. It returns false if s is
// not such a time.
func parseRFC3339(s string) (time.Time, bool) {
	if len(s) < len("2026-01-31T12:00:00Z") || s[4] != '-' {
		return time.Time{}, false
	}
	at, err := time.Parse(time.RFC3339, strings.ToUpper(s))
	return at, err == nil
}

// Time converts v to a point in time. v may be an RFC 3339 string or a number of seconds since 1970,
// which may have a fraction. It returns false for other values and for numbers whose magnitude exceeds
// maxSeconds.
func Time(v lwm2m.Value) (time.Time, bool) {
	if v.Kind() == lwm2m.KindString {
		if at, ok := parseRFC3339(strings.TrimSpace(v.Text())); ok {
			return at, true
		}
	}
	n, ok := Number(v)
	if !ok || v.Kind() == lwm2m.KindBoolean {
		return time.Time{}, false
	}
	if n.Kind() == lwm2m.KindFloat {
		whole, fraction := math.Modf(n.Float64())
		if math.Abs(whole) > maxSeconds {
			return time.Time{}, false
		}
		return time.Unix(int64(whole), int64(fraction*float64(time.Second))), true
	}
	i, err := n.As(lwm2m.KindInteger)
	if err != nil || i.Int() > maxSeconds || i.Int() < -maxSeconds {
		return time.Time{}, false
	}
	return time.Unix(i.Int(), 0), true
}

// maxSeconds is the Unix time of the last second of the year 9999. Its negation is the limit for times
// before 1970.
const maxSeconds = 253402300799

// Compare returns -1, 0 or 1 if a is less than, equal to or greater than b. Both values must be results
// of Number. The comparison is exact even between an integer and a float.
func Compare(a, b lwm2m.Value) int {
	if a.Kind() == lwm2m.KindFloat && b.Kind() == lwm2m.KindFloat {
		return order(a.Float64(), b.Float64())
	}
	if a.Kind() == lwm2m.KindFloat {
		return -Compare(b, a)
	}
	if b.Kind() == lwm2m.KindFloat {
		return compareWithFloat(a, b.Float64())
	}
	negative := func(v lwm2m.Value) bool { return v.Kind() == lwm2m.KindInteger && v.Int() < 0 }
	switch {
	case negative(a) && negative(b):
		return order(a.Int(), b.Int())
	case negative(a):
		return -1
	case negative(b):
		return 1
	}
	return order(magnitude(a), magnitude(b))
}

// compareWithFloat compares the integer a with f exactly and returns -1, 0 or 1. It compares the integer part
// of f first, and uses the fraction to break a tie.
func compareWithFloat(a lwm2m.Value, f float64) int {
	whole, fraction := math.Modf(f)
	switch {
	case whole >= 1<<64:
		return -1
	case whole < -(1 << 63):
		return 1
	}
	b := lwm2m.Unsigned(uint64(max(whole, 0)))
	if whole < 1<<63 {
		b = lwm2m.Integer(int64(whole))
	}
	if c := Compare(a, b); c != 0 {
		return c
	}
	return order(0, fraction)
}

func magnitude(v lwm2m.Value) uint64 {
	if v.Kind() == lwm2m.KindUnsigned {
		return v.Uint()
	}
	return uint64(v.Int())
}

func order[T int64 | uint64 | float64](a, b T) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}
