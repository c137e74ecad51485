package human

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
)

// typedUnit is a unit that ParseDuration accepts. It is a multiple of a base unit that time.ParseDuration knows.
type typedUnit struct {
	names, base string
	multiple    time.Duration
}

var typedUnits = []typedUnit{
	{"ns nanosecond nanoseconds", "ns", 1},
	{"us µs μs microsecond microseconds", "us", 1},
	{"ms msec millisecond milliseconds", "ms", 1},
	{"s sec secs second seconds", "s", 1},
	{"m min mins minute minutes", "m", 1},
	{"h hr hrs hour hours", "h", 1},
	{"d day days", "h", 24},
	{"w wk week weeks", "h", 7 * 24},
}

var (
	// durationTerm matches a number, its unit, and what separates them from the next number.
	durationTerm = regexp.MustCompile(`^(\d+\.?\d*|\.\d+)\s*(\pL*)(?:,?\s+(?:and\s+)?)?`)
	// calendarUnit matches the units that have no fixed length.
	calendarUnit = regexp.MustCompile(`^(?i:mo|mon|months?|y|yrs?|years?)$`)
	wholeDays    = regexp.MustCompile(`^\d+d$`)
)

// ParseDuration parses a duration that is not negative, such as "30m", "30 min", "1.5 hours", "1h 30m",
// "7d" or "1 week". A day has 24 hours. Every number needs a unit, except for a single 0. An error quotes
// the text and names the cause.
func ParseDuration(text string) (time.Duration, error) {
	d, err := sumTerms(strings.Join(strings.Fields(text), " "))
	if err != nil {
		return 0, fmt.Errorf("%.40q is not a valid duration: %w", text, err)
	}
	return d, nil
}

func sumTerms(text string) (sum time.Duration, err error) {
	rest, negative := strings.CutPrefix(text, "-")
	if !negative {
		rest = strings.TrimPrefix(rest, "+")
	}
	if rest == "0" {
		return 0, nil
	}
	var previous typedUnit
	for more := true; more; more = rest != "" {
		term := durationTerm.FindStringSubmatch(rest)
		if term == nil {
			return 0, errors.New("write a number and a unit, as in 90s, 30 min, 1h30m or 7 days")
		}
		rest = rest[len(term[0]):]
		if term[2] == "" && strings.HasPrefix(rest, ",") {
			return 0, errors.New("a comma is ambiguous, so write fractions with a point, as in 1.5h, and thousands without a separator")
		}
		unit, err := findUnit(term[1], term[2])
		if err != nil {
			return 0, err
		}
		if unit.multiple > 1 && previous.multiple == 1 { // 1h30d is probably a mistyped 1h30m
			return 0, errors.New("weeks and days must come before the smaller units")
		}
		d, err := time.ParseDuration(term[1] + unit.base)
		if err != nil || d > (math.MaxInt64-sum)/unit.multiple {
			return 0, errors.New("it is too long")
		}
		sum += d * unit.multiple
		previous = unit
	}
	if negative && sum > 0 {
		return 0, errors.New("it must not be negative")
	}
	return sum, nil
}

// findUnit returns the unit with the given name. The number that precedes it is only used in an error.
func findUnit(number, unit string) (typedUnit, error) {
	switch {
	case unit == "":
		return typedUnit{}, fmt.Errorf("the number %.20s needs a unit, such as s, min, h or d", number)
	case unit == "M":
		return typedUnit{}, errors.New("the unit M could mean minutes or months, so write min for minutes, or a number of days")
	case calendarUnit.MatchString(unit):
		return typedUnit{}, errors.New("months and years vary in length, so write a number of days, such as 30d")
	}
	for _, u := range typedUnits {
		if slices.Contains(strings.Fields(u.names), strings.ToLower(unit)) {
			return u, nil
		}
	}
	return typedUnit{}, fmt.Errorf("the unit %.20q is unknown, so use ms, s, min, h, d or w", unit)
}

// NormalizeDuration prepares a typed duration for being stored as text. It returns the form of
// StoredDuration, unless every release can parse the text as it is, or the text is not a duration.
func NormalizeDuration(text string) string {
	_, goErr := time.ParseDuration(text)
	d, err := ParseDuration(text)
	if err != nil || goErr == nil || wholeDays.MatchString(text) {
		return text
	}
	return StoredDuration(d)
}

// DurationValue is the value of a command-line flag that ParseDuration reads. It suits the packages flag
// and pflag.
type DurationValue time.Duration

// DurationFlag sets *into to its default, and returns the flag value that writes to it.
func DurationFlag(into *time.Duration, byDefault time.Duration) *DurationValue {
	*into = byDefault
	return (*DurationValue)(into)
}

// Set implements flag.Value.
func (v *DurationValue) Set(text string) error {
	d, err := ParseDuration(text)
	*v = DurationValue(d)
	return err
}

// String implements flag.Value. Zero has no unit, so that help texts recognize it and omit the default.
func (v *DurationValue) String() string {
	if *v == 0 {
		return "0"
	}
	return time.Duration(*v).String()
}

// Type implements pflag.Value.
func (*DurationValue) Type() string { return "duration" }
