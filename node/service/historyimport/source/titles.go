package source

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"dormouse/node/core/table"
)

// readTitles notes the unit and the time zone that rows above the header state, as in "Einheit;Wh" or "# Timezone: UTC",
// so that the options cannot contradict them. What the header itself states has precedence.
func (c candidate) readTitles(rows rowSource) error {
	if c.row <= 1 {
		return nil
	}
	errEnough := errors.New("no title can follow")
	err := rows(func(number int, cells []table.Value, _ string) error {
		if number >= c.row {
			return errEnough
		}
		name, values := splitTitle(cells)
		switch {
		case len(values) == 0:
		case slices.Contains(zoneNames, name) && c.headerZone == nil && c.zoneColumn == absent:
			c.headerZone = zoneInCell(values[0], fmt.Sprint("row ", number))
		case slices.Contains(unitNames, name):
			c.noteTitleUnits(cells, values)
		}
		return nil
	})
	if err != errEnough {
		return err
	}
	return nil
}

// splitTitle returns the plain name with which a title begins, and the texts that follow it.
func splitTitle(cells []table.Value) (name string, values []string) {
	if len(cells) == 0 {
		return "", nil
	}
	name, first, _ := strings.Cut(cells[0].Text, ":")
	values = append(values, strings.TrimSpace(first))
	for i := range cells[1:] {
		values = append(values, cells[i+1].Text)
	}
	return bareName(strings.Trim(name, "# ")), slices.DeleteFunc(values, func(text string) bool { return text == "" })
}

// noteTitleUnits handles a title with one unit for the whole table, or with a unit above each column.
func (l *layout) noteTitleUnits(cells []table.Value, units []string) {
	for i := range l.values {
		column := &l.values[i]
		unit := ""
		switch {
		case len(units) == 1:
			unit = units[0]
		case column.index < len(cells):
			unit = cells[column.index].Text
		}
		column.headerUnit = cmp.Or(column.headerUnit, strings.Clone(rivalUnit(strings.Trim(unit, "[]()"), l.Unit)))
		if l.series == absent {
			column.meaning = l.meaningOf(column, labels{})
		}
	}
}
