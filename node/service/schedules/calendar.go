package schedules

import (
	"cmp"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"dormouse/internal/util/timing"
)

// calendar yields the times that a cron expression names in a time zone.
//
// In a zone with daylight saving time, the library would skip 02:30 on one night of the year and yield it twice on
// another. It therefore sees only readings of the zone's clock, which are passed as times in UTC, and the calendar converts
// them. A reading that the clock skips is due at the moment of the change, and one that it repeats is due the first time.
// An expression that names all hours means an interval rather than times of the day, so it keeps its pace through a change.
type calendar struct {
	readings *cron.SpecSchedule
	zone     *time.Location
}

func parseCalendar(expression string, zone *time.Location) (calendar, error) {
	if strings.Contains(expression, "=") { // the library's prefix TZ=
		return calendar{}, errors.New("the time zone belongs in its own field")
	}
	parsed, err := cron.ParseStandard(withSundayAsZero(expression))
	if err != nil {
		return calendar{}, err
	}
	readings, namesTimes := parsed.(*cron.SpecSchedule)
	if !namesTimes {
		return calendar{}, errors.New("@every is not supported")
	}
	readings.Location = time.UTC
	beforeLeapDay := time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)
	if readings.Minute == 0 || readings.Hour == 0 || readings.Next(beforeLeapDay).IsZero() {
		return calendar{}, errors.New("no date matches it")
	}
	return calendar{readings, zone}, nil
}

// untilSunday matches a range of days of the week that ends on Sunday, with an optional step.
var untilSunday = regexp.MustCompile(`(?i)^([0-6]|mon|tue|wed|thu|fri|sat|sun)-(7|0|sun)(/[1-6])?$`)

// withSundayAsZero rewrites the days of the week for the library, whose week goes from 0 to 6. It returns an expression
// that the library accepts as it is.
func withSundayAsZero(expression string) string {
	fields := strings.Fields(expression)
	if len(fields) != len(cronFields) || weekdayField.values(fields[4]) != nil {
		return expression
	}
	items := strings.Split(fields[4], ",")
	for i, item := range items {
		parts := untilSunday.FindStringSubmatch(item)
		switch {
		case weekdayField.values(item) != nil:
		case item == "7-7":
			items[i] = "0"
		case item == "7" || strings.HasPrefix(item, "7-"):
			items[i] = "0" + item[1:]
		case parts != nil:
			step, _ := strconv.Atoi(cmp.Or(strings.TrimPrefix(parts[3], "/"), "1")) // the pattern allows only a digit
			var days []string
			for day := weekdayField.values(parts[1])[0]; day <= 7; day += step {
				days = append(days, strconv.Itoa(day%7))
			}
			items[i] = strings.Join(days, ",")
		}
	}
	fields[4] = strings.Join(items, ",")
	return strings.Join(fields, " ")
}

func (c calendar) namesAllHours() bool {
	const allHours = 1<<24 - 1
	return c.readings.Hour&allHours == allHours
}

func (c calendar) offsetAt(t time.Time) time.Duration {
	_, seconds := t.In(c.zone).Zone()
	return time.Duration(seconds) * time.Second
}

// next returns the first time after the given one, in UTC. It returns the zero time if there is none within five years.
func (c calendar) next(after time.Time) time.Time {
	for t := after; ; { // t visits each period in which the zone has one offset
		offset := c.offsetAt(t)
		start, end := t.In(c.zone).ZoneBounds()
		justBefore := start.Add(-time.Second)
		passed := justBefore.Add(c.offsetAt(justBefore)) // the highest reading that is not due any more
		if c.namesAllHours() {
			passed = justBefore.Add(offset)
		}
		if !after.Before(start) {
			passed = timing.Max(passed, after.Add(offset))
		}
		reading := c.readings.Next(passed.UTC())
		if reading.IsZero() {
			return reading
		}
		due := timing.Max(reading.Add(-offset), start)
		if !end.IsZero() && !end.After(t) { // ZoneBounds ends a leap year one day early
			end = end.Add(24 * time.Hour)
		}
		if end.IsZero() || due.Before(end) {
			return due.UTC()
		}
		t = end
	}
}
