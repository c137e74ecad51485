package source

import (
	"fmt"
	"strings"

	"dormouse/internal/domain/tabletext"
	"dormouse/node/core/table"
)

// evidence is what the unambiguous cells of a whole file show about its conventions.
type evidence struct {
	point, comma   markEvidence
	hasOtherCommas bool        // a column that is not imported has a decimal comma
	orders         orders      // in which all dates exist
	orderRow       int         // the last row that has ruled out an order, or 0
	lastDate       writtenDate // of the previous row
}

// evidence reads the file once more when the first ambiguous cell needs it.
func (r *Reader) evidence() *evidence {
	if r.surveyed != nil {
		return r.surveyed
	}
	r.surveyed = &evidence{orders: anyOrder}
	// An error is left to the pass that reads the values, which will meet it too.
	_ = r.eachDataRow(func(number int, cells []table.Value, fault string) error {
		if fault == "" {
			r.surveyed.noteDate(r.layout, number, cells)
			r.surveyed.noteNumbers(r.layout, number, cells)
		}
		return nil
	})
	return r.surveyed
}

func (e *evidence) noteDate(l *layout, row int, cells []table.Value) {
	text := cells[l.time].Text
	if l.date != absent {
		text = cells[l.date].Text
	}
	if tabletext.CountDigits(text) >= 4 { // the year comes first
		return
	}
	c := scanner{rest: text}
	var s stamp
	c.date(&s)
	if c.isWrong || s.digits[0] == 0 || s.digits[1] == 0 || s.writtenDate == e.lastDate {
		return
	}
	e.lastDate = s.writtenDate
	valid := s.existing(s.usual)
	if valid != 0 && e.orders&^valid != 0 {
		e.orders &= valid
		e.orderRow = row
		if valid == s.usual {
			e.orderRow = 0
		}
	}
}

func (e *evidence) noteNumbers(l *layout, row int, cells []table.Value) {
	for i := range l.values {
		cell := &cells[l.values[i].index]
		points, commas := strings.Count(cell.Text, "."), strings.Count(cell.Text, ",")
		if points+commas == 1 && (points == 1 && e.point.row != 0 || commas == 1 && e.comma.row != 0) {
			continue // the cell could only repeat what is known
		}
		point, comma := spellings(cell)
		e.point.note(row, point, comma)
		e.comma.note(row, comma, point)
	}
	for i := range min(len(cells), len(l.uses)) {
		if l.uses[i] == "" && strings.Contains(cells[i].Text, ",") {
			point, comma := spellings(&cells[i])
			e.hasOtherCommas = e.hasOtherCommas || comma.JSON != "" && point.JSON == ""
		}
	}
}

// spellings reads the number in a cell with each decimal mark. Any unit may follow the number.
func spellings(cell *table.Value) (point, comma tabletext.Spelling) {
	if cell.Kind != table.TextValue || !strings.ContainsAny(cell.Text, ".,") {
		return point, comma
	}
	number, _ := tabletext.CutUnit(cell.Text)
	return tabletext.Spell(number, '.'), tabletext.Spell(number, ',')
}

// conclusions are the decisions about a file that its columns do not show.
type conclusions struct {
	mark, order   conclusion
	hasLocalTimes bool
	hasBareDates  bool
	emptyCells    int
}

// conclusion is a convention, with the row that proves it, or 0.
type conclusion struct {
	what string
	row  int
}

func (c conclusion) sentence(beginning string) string {
	if c.row == 0 {
		return fmt.Sprintf("%s %s.", beginning, c.what)
	}
	return fmt.Sprintf("%s %s, as row %d shows.", beginning, c.what, c.row)
}

func (c *conclusions) notes(s *settings) (notes []string) {
	if c.hasLocalTimes {
		notes = append(notes, fmt.Sprintf("Times without an offset are in the zone %s.", s.zone))
	}
	switch {
	case s.Midnight == midnightEnd:
		notes = append(notes, "The time 00:00, and a date without a time, stand for the end of that day.")
	case c.hasBareDates:
		notes = append(notes, "A date without a time stands for the beginning of that day.")
	}
	if s.interval.Count > 0 {
		notes = append(notes, fmt.Sprintf("Each time is the start of an interval of %s, and the reading is stored at the end of that interval.", s.StartOfInterval))
	}
	if c.order.what != "" {
		notes = append(notes, c.order.sentence("Dates have the order"))
	}
	if c.mark.what != "" {
		notes = append(notes, c.mark.sentence("The decimal mark is the"))
	}
	if c.emptyCells > 0 {
		notes = append(notes, fmt.Sprintf("Empty cells in the columns of values give no reading. The file has %d of them.", c.emptyCells))
	}
	return notes
}
