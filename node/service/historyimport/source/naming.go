package source

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"dormouse/codec/series"
	"dormouse/internal/domain/provision"
	"dormouse/node/core/table"
)

// maxName is the length, in bytes, that the name of a device, a series, a unit or a type can have.
const maxName = series.MaxText

// parseSeries splits the name of a series. It returns the cause if the name is not valid.
func parseSeries(name string) (s series.Series, cause string) {
	s.Fragment, s.Name, _ = strings.Cut(name, ".")
	switch {
	case len(name) > maxName:
		return s, fmt.Sprintf("the series %s is longer than %d bytes", quote(name), maxName)
	case s.Fragment == "" || s.Name == "":
		return s, fmt.Sprintf("%s is not a fragment and a series with a dot between them, such as water.volume", quote(name))
	case series.IsReservedFragment(s.Fragment):
		return s, fmt.Sprintf("a fragment cannot have the name %s", quote(s.Fragment))
	}
	return s, ""
}

// cutUnit splits a text such as "Volume [m3]". The argument brackets has the pairs of brackets that can enclose the unit.
func cutUnit(text, brackets string) (name, unit string) {
	for ; brackets != ""; brackets = brackets[2:] {
		open := strings.LastIndexByte(text, brackets[0])
		if open > 0 && text[len(text)-1] == brackets[1] {
			return strings.TrimSpace(text[:open]), strings.TrimSpace(text[open+1 : len(text)-1])
		}
	}
	return text, ""
}

// unitFamilies lists, in lower case, usual units that can be mistaken for each other.
var unitFamilies = [][]string{
	{"wh", "kwh", "mwh", "gwh", "w", "kw", "mw", "kj", "mj", "gj", "varh", "kvarh"},
	{"ml", "l", "hl", "m³", "gal", "ft3", "ccf"},
	{"°c", "°f"},
	{"pa", "hpa", "kpa", "mbar", "bar", "psi"},
}

var lastWord = regexp.MustCompile(`[^\s_,:]*$`)

// rivalUnit returns word if it is a unit of the same family as the stated unit, but not the same one, and otherwise "".
// It is for texts that need not be units at all, such as the end of the name "energy_Wh".
func rivalUnit(word, stated string) string {
	a := strings.ToLower(series.UnitSymbol(word))
	b := strings.ToLower(series.UnitSymbol(stated))
	hasBoth := func(family []string) bool { return slices.Contains(family, a) && slices.Contains(family, b) }
	if a == b || !slices.ContainsFunc(unitFamilies, hasBoth) {
		return ""
	}
	return word
}

// unitAt returns the unit that a row has in the column of units, or "".
func (l *layout) unitAt(cells []table.Value) string {
	if l.unitMayBeAmount && isNumber(&cells[l.unit]) {
		return ""
	}
	return nameAt(cells, l.unit)
}

// labels are the cells of a row that say what its value is.
type labels struct {
	column             int // of the value
	series, unit, kind string
}

// meaning is what a value is. If cause is not empty, the labels are not valid.
type meaning struct {
	series series.Series
	kind   string // the type of the measurement, or "" if none is given
	cause  string
}

// meaningOf combines the options, the header of a column and the labels of a row.
func (l *layout) meaningOf(column *valueColumn, in labels) meaning {
	m := meaning{series: column.series}
	if l.series != absent {
		m.series, m.cause = l.seriesNamed(in.series)
	}
	if m.cause != "" {
		return m
	}
	// The unit of a mapping replaces that of the header, whose brackets may hold something else.
	stated := cmp.Or(m.series.Unit, l.Unit)
	written := in.unit
	if m.series.Unit == "" {
		written = cmp.Or(in.unit, column.headerUnit)
	}
	m.series.Unit = cmp.Or(stated, written)
	m.kind = cmp.Or(in.kind, l.Type)
	switch {
	case max(len(written), len(m.series.Unit), len(m.kind)) > l.maxText():
		m.cause = fmt.Sprintf("the unit or the type is longer than %d bytes", l.maxText())
	case written != "" && !series.IsSameUnit(written, m.series.Unit):
		m.cause = fmt.Sprintf("the file has the unit %s, but %s was specified, and values are never converted", quote(written), quote(stated))
	}
	return m
}

// checkUnits refuses a header whose units contradict the options. Such a row is still the header, so that no other row takes
// its place.
func (l *layout) checkUnits() error {
	for _, column := range l.values {
		if column.meaning.cause != "" {
			return refuse("The column %s cannot be imported, because %s. If the header is wrong, add the unit to the option series, "+
				"as in water.volume [m3].", quote(l.header[column.index]), column.meaning.cause)
		}
	}
	return nil
}

// hasOnlyUnits reports whether a row has no time and no number, but a text in a column of values, as a row of units has.
func (l *layout) hasOnlyUnits(cells []table.Value) bool {
	hasText := func(v valueColumn) bool {
		return strings.ContainsFunc(cells[v.index].Text, unicode.IsLetter) || cells[v.index].Text == "%"
	}
	hasTime := cells[l.time].Text != "" || l.date != absent && cells[l.date].Text != ""
	return !hasTime && l.unit == absent && !l.hasNumbers(cells) && slices.ContainsFunc(l.values, hasText)
}

// checkUnitRow refuses a row of units above the readings, unless the header or the options have the same units. The unit of
// a mapping replaces that of the row, as it does that of the header.
func (l *layout) checkUnitRow(number int, cells []table.Value) error {
	for _, column := range l.values {
		written := strings.Trim(cells[column.index].Text, "[]()")
		if written != "" && column.series.Unit == "" && !series.IsSameUnit(written, cmp.Or(l.Unit, column.headerUnit)) {
			return refuse("Row %d has %s in the column %s. If that is the unit, specify the same unit with the option unit or the option "+
				"series, because values are never converted. Otherwise, remove the row, or specify the option headerRow if it is the header.",
				number, quote(written), quote(l.columnName(column.index)))
		}
	}
	return nil
}

// seriesNamed returns the series for a cell in the column of the series.
func (l *layout) seriesNamed(name string) (series.Series, string) {
	if name == "" {
		return series.Series{}, "the series is missing"
	}
	if len(l.renamed) > 0 {
		to, found := l.renamed[provision.PlainName(name)]
		if found {
			return to, ""
		}
	}
	parse := parseSeries
	if l.isExport {
		parse = parseStoredSeries
	}
	s, cause := parse(name)
	if cause != "" {
		cause += ": give it a series with the option series, as in NAME=water.volume"
	}
	return s, cause
}

// maxMeanings bounds the meanings that are cached.
const maxMeanings = 4096

// meanings caches the results of meaningOf for a table whose rows have labels.
type meanings map[labels]*meaning

func (c meanings) get(l *layout, column *valueColumn, in labels) *meaning {
	m := c[in]
	if m != nil {
		return m
	}
	m = new(l.meaningOf(column, labels{in.column, l.ownText(in.series), l.ownText(in.unit), l.ownText(in.kind)}))
	if len(c) == maxMeanings {
		clear(c)
	}
	if len(in.series)+len(in.unit)+len(in.kind) <= 3*maxName {
		c[labels{in.column, strings.Clone(in.series), strings.Clone(in.unit), strings.Clone(in.kind)}] = m
	}
	return m
}

// guardSigns are the characters that writing a CSV export can add to a text.
const guardSigns = "'\\\r"

// ownText returns a copy of a cell that does not keep the file's text in memory, without an export's guard against formulas.
func (l *layout) ownText(cell string) string {
	if l.isGuarded && strings.ContainsAny(cell, guardSigns) {
		cell = provision.Unguard(strings.ReplaceAll(cell, "\r\n", "\n"))
	}
	return strings.Clone(cell)
}
