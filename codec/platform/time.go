package platform

import (
	"fmt"
	"strings"
	"time"

	"dormouse/codec/series"
)

// AppendTime appends an instant as 2026-01-31T12:00:00.000Z.
func AppendTime(dst []byte, t time.Time) []byte {
	dst = t.UTC().AppendFormat(dst, time.RFC3339) // package time formats this layout several times faster than others
	ms := t.Nanosecond() / int(time.Millisecond)
	return append(dst[:len(dst)-len("Z")], '.', byte('0'+ms/100), byte('0'+ms/10%10), byte('0'+ms%10), 'Z')
}

// ParseTime reads an instant as the platform and its clients write it, in queries,
// parameters and bodies alike:
//
//	2026-01-31  2026-01-31T12:00  2026-01-31T12:00:00.123Z  2026-01-31 12:00:00+01:00
//
// A date alone is its midnight, and what has no zone is UTC. The offset may lack its
// colon or its minutes. Its plus sign may be a blank, which is what a query makes of one
// that was not escaped. An error names the byte at which the text is none of these.
func ParseTime(s string) (time.Time, error) { return ParseTimeIn(s, time.UTC) }

// ParseTimeIn is ParseTime with another zone than UTC for a text that names none.
func ParseTimeIn(s string, zone *time.Location) (time.Time, error) {
	c := clock{text: s}
	t := c.read()
	if c.fault != "" {
		return time.Time{}, wrongShape("%.60q is not a valid time (at byte %d, %s); "+
			"use the format 2026-01-31T12:00:00.000Z", s, c.at, c.fault)
	}
	if c.zoned || zone == time.UTC {
		return t, nil
	}
	if len(s) == len(time.DateOnly) { // clocks can skip or repeat midnight, but not noon
		noon := time.Date(t.Year(), t.Month(), t.Day(), 12, 0, 0, 0, zone)
		return series.Interval{Count: 1, Unit: 'd'}.StartIn(noon, zone), nil
	}
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), zone).UTC(), nil
}

// clock reads the parts of an instant and keeps the first fault, with its place.
type clock struct {
	text  string
	at    int
	fault string
	zoned bool // the text names its zone
}

func (c *clock) fail(fault string, at int) {
	if c.fault == "" {
		c.fault, c.at = fault, at
	}
}

func (c *clock) ended() bool { return c.fault != "" || c.at == len(c.text) }

// next takes one of the signs.
func (c *clock) next(signs string) bool {
	if c.ended() || strings.IndexByte(signs, c.text[c.at]) < 0 {
		return false
	}
	c.at++
	return true
}

// number reads that many digits, and no value above the highest.
func (c *clock) number(what string, digits, highest int) (n int) {
	from := c.at
	for c.fault == "" && c.at < from+digits {
		if c.at == len(c.text) || c.text[c.at] < '0' || c.text[c.at] > '9' {
			c.fail(fmt.Sprintf("%s of %d digits is missing", what, digits), from)
			return 0
		}
		n = 10*n + int(c.text[c.at]-'0')
		c.at++
	}
	if n > highest {
		c.fail("there is no such "+strings.TrimPrefix(strings.TrimPrefix(what, "a "), "an "), from)
	}
	return n
}

func (c *clock) sign(sign, what string) {
	if !c.next(sign) {
		c.fail(what+" is missing", c.at)
	}
}

func (c *clock) read() time.Time {
	year := c.number("a year", 4, 9999)
	c.sign("-", "a hyphen")
	month := c.number("a month", 2, 12)
	if month == 0 {
		c.fail("there is no such month", c.at-2)
	}
	c.sign("-", "a hyphen")
	from := c.at
	day := c.number("a day", 2, 31)
	date := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	if date.Day() != day {
		c.fail("there is no such day", from)
	}
	if c.ended() {
		return date
	}
	c.sign("Tt ", "the T between date and time")
	t := date.Add(c.time())
	c.zoned = !c.ended()
	t = t.Add(-c.offset())
	if !c.ended() {
		c.fail("unexpected text follows the time", c.at)
	}
	if t.Year() < 0 || t.Year() > 9999 {
		c.fail("there is no such year", 0)
	}
	return t
}

// time is that of the day, to the minute at least.
func (c *clock) time() time.Duration {
	d := time.Duration(c.number("an hour", 2, 23)) * time.Hour
	c.sign(":", "a colon")
	d += time.Duration(c.number("a minute", 2, 59)) * time.Minute
	if !c.next(":") {
		return d
	}
	d += time.Duration(c.number("a second", 2, 59)) * time.Second
	if !c.next(".,") {
		return d
	}
	from := c.at
	for unit := 100 * time.Millisecond; !c.ended() && c.text[c.at] >= '0' && c.text[c.at] <= '9'; unit /= 10 {
		d += time.Duration(c.text[c.at]-'0') * unit // digits behind the ninth say nothing
		c.at++
	}
	if c.at == from {
		c.fail("a fraction is missing", from)
	}
	return d
}

// maxOffset is more than any place on earth is away from UTC, in hours.
const maxOffset = 18

// offset is what the clocks of the zone are ahead of UTC.
func (c *clock) offset() time.Duration {
	blank := c.next(" ") // before the sign, or in the place of a plus
	if c.next("Zz") || c.ended() && !blank {
		return 0
	}
	ahead := time.Duration(1)
	switch {
	case c.next("-"):
		ahead = -1
	case !c.next("+ ") && !blank:
		c.fail("a time zone such as Z or +01:00 is expected", c.at)
	}
	d := time.Duration(c.number("an offset in hours", 2, maxOffset)) * time.Hour
	if !c.ended() {
		c.next(":")
		d += time.Duration(c.number("an offset in minutes", 2, 59)) * time.Minute
	}
	return ahead * d
}

// Timestamp is a time.Time that is encoded to JSON in Cumulocity IoT's time format.
type Timestamp struct{ time.Time }

// Stamp returns t as a Timestamp.
func Stamp(t time.Time) Timestamp { return Timestamp{t} }

// MarshalJSON implements json.Marshaler.
func (t Timestamp) MarshalJSON() ([]byte, error) {
	return append(AppendTime([]byte{'"'}, t.Time), '"'), nil
}
