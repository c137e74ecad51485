package notation

import (
	"math"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
)

// Every notation of a number, and what is none.
func TestNumber(t *testing.T) {
	i, f, s := lwm2m.Integer, lwm2m.Float, lwm2m.String
	none := lwm2m.Value{}
	for _, c := range []struct{ in, want lwm2m.Value }{
		{i(-7), i(-7)},
		{lwm2m.Unsigned(math.MaxUint64), lwm2m.Unsigned(math.MaxUint64)},
		{f(21.5), f(21.5)},
		{f(math.NaN()), none},
		{f(math.Inf(1)), none},
		{lwm2m.Boolean(true), i(1)},
		{lwm2m.Boolean(false), i(0)},
		{lwm2m.Time(1769860800), i(1769860800)},
		{lwm2m.Opaque([]byte("5")), none},
		{lwm2m.Link(lwm2m.Objlnk{Object: 3}), none},
		{lwm2m.Corelnk("5"), none},
		{none, none},

		{s("21.5"), f(21.5)}, {s("-3"), i(-3)}, {s("+3"), i(3)}, {s(" 42\n"), i(42)}, {s("0"), i(0)}, {s("-0"), i(0)}, {s("0.5"), f(0.5)}, {s(".5"), f(0.5)},
		{s("9223372036854775807"), i(math.MaxInt64)}, {s("18446744073709551615"), lwm2m.Unsigned(math.MaxUint64)},
		{s("1.23E10"), f(1.23e10)}, {s("3.57e+5"), f(3.57e5)}, {s("9.8e-4"), f(9.8e-4)}, {s("1e3"), f(1000)}, {s("-1e3"), f(-1000)}, {s("1e400"), none},
		{s("010"), i(10)}, {s("-010"), i(-10)}, {s("+010"), i(10)}, {s("00"), i(0)}, {s("00001234"), i(1234)}, {s("029"), i(29)}, {s("-029"), i(-29)}, {s("010.5"), f(10.5)},
		{s("0x1F"), i(31)}, {s("0X1f"), i(31)}, {s("-0x1F"), i(-31)}, {s("+0xff"), i(255)}, {s("0xFFFFFFFFFFFFFFFF"), lwm2m.Unsigned(math.MaxUint64)},
		{s("-0x8000000000000000"), i(math.MinInt64)}, {s("-0x8000000000000001"), none}, {s("0x10000000000000000"), none}, {s("0x"), none}, {s("0xg"), none}, {s("0x-1"), none}, {s("0x1p3"), none},
		{s("2026-01-31T12:00:00Z"), i(1769860800)}, {s("2026-01-31t14:00:00+02:00"), i(1769860800)}, {s("2026-01-31T12:00:00.75Z"), i(1769860800)}, {s("2026-01-31"), none}, {s("2026-13-31T12:00:00Z"), none},
		{s(""), none}, {s("abc"), none}, {s("12abc"), none}, {s("1,5"), none}, {s("1 000"), none}, {s("1_000"), none}, {s("--1"), none}, {s("-"), none}, {s("."), none}, {s("e5"), none},
		{s("NaN"), none}, {s("Inf"), none}, {s("true"), none}, {s("0b1"), none}, {s("0o17"), none}, {s("٣"), none},
	} {
		got, ok := Number(c.in)
		if ok != (c.want != none) || ok && got != c.want {
			t.Errorf("%s %q is %s %v, %t; want %s %v", c.in.Kind(), c.in, got.Kind(), got, ok, c.want.Kind(), c.want)
		}
	}
}

func TestTime(t *testing.T) {
	noon := time.Unix(1769860800, 0)
	for _, c := range []struct {
		in   lwm2m.Value
		want time.Time // zero: none
	}{
		{lwm2m.Time(1769860800), noon}, {lwm2m.Integer(1769860800), noon}, {lwm2m.Float(1769860800.25), noon.Add(250 * time.Millisecond)},
		{lwm2m.String("2026-01-31T12:00:00.5Z"), noon.Add(500 * time.Millisecond)}, {lwm2m.String("1769860800"), noon}, {lwm2m.Unsigned(1769860800), noon},
		{lwm2m.Boolean(true), time.Time{}}, {lwm2m.String("noon"), time.Time{}}, {lwm2m.Integer(math.MaxInt64), time.Time{}}, {lwm2m.Unsigned(math.MaxUint64), time.Time{}}, {lwm2m.Float(1e300), time.Time{}},
	} {
		if got, ok := Time(c.in); ok == c.want.IsZero() || ok && !got.Equal(c.want) {
			t.Errorf("%s %v is %v, %t, want %v", c.in.Kind(), c.in, got, ok, c.want)
		}
	}
}

// The values ascend, each against each other.
func TestCompare(t *testing.T) {
	ascending := []lwm2m.Value{
		lwm2m.Float(-1e300), lwm2m.Integer(math.MinInt64), lwm2m.Float(-1.5), lwm2m.Integer(-1), lwm2m.Float(-0.5), lwm2m.Integer(0), lwm2m.Float(0.5), lwm2m.Integer(1),
		lwm2m.Float(1 << 53), lwm2m.Integer(1<<53 + 1), lwm2m.Integer(math.MaxInt64), lwm2m.Float(1 << 63), lwm2m.Unsigned(1<<63 + 1), lwm2m.Unsigned(math.MaxUint64), lwm2m.Float(1 << 64), lwm2m.Float(1e300),
	}
	for i, a := range ascending {
		for j, b := range ascending {
			if got := Compare(a, b); got != order(int64(i), int64(j)) {
				t.Errorf("%s %v against %s %v: %d", a.Kind(), a, b.Kind(), b, got)
			}
		}
	}
	if Compare(lwm2m.Integer(5), lwm2m.Unsigned(5)) != 0 || Compare(lwm2m.Float(5), lwm2m.Integer(5)) != 0 {
		t.Error("5 is not 5")
	}
}

func FuzzNumber(f *testing.F) {
	for _, s := range []string{"21.5", "010", "0x1F", "1e5", "2026-01-31T12:00:00Z", "-"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		n, ok := Number(lwm2m.String(s))
		if again, fine := Number(n); ok && (!fine || Compare(n, again) != 0) {
			t.Errorf("%q is %v, which is %v", s, n, again)
		}
	})
}
