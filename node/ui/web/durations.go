package web

import (
	"strconv"
	"time"

	"dormouse/internal/util/human"
)

// Day is the unit of a field that takes a number of days.
const Day = 24 * time.Hour

// InUnit converts a typed duration, such as "2 hours", to a number of units. It returns any other text unchanged, so a
// bare number keeps its meaning, and the code that parses the number reports what is invalid.
func InUnit(text string, unit time.Duration) string {
	d, err := human.ParseDuration(text)
	if err != nil || unit == 0 {
		return text
	}
	return strconv.FormatFloat(float64(d/unit)+float64(d%unit)/float64(unit), 'f', -1, 64)
}

// ParseDays parses a field of the posted form that takes whole days, as a number or as a duration such as "2 weeks".
func ParseDays(v *Visit, name string) (int64, error) {
	days, err := ParseWhole[int64](InUnit(v.FormText(name), Day))
	if err != nil {
		return 0, InvalidField(name, "“%.40s” is not a whole number of days. Enter a period such as 30, 30 days or 2 weeks.", v.FormText(name))
	}
	return days, nil
}
