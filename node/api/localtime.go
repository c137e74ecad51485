package api

import (
	"fmt"
	"time"

	"dormouse/codec/platform"
)

// ResolveLocalTime counts the instants at which the clocks of a zone show a date and time, which wall has in UTC. If there
// is one, it is both before and after. If there are two or none, because the clocks are changed, before and after are that
// date and time with the offsets from before and after the change.
func ResolveLocalTime(wall time.Time, zone *time.Location) (before, after time.Time, count int) {
	withOffsetOf := func(days int) (at time.Time, isReal bool) {
		_, offset := wall.AddDate(0, 0, days).In(zone).Zone()
		at = wall.Add(-time.Duration(offset) * time.Second)
		_, actual := at.In(zone).Zone()
		return at.In(time.FixedZone("", offset)), actual == offset
	}
	before, isBefore := withOffsetOf(-1)
	after, isAfter := withOffsetOf(1)
	switch {
	case before.Equal(after) || isBefore && !isAfter:
		return before, before, 1
	case isAfter && !isBefore:
		return after, after, 1
	case isBefore:
		return before, after, 2
	}
	return before, after, 0
}

// CheckLocalTime returns an error if a time without an offset occurs twice or never in a zone, because the clocks are
// changed. The text must be valid for platform.ParseTimeIn, which would silently choose an instant.
func CheckLocalTime(text string, zone *time.Location) error {
	if platform.HasOffset(text) || len(text) == len(time.DateOnly) { // a date means the first instant of its day
		return nil
	}
	wall, _ := platform.ParseTime(text)
	before, after, count := ResolveLocalTime(wall, zone)
	if count == 1 {
		return nil
	}
	problem := "occurs twice, because the clocks go back"
	if count == 0 {
		problem = "does not exist, because the clocks go forward"
	}
	return fmt.Errorf("%s %s. Add the offset, as in %s or %s", text, problem, before.Format(time.RFC3339Nano), after.Format(time.RFC3339Nano))
}
