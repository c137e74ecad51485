package schedules

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// These are the periods of a Recurrence.
const (
	Daily   = "daily"
	Weekly  = "weekly"
	Monthly = "monthly"
)

// WorkingDays is the Day of a Recurrence from Monday to Friday.
const WorkingDays = "1-5"

// LastCommonDay is the last day that every month has.
const LastCommonDay = 28

// Recurrence is a cron expression that is easily said in words: one time of day, on every day or on one day of each week or month.
type Recurrence struct {
	Period       string
	Hour, Minute int
	Day          string // of the week, from 0 for Sunday, or WorkingDays; or of the month; empty for Daily
}

// RecurrenceOf returns the recurrence that an expression means, if there is one.
func RecurrenceOf(expression string) (r Recurrence, isFound bool) {
	fields := strings.Fields(withSundayAsZero(expression))
	if len(fields) != len(cronFields) || !isAny(fields[3]) || cronPitfall(expression) != "" {
		return r, false
	}
	minutes, hours := minuteField.values(fields[0]), hourField.values(fields[1])
	if len(minutes) != 1 || len(hours) != 1 {
		return r, false
	}
	r = Recurrence{Hour: hours[0], Minute: minutes[0]}
	days, weekdays := dayField.values(fields[2]), weekdayField.values(fields[4])
	switch {
	case isAny(fields[2]) && isAny(fields[4]):
		r.Period = Daily
	case isAny(fields[2]) && len(weekdays) == 1:
		r.Period, r.Day = Weekly, strconv.Itoa(weekdays[0])
	case isAny(fields[2]) && fmt.Sprint(weekdays) == "[1 2 3 4 5]":
		r.Period, r.Day = Weekly, WorkingDays
	case isAny(fields[4]) && len(days) == 1 && days[0] <= LastCommonDay:
		r.Period, r.Day = Monthly, strconv.Itoa(days[0])
	default:
		return Recurrence{}, false
	}
	return r, true
}

// Cron returns the recurrence as a cron expression.
func (r Recurrence) Cron() string {
	day, weekday := "*", "*"
	switch r.Period {
	case Weekly:
		weekday = r.Day
	case Monthly:
		day = r.Day
	}
	return fmt.Sprintf("%d %d %s * %s", r.Minute, r.Hour, day, weekday)
}

// Clock returns the time of day, such as 02:30.
func (r Recurrence) Clock() string { return fmt.Sprintf("%02d:%02d", r.Hour, r.Minute) }

// String returns words such as "every Monday at 02:30".
func (r Recurrence) String() string {
	number, _ := strconv.Atoi(r.Day) // only WorkingDays and the day of Daily are no numbers
	days := "every day"
	switch {
	case r.Day == WorkingDays:
		days = "Monday to Friday"
	case r.Period == Weekly:
		days = "every " + time.Weekday(number).String()
	case r.Period == Monthly:
		days = "on day " + r.Day + " of every month"
	}
	return days + " at " + r.Clock()
}

// RunsAfter returns the first times after now at which a schedule with the definition's times would run, in its time zone.
// Like the API, it rejects times that are invalid or misleading.
func (d *Definition) RunsAfter(now time.Time) (runs []time.Time, _ error) {
	when, err := d.parseTimes()
	if err != nil {
		return nil, err
	}
	pitfall := cronPitfall(d.Cron)
	if pitfall != "" {
		return nil, invalid("cron", "%s", pitfall)
	}
	for due := when.next(now); !due.IsZero() && len(runs) < shownNextRuns; due = when.next(due) {
		runs = append(runs, due.In(when.zone))
	}
	return runs, nil
}
