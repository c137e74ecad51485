package words

import (
	"regexp"
	"strings"
	"time"

	"dormouse/internal/util/human"
)

// Clock formats times relative to Now, in the user's time zone. The zero Zone is UTC.
type Clock struct {
	Now  time.Time
	Zone *time.Location
}

// Moment is a time as pages show it. The browser keeps Since up to date.
type Moment struct {
	Exact string // RFC 3339, for the browser
	Title string // to the second, with the zone
	Text  string // 14:32; Wednesday, 07:55; 3 March; 3 March 2025
	Since string // 10 h ago; in 18 min
}

// Zero says that there is no time to show.
func (m Moment) Zero() bool { return m.Exact == "" }

func (c Clock) zone() *time.Location {
	if c.Zone == nil {
		return time.UTC
	}
	return c.Zone
}

// Moment formats a time in all the ways that pages show it. The zero time gives the zero Moment.
func (c Clock) Moment(t time.Time) Moment {
	if t.IsZero() {
		return Moment{}
	}
	t = t.In(c.zone())
	return Moment{Exact: t.Format(time.RFC3339), Title: t.Format("Monday, 2 January 2006, 15:04:05 MST"), Text: c.At(t), Since: c.Since(t)}
}

// At formats a time as the time of day if it is today, adds the day if that is near, and gives
// the date otherwise.
func (c Clock) At(t time.Time) string {
	now := c.Now.In(c.zone())
	t = t.In(c.zone())
	days := int(date(t).Sub(date(now)) / (24 * time.Hour))
	switch {
	case days == 0:
		return t.Format("15:04")
	case days == -1:
		return "yesterday, " + t.Format("15:04")
	case days == 1:
		return "tomorrow, " + t.Format("15:04")
	case days > -7 && days < 7:
		return t.Format("Monday, 15:04")
	case t.Year() == now.Year():
		return t.Format("2 January")
	}
	return t.Format("2 January 2006")
}

// TimeOfDay formats a time like 14:32, without its day.
func (c Clock) TimeOfDay(t time.Time) string { return t.In(c.zone()).Format("15:04") }

// Stamp formats a time with its full date, for tables that span many days.
func (c Clock) Stamp(t time.Time) string { return t.In(c.zone()).Format("2 Jan 2006, 15:04") }

// utcTime matches a time in UTC in the two forms in which the server writes it into sentences.
var utcTime = regexp.MustCompile(`\b\d{4}-\d\d-\d\d(?:T\d\d:\d\d:\d\d(?:\.\d+)?Z| \d\d:\d\d UTC)\b`)

// LocalTimes converts the times in a sentence of the server, such as the text of an alarm, from UTC to the user's zone.
func (c Clock) LocalTimes(sentence string) string {
	if c.zone().String() == "UTC" {
		return sentence
	}
	return utcTime.ReplaceAllStringFunc(sentence, func(text string) string {
		t, err := time.Parse(time.RFC3339, strings.Replace(strings.Replace(text, " UTC", ":00Z", 1), " ", "T", 1))
		if err != nil {
			return text
		}
		return c.exactStamp(t)
	})
}

// zonedTime matches a time in RFC 3339 format, with the name of its zone if that follows. It also matches a quotation,
// so that a time inside one is passed over.
var zonedTime = regexp.MustCompile(`"[^"]*"|“[^”]*”|\b\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)(?: \([\w/+-]+\))?`)

// ReadableTimes is like LocalTimes, but also rewrites times with an offset, and does so for a user in UTC too.
func (c Clock) ReadableTimes(sentence string) string {
	return c.LocalTimes(zonedTime.ReplaceAllStringFunc(sentence, func(text string) string {
		stamp, _, _ := strings.Cut(text, " ")
		t, err := time.Parse(time.RFC3339, stamp)
		if err != nil {
			return text
		}
		if c.Stamp(t) == c.Stamp(t.Add(time.Hour)) || c.Stamp(t) == c.Stamp(t.Add(-time.Hour)) { // the clocks go back
			return c.exactStamp(t) + t.In(c.zone()).Format(" (UTC-07:00)")
		}
		return c.exactStamp(t)
	}))
}

// exactStamp is Stamp with the seconds, unless they are zero.
func (c Clock) exactStamp(t time.Time) string {
	if t.Second() != 0 {
		return c.Stamp(t) + t.Format(":05")
	}
	return c.Stamp(t)
}

// date returns midnight UTC of the same calendar day, so that days can be counted by subtraction.
func date(t time.Time) time.Time {
	y, m, d := t.Date()
	return time.Date(y, m, d, 0, 0, 0, 0, time.UTC)
}

// Since formats the distance from Now, like "10 h ago" or "in 18 min".
func (c Clock) Since(t time.Time) string {
	d := c.Now.Sub(t)
	switch {
	case d >= 0 && d < time.Second || d < 0 && d > -time.Second:
		return "now"
	case d > 0:
		return human.Duration(d) + " ago"
	}
	return "in " + human.Duration(d)
}
