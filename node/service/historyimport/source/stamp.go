package source

import (
	"strconv"
	"strings"
	"time"
	"unicode"

	"dormouse/internal/domain/tabletext"
)

// orders is a set of orders in which a date can have its day, month and year.
type orders uint8

const (
	dmy orders = 1 << iota
	mdy
	ymd
	anyOrder = dmy | mdy | ymd
)

var orderNames = map[string]orders{"dmy": dmy, "mdy": mdy, "ymd": ymd}

// writtenDate is a date as a cell spells it.
type writtenDate struct {
	fields   [3]int // in the order of the text
	digits   [3]int // of each field; 0 for the name of a month
	possible orders // that the form of the text allows; 0 if there is no date
	usual    orders // those among them that are considered unless an option says otherwise
	hasDots  bool
}

// stamp is a date, a time of day or both, as a cell spells them.
type stamp struct {
	writtenDate
	hasClock   bool
	clock      int64 // milliseconds since midnight, up to and including 24:00
	hasOffset  bool
	offset     int  // seconds east of UTC
	isNickname bool // the offset comes from an abbreviation such as CET, which people also use for summer time
}

// scanner reads the parts of a stamp from the front of a text.
type scanner struct {
	rest    string
	isWrong bool
}

// parseStamp reads a time in any of the usual spellings. It does not check that the date exists.
func parseStamp(text string) (s stamp, ok bool) {
	c := scanner{rest: text}
	n := tabletext.CountDigits(text)
	isClock := n > 0 && n < len(text) && text[n] == ':'
	isISO := false
	if !isClock {
		c.date(&s)
		isISO = c.skip("T")
		c.skipAny(". ,_")
		if c.skip("r.") { // Polish for "year"
			c.skipAny(" ,")
		}
	}
	if c.rest != "" {
		hasSeconds := c.clock(&s)
		c.zone(&s, isISO || hasSeconds)
	}
	return s, !c.isWrong && c.rest == ""
}

func (c *scanner) skip(prefix string) (found bool) {
	c.rest, found = strings.CutPrefix(c.rest, prefix)
	return found
}

// skipAny skips the given ASCII characters, which must not be digits, and returns what it has skipped.
func (c *scanner) skipAny(characters string) string {
	n := 0
	for n < len(c.rest) && c.rest[n]-'0' > 9 && strings.IndexByte(characters, c.rest[n]) >= 0 {
		n++
	}
	return c.take(n)
}

func (c *scanner) take(n int) string {
	taken := c.rest[:n]
	c.rest = c.rest[n:]
	return taken
}

// number reads a number of least to most digits.
func (c *scanner) number(least, most int) (value int) {
	n := min(tabletext.CountDigits(c.rest), most)
	c.isWrong = c.isWrong || n < least
	for _, digit := range []byte(c.take(n)) {
		value = value*10 + int(digit-'0')
	}
	return value
}

func (c *scanner) word() string {
	return c.take(len(c.rest) - len(strings.TrimLeftFunc(c.rest, unicode.IsLetter)))
}

func (c *scanner) date(s *stamp) {
	n := tabletext.CountDigits(c.rest)
	if n == len("20060102") || n == len("200601021504") || n == len("20060102150405") {
		s.fields = [3]int{c.number(4, 4), c.number(2, 2), c.number(2, 2)}
		s.digits = [3]int{4, 2, 2}
		s.possible = ymd
		if n != len("200601021504") { // which could also be 060102150405
			s.usual = ymd
		}
		return
	}
	separator := ""
	for i := range s.fields {
		if i > 0 {
			separator = c.skipAny("./-, ")
			c.isWrong = c.isWrong || separator == ""
		}
		s.digits[i] = tabletext.CountDigits(c.rest)
		if s.digits[i] == 0 {
			s.fields[i] = monthNames[strings.ToLower(c.word())]
		} else {
			s.fields[i] = c.number(1, 4)
		}
		c.isWrong = c.isWrong || s.digits[i] == 3 || s.digits[i] > 4
	}
	s.hasDots = strings.HasPrefix(separator, ".")
	s.findOrders()
}

func (s *stamp) findOrders() {
	fits := func(day, month, year int) bool {
		return s.digits[day] >= 1 && s.digits[day] <= 2 && s.digits[month] <= 2 && s.digits[year] >= 2
	}
	if fits(0, 1, 2) {
		s.possible |= dmy
	}
	if fits(1, 0, 2) {
		s.possible |= mdy
	}
	if fits(2, 1, 0) {
		s.possible |= ymd
	}
	s.usual = s.possible
	if s.possible != ymd && (s.digits[0] == 0 || s.digits[1] == 0) { // 03-APR-25 ends with the year
		s.usual &^= ymd
	}
}

// clock reads a time of day.
func (c *scanner) clock(s *stamp) (hasSeconds bool) {
	n := tabletext.CountDigits(c.rest)
	isCompact := n == len("1504") || n == len("150405")
	hour := c.number(1, 2)
	separator := ""
	if !isCompact {
		separator = c.skipAny(":.")
		c.isWrong = c.isWrong || len(separator) != 1
	}
	minute := c.number(2, 2)
	second := 0
	millis := 0
	hasSeconds = n == len("150405") || !isCompact && c.skip(separator)
	if hasSeconds {
		second = c.number(2, 2)
		millis = c.fraction()
	}
	hour = c.halfOfDay(hour)
	s.hasClock = true
	s.clock = int64(((hour*60+minute)*60+second)*1000 + millis)
	c.isWrong = c.isWrong || minute > 59 || second > 59 || s.clock > millisPerDay
	return hasSeconds
}

// fraction reads the decimals of a second, and returns the whole milliseconds.
func (c *scanner) fraction() (millis int) {
	if !c.skip(".") && !c.skip(",") {
		return 0
	}
	digits := c.take(tabletext.CountDigits(c.rest))
	c.isWrong = c.isWrong || digits == ""
	for i := range 3 {
		millis *= 10
		if i < len(digits) {
			millis += int(digits[i] - '0')
		}
	}
	return millis
}

// halfOfDay reads AM or PM, if that follows, and returns the hour from 0 to 23.
func (c *scanner) halfOfDay(hour int) int {
	c.rest = tabletext.TrimPadding(c.rest)
	isMorning := c.skip("AM") || c.skip("am") || c.skip("a.m.")
	if !isMorning && !c.skip("PM") && !c.skip("pm") && !c.skip("p.m.") {
		c.skip("Uhr")
		return hour
	}
	c.isWrong = c.isWrong || hour < 1 || hour > 12
	if isMorning {
		return hour % 12
	}
	return hour%12 + 12
}

// zoneNicknames are the hours east of UTC of European abbreviations.
var zoneNicknames = map[string]int{"WET": 0, "WEST": 1, "BST": 1, "CET": 1, "MEZ": 1, "CEST": 2, "MESZ": 2, "EET": 2, "EEST": 3}

// zone reads an offset from UTC, if one follows. Unless mayBeNegative is set, 00:00-01:00 is a period and no valid time.
func (c *scanner) zone(s *stamp, mayBeNegative bool) {
	c.skipAny(" ")
	name := c.word()
	switch name {
	case "":
	case "Z", "z", "UTC", "GMT":
		s.hasOffset = true
		mayBeNegative = true
	default:
		hours, isKnown := zoneNicknames[name]
		c.isWrong = c.isWrong || !isKnown
		s.hasOffset = true
		s.isNickname = true
		s.offset = hours * 3600
		return
	}
	isNegative := mayBeNegative && c.skip("-")
	if !isNegative && !c.skip("+") {
		return
	}
	c.isWrong = c.isWrong || tabletext.CountDigits(c.rest) == 3
	hours := c.number(1, 2)
	minutes := 0
	if c.skip(":") || tabletext.CountDigits(c.rest) > 0 {
		minutes = c.number(2, 2)
	}
	c.isWrong = c.isWrong || hours > 23 || minutes > 59
	s.hasOffset = true
	s.offset = (hours*60 + minutes) * 60
	if isNegative {
		s.offset = -s.offset
	}
}

const (
	millisPerHour = 60 * 60 * 1000
	millisPerDay  = 24 * millisPerHour
)

// day returns the beginning of the date in Unix milliseconds, as if it were in UTC.
func (s *stamp) day(order orders) (millis int64, exists bool) {
	day, month, year := 0, 1, 2
	switch order {
	case mdy:
		day, month = 1, 0
	case ymd:
		day, year = 2, 0
	}
	fullYear := s.fields[year]
	if s.digits[year] == 2 {
		fullYear = 1970 + (fullYear+30)%100
	}
	t := time.Date(fullYear, time.Month(s.fields[month]), s.fields[day], 0, 0, 0, 0, time.UTC)
	return t.UnixMilli(), s.fields[month] >= 1 && s.fields[month] <= 12 && t.Day() == s.fields[day]
}

// existing returns those of the orders in which the date exists.
func (s *stamp) existing(among orders) (valid orders) {
	for _, order := range [...]orders{dmy, mdy, ymd} {
		if among&order == 0 {
			continue
		}
		_, exists := s.day(order)
		if exists {
			valid |= order
		}
	}
	return valid
}

// parseUnix reads a time since 1970. Its unit is the given decimal of a second: 0 for seconds, 3 for milliseconds and so on.
func parseUnix(text string, digits int) (millis int64, ok bool) {
	c := scanner{rest: text}
	whole := c.take(tabletext.CountDigits(text))
	finerDigits := max(digits-3, 0)
	millis, err := strconv.ParseInt(whole[:max(len(whole)-finerDigits, 0)], 10, 48)
	fraction := c.fraction()
	if digits == 0 {
		millis = millis*1000 + int64(fraction)
	}
	return millis, err == nil && !c.isWrong && c.rest == ""
}

// monthNames has the English, German and Polish names of the months, and their abbreviations.
var monthNames = func() map[string]int {
	names := map[string]int{"sept": 9, "mrz": 3, "paz": 10}
	for _, language := range []string{
		"january february march april may june july august september october november december",
		"januar februar märz april mai juni juli august september oktober november dezember",
		"stycznia lutego marca kwietnia maja czerwca lipca sierpnia września października listopada grudnia",
		"styczeń luty marzec kwiecień maj czerwiec lipiec sierpień wrzesień październik listopad grudzień",
	} {
		for i, name := range strings.Fields(language) {
			names[name] = i + 1
			names[string([]rune(name)[:3])] = i + 1
		}
	}
	return names
}()
