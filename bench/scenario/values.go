package scenario

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/util/human"
)

var (
	namePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,31}$`)
	// A number may group its digits by "_" or a space. The rest is its unit.
	quantityPattern = regexp.MustCompile(`^((?:\d{1,3}(?:[_\pZ]\d{3})+|\d{1,15})(?:\.\d+)?)\pZ*(\D*)$`)
	// 12.000 is twelve for some people, and twelve thousand for others.
	ambiguousPattern = regexp.MustCompile(`^[1-9]\d{0,2}\.\d{3}$`)
	digitSeparators  = regexp.MustCompile(`[_\pZ]`)
)

// Unit is the kind of a quantity.
type Unit int

// Units. Values are kept in seconds, bytes, events per second, and shares of 1.
const (
	Count Unit = iota
	Seconds
	Bytes
	PerSecond
	Share
)

var units = map[Unit]struct {
	example string
	factors map[string]float64
}{
	Count:     {"a number such as 100000 or 100_000", map[string]float64{"": 1}},
	Seconds:   {"a duration such as 50ms, 10s, 5m or 24h", map[string]float64{"us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400}},
	Bytes:     {"a size such as 900B, 64KiB or 1GiB", map[string]float64{"b": 1, "kb": 1e3, "mb": 1e6, "gb": 1e9, "kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30}},
	PerSecond: {"a rate such as 500/s, 30/min or 10/h", map[string]float64{"": 1, "/s": 1, "/min": 1.0 / 60, "/h": 1.0 / 3600}},
	Share:     {"a percentage such as 0.5%", map[string]float64{"%": 0.01}},
}

// Parse reads a number with its unit. Only 0 needs none.
func (u Unit) Parse(s string) (float64, error) {
	if parts := quantityPattern.FindStringSubmatch(s); parts != nil {
		if ambiguousPattern.MatchString(parts[1]) && u != Share {
			return 0, fmt.Errorf("%q is ambiguous, because the dot could be a thousands separator: "+
				"write thousands without a dot, and fractions with more or fewer than three decimal places", s)
		}
		number, err := strconv.ParseFloat(digitSeparators.ReplaceAllString(parts[1], ""), 64)
		if factor, known := units[u].factors[strings.ToLower(parts[2])]; err == nil && known || s == "0" {
			return number * factor, nil
		}
	}
	d, err := human.ParseDuration(s)
	if u == Seconds && err == nil {
		return d.Seconds(), nil
	}
	return 0, fmt.Errorf("%q is not %s", s, units[u].example)
}

// Format writes a value for people, to about three digits.
func (u Unit) Format(v float64) string {
	switch {
	case u == Count:
		return digits(v)
	case u == PerSecond:
		return digits(v) + "/s"
	case u == Share:
		return digits(100*v) + " %"
	case u == Seconds && (v >= 1 || v == 0):
		return digits(v) + " s"
	case u == Seconds && v >= 1e-3:
		return digits(v*1e3) + " ms"
	case u == Seconds:
		return digits(v*1e6) + " µs"
	}
	names := []string{" B", " KiB", " MiB", " GiB"}
	for ; v >= 1024 && len(names) > 1; v /= 1024 {
		names = names[1:]
	}
	return digits(v) + names[0]
}

func digits(v float64) string {
	if v < 100 {
		return strconv.FormatFloat(v, 'g', 3, 64)
	}
	s := strconv.FormatFloat(v, 'f', 0, 64)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + " " + s[i:]
	}
	return s
}

// between parses a quantity within bounds.
func (u Unit) between(least, most float64) func(string) (float64, error) {
	return func(s string) (float64, error) {
		v, err := u.Parse(s)
		if err == nil && (v < least || v > most) {
			err = fmt.Errorf("%q is out of range: it must be between %s and %s", s, u.Format(least), u.Format(most))
		}
		return v, err
	}
}

func whole(u Unit, least, most float64) func(string) (int, error) {
	return func(s string) (int, error) {
		v, err := u.between(least, most)(s)
		if err == nil && u == Count && v != float64(int(v)) {
			err = fmt.Errorf("%q is not a whole number", s)
		}
		return int(v), err
	}
}

func duration(least, most time.Duration) func(string) (time.Duration, error) {
	return func(s string) (time.Duration, error) {
		v, err := Seconds.between(least.Seconds(), most.Seconds())(s)
		return time.Duration(v * float64(time.Second)).Round(time.Microsecond), err
	}
}

func choice[T any](choices map[string]T) func(string) (T, error) {
	return func(s string) (T, error) {
		v, ok := choices[strings.ToLower(s)]
		if !ok {
			return v, fmt.Errorf("%q is not one of %s", s, strings.Join(slices.Sorted(maps.Keys(choices)), ", "))
		}
		return v, nil
	}
}

func oneOf[T ~string](words ...T) func(string) (T, error) {
	choices := map[string]T{}
	for _, w := range words {
		choices[string(w)] = w
	}
	return choice(choices)
}

var boolean = choice(map[string]bool{"true": true, "yes": true, "on": true, "false": false, "no": false, "off": false})

func anyText(s string) (string, error) { return s, nil }

func identifier(s string) (string, error) {
	if !namePattern.MatchString(s) {
		return "", fmt.Errorf("%q is not a valid name: it must consist of 1 to 32 letters (a to z), digits, hyphens or underscores", s)
	}
	return s, nil
}
