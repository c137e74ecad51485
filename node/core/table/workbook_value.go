package table

import (
	"math"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/provision"
)

// role says how the import uses a column, which decides what a number in that column means.
type role uint8

const (
	ignored    role = iota
	quantity        // a setting or a coordinate: the stored value counts, however it is displayed
	label           // a name or an attribute: the zeros and fixed text of the number format count too
	identifier      // like label, but never a date
	hexDigits       // a key, which must be stored as text
)

func roleOf(f provision.Field) role {
	switch {
	case f.Kind == provision.KindKey || f.Kind == provision.KindBytes || f.Kind == provision.KindPEM:
		return hexDigits
	case f.Name == endpointField || strings.HasSuffix(f.Name, "PskId"):
		return identifier
	case f.Name != "" && f.Kind == provision.KindText, strings.HasPrefix(f.Column, attributes.Prefix):
		return label
	}
	return quantity
}

// exactDigits is the number of significant digits that spreadsheets keep.
const exactDigits = 15

func (c *cell) isNumber() bool { return c.kind == "" || c.kind == "n" }

// textOf returns the text to import for a cell, or a fault other than 0.
func (b *book) textOf(c *cell, r role) (string, provision.CellFault) {
	switch {
	case c.isFormula && b.lacksResult(c):
		return "", provision.CellNotCalculated
	case c.kind == "e":
		return "", provision.CellError
	case c.kind == "b":
		return strings.ToUpper(strconv.FormatBool(isTrue(c.value))), 0
	case c.kind == "d" && r != label:
		return "", provision.CellDate
	case c.kind == "d":
		return textOfISODate(c.value)
	case c.isNumber():
		return b.textOfNumber(c, r)
	case strings.ContainsRune(c.value, provision.SheetFaultMark):
		return "", provision.CellUnreadable
	case c.value != "" && r != ignored && r != quantity:
		format := b.formatOf(c)
		return strings.TrimSpace(format.beforeText + c.value + format.afterText), 0
	}
	return c.value, 0
}

var general = &numberFormat{}

func (b *book) formatOf(c *cell) *numberFormat {
	if 0 <= c.style && c.style < len(b.formats) {
		return b.formats[c.style]
	}
	return general
}

// lacksResult reports whether a formula was never calculated. Libraries that write workbooks store either no result
// or, like XlsxWriter and Apache POI, the result 0.
func (b *book) lacksResult(c *cell) bool {
	if c.value == "" {
		return c.isNumber() || !c.hasResult
	}
	n, err := strconv.ParseFloat(c.value, 64)
	return b.isUncalculated && c.isNumber() && err == nil && n == 0
}

func (b *book) textOfNumber(c *cell, r role) (string, provision.CellFault) {
	format := b.formatOf(c)
	n, err := strconv.ParseFloat(c.value, 64)
	switch {
	case r == hexDigits:
		return "", provision.CellNumericKey
	case err != nil || math.IsNaN(n):
		return "", provision.CellUnreadable
	case math.Abs(n) >= math.Pow10(exactDigits):
		return "", provision.CellTooManyDigits
	case format.kind == fullDate && r == label:
		return b.textOfDate(n)
	case format.kind == fullDate || format.kind == partialDate:
		return "", provision.CellDate
	case r == quantity || r == ignored:
		return decimal(n), 0
	case format.kind == unsupported:
		return "", provision.CellFormat
	case format.kind == scientific && (n < 1e11 || math.Mod(n, 1000) == 0): // it was entered as 12E3 or 4.90154E+14
		return "", provision.CellScientific
	case format.kind == scientific:
		return decimal(n), 0
	case format.isPercent:
		n *= 100
	}
	return format.apply(decimal(n)), 0
}

// decimal formats a number without an exponent, and without the noise of binary fractions, as in 9.9661000000000008.
func decimal(n float64) string {
	n, _ = strconv.ParseFloat(strconv.FormatFloat(n, 'e', exactDigits-1, 64), 64) // cannot fail
	return strconv.FormatFloat(n, 'f', -1, 64)
}

// textOfDate formats a number of days as 2026-03-01, or as 2026-03-01 14:30:00.
func (b *book) textOfDate(days float64) (string, provision.CellFault) {
	at, isDate := b.dateOf(days)
	if !isDate {
		return "", provision.CellDate
	}
	return strings.TrimSuffix(at.Round(time.Second).Format(time.DateTime), " 00:00:00"), 0
}

// dateOf converts a number of days into the date and the time of day, to the millisecond and labelled as UTC.
func (b *book) dateOf(days float64) (at time.Time, isDate bool) {
	const (
		march1900 = 61 // spreadsheets disagree about earlier dates
		year1904  = 1462
		year1970  = 25569
		year10000 = 2958466
	)
	if b.from1904 {
		days += year1904
	}
	if days < march1900 || days >= year10000 {
		return at, false
	}
	return time.UnixMilli(int64(math.Round((days - year1970) * millisPerDay))).UTC(), true
}

// textOfISODate formats a date of ISO 8601 as textOfDate does.
func textOfISODate(value string) (string, provision.CellFault) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly} {
		if at, err := time.Parse(layout, value); err == nil {
			return strings.TrimSuffix(at.Round(time.Second).Format(time.DateTime), " 00:00:00"), 0
		}
	}
	return "", provision.CellDate
}

// looksRounded reports whether a long number has only the digits that remain of 4.90154E+14. This happens if the
// list was saved as CSV earlier.
func looksRounded(number string) bool {
	significant := len(strings.TrimRight(number, "0"))
	return len(number) >= 13 && (significant == 5 || significant == 6)
}
