package api

import (
	"fmt"
	"time"

	"dormouse/codec/platform"
)

// CheckLocalTime returns an error if a time without an offset occurs twice or never in a zone, because the clocks are
// changed. The text must be valid for platform.ParseTimeIn, which would silently choose an instant.
func CheckLocalTime(text string, zone *time.Location) error {
	if platform.HasOffset(text) || len(text) == len(time.DateOnly) { // a date means the first instant of its day
		return nil
	}
	wall, _ := platform.ParseTime(text)
	var readings []string // the text with the offsets before and after a change of the clocks
	matches := 0
	for _, days := range []int{-1, 1} {
		_, offset := wall.AddDate(0, 0, days).In(zone).Zone()
		at := wall.Add(-time.Duration(offset) * time.Second)
		readings = append(readings, at.In(time.FixedZone("", offset)).Format(time.RFC3339Nano))
		_, actual := at.In(zone).Zone()
		if actual == offset {
			matches++
		}
	}
	if matches == 1 || readings[0] == readings[1] {
		return nil
	}
	problem := "occurs twice, because the clocks go back"
	if matches == 0 {
		problem = "does not exist, because the clocks go forward"
	}
	return fmt.Errorf("%s %s. Add the offset, as in %s or %s", text, problem, readings[0], readings[1])
}
