package source

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"dormouse/internal/domain/tabletext"
	"dormouse/node/core/table"
)

// lastHeaderRow is the last row in which the header is looked for.
const lastHeaderRow = 50

// candidate is a row that may be the header. The zero value stands for a table without rows.
type candidate struct {
	*headerReader
	row int // 0 if the table has no header
	// isTentative says that the row fits only because the column of times is named by its number, and that no reading has
	// followed it yet.
	isTentative bool
}

func (c candidate) isValid() bool { return c.headerReader != nil && c.fault == "" }

// isBetterThan prefers a valid header, and otherwise the row that gives the most helpful refusal.
func (c candidate) isBetterThan(other candidate) bool {
	switch {
	case c.headerReader == nil || other.headerReader == nil:
		return c.headerReader != nil
	case c.isValid() && other.isValid() && c.isTentative != other.isTentative:
		return other.isTentative
	case c.isValid() || other.isValid():
		return !other.isValid() || c.isValid() && c.row < other.row
	case c.found != other.found:
		return c.found > other.found
	}
	return len(c.header) > len(other.header)
}

// unnamed returns the number of imported columns for which the row has no text.
func (c candidate) unnamed() (count int) {
	for i, name := range c.header {
		if name == "" && c.uses[i] != "" {
			count++
		}
	}
	return count
}

// wouldHide reports whether the row directly above is a complete header that has a unit or names a start, and c does not.
func (c candidate) wouldHide(above candidate) bool {
	hasUnit := func(v valueColumn) bool { return v.headerUnit != "" }
	hidesUnit := slices.ContainsFunc(above.values, hasUnit) && !slices.ContainsFunc(c.values, hasUnit)
	hidesStart := namesStart.MatchString(above.header[above.time]) && !namesStart.MatchString(c.header[c.time])
	return above.row == c.row-1 && above.unnamed() == 0 && (hidesUnit || hidesStart)
}

func (c candidate) refusal() error {
	switch {
	case c.headerReader == nil:
		return refuse("The file is empty, or has no table in its first %d rows. If the header is in another row, specify the option headerRow.", lastHeaderRow)
	case c.row == 0:
		return refuse("%s", c.fault)
	}
	return refuse("%s Row %d has the columns %s.", c.fault, c.row, listNames(c.header))
}

// findHeader returns the header, or else the row that comes closest to being one. The header is the first row that has
// the required columns. If the column of times is named by its number, a title has them too, so the header is then the last
// of the rows above the readings that name the most of these columns.
func findHeader(rows rowSource, s *settings) (best candidate, _ error) {
	errEnough := errors.New("no header can follow")
	err := rows(func(number int, cells []table.Value, _ string) error {
		switch {
		case number > cmp.Or(s.headerRow, lastHeaderRow):
			return errEnough
		case number < s.headerRow || isEmpty(cells):
			return nil
		}
		c := newCandidate(s, number, cells)
		isSearching := s.Header != "no" && s.headerRow == 0
		switch {
		case best.isTentative && best.hasTime(cells):
			best.isTentative = false
		case best.isTentative:
			if !c.isValid() || c.hasNumbers(cells) || c.found-c.numbered < best.found-best.numbered || c.unnamed() > best.unnamed() {
				break
			}
			if c.wouldHide(best) {
				c.fail("Rows %d and %d could both be the header. Specify the right one with the option headerRow.", best.row, c.row)
				best = c
				return errEnough
			}
			best = c
		case c.isValid() && isSearching && c.hasTime(cells): // the first reading must not be dropped as the header
			c.fail("The table seems to have no header. If so, set the option header to no.")
			best = c
			return errEnough
		case c.isBetterThan(best):
			best = c
		}
		if best.isValid() && !best.isTentative {
			return errEnough
		}
		return nil
	})
	if err != errEnough {
		return best, err
	}
	return best, nil
}

func newCandidate(s *settings, number int, cells []table.Value) candidate {
	header := make([]string, min(len(cells), maxColumns+1))
	for i := range header {
		header[i] = cells[i].Text
		if s.Header == "no" {
			header[i] = strconv.Itoa(i + 1)
		}
	}
	c := candidate{headerReader: readHeader(s, header), row: number}
	if s.Header == "no" {
		c.row = 0
		return c
	}
	c.isTentative = c.isValid() && s.headerRow == 0 && c.isTimeNumbered()
	return c
}

func (l *layout) isTimeNumbered() bool {
	return l.time == columnNumber(l.TimeColumn) || l.time == columnNumber(l.DateColumn)
}

// mayBeHeader reports whether a row that is no reading could be the real header of a table whose column of times is named
// by its number. The rows above it would then be a title, even if they look like readings.
func (l *layout) mayBeHeader(number int, cells []table.Value) bool {
	if !l.isTimeNumbered() || l.Header == "no" || l.headerRow != 0 || number > lastHeaderRow || len(cells) < l.width {
		return false
	}
	timeText := cells[l.time].Text
	lacksName := func(v valueColumn) bool {
		return !strings.ContainsFunc(cells[v.index].Text, unicode.IsLetter) || cells[v.index].Text == timeText
	}
	return strings.ContainsFunc(timeText, unicode.IsLetter) && !l.hasTime(cells) && !l.hasNumbers(cells) && !slices.ContainsFunc(l.values, lacksName)
}

// columnNumber returns the index of the column that an option names by its number, or absent.
func columnNumber(option string) int {
	number, err := strconv.Atoi(option)
	if err != nil || number < 1 {
		return absent
	}
	return number - 1
}

// hasTime reports whether a row has a time or a number in the column of the times, as a reading has. A time that cannot be
// read counts if it begins with a digit and the row has a value.
func (l *layout) hasTime(cells []table.Value) bool {
	if l.time >= len(cells) || cells[l.time].Text == "" {
		return false
	}
	cell := &cells[l.time]
	s, ok := parseStamp(cell.Text)
	isStamp := ok && (s.possible != 0 || s.hasClock)
	_, unit := tabletext.CutUnit(cell.Text)
	return isStamp || unit == "" && isNumber(cell) || tabletext.CountDigits(cell.Text) > 0 && l.hasNumbers(cells)
}

// hasNumbers reports whether a row has a number in a column of values. It may then be a reading whose time is damaged.
func (l *layout) hasNumbers(cells []table.Value) bool {
	return slices.ContainsFunc(l.values, func(v valueColumn) bool { return v.index < len(cells) && isNumber(&cells[v.index]) })
}

func isNumber(cell *table.Value) bool {
	number, _ := tabletext.CutUnit(cell.Text)
	return cell.Kind != table.TextValue || tabletext.Spell(number, '.').JSON != "" || tabletext.Spell(number, ',').JSON != ""
}
