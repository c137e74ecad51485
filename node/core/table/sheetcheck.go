package table

import (
	"unicode/utf16"

	"dormouse/node/api"
)

var (
	errSheetFull = api.Refuse(api.ErrUnprocessable,
		"The table has more than %d rows, which is all that an Excel sheet can hold. Export it as CSV instead.", MaxRows)
	errCellFull = api.Refuse(api.ErrUnprocessable,
		"The table has a text of more than %d characters, which is all that an Excel cell can hold. Export it as CSV instead.", maxCellLength)
)

// SheetCheck is a Writer that writes nothing, and fails as soon as the table would not fit on an Excel sheet. The zero
// value is ready to use.
type SheetCheck struct{ rows int }

// Row counts a row.
func (s *SheetCheck) Row(cells ...Cell) error {
	s.rows++
	if s.rows > MaxRows {
		return errSheetFull
	}
	for _, c := range cells {
		if len(c.text) > maxCellLength && len(utf16.Encode([]rune(c.text))) > maxCellLength {
			return errCellFull
		}
	}
	return nil
}

// Close does nothing.
func (*SheetCheck) Close() error { return nil }
