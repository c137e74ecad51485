package provision

import "strings"

// This file offers the rules for files of devices to the readers of other tables, so that all imports accept the same
// spellings.

// Delimiters returns the characters that can separate the cells of a CSV file.
func Delimiters() string { return string(delimiters) }

// PlainName returns the name of a column without its case, blanks, underscores and hyphens.
func PlainName(name string) string { return plainName(name) }

// TrimPadding removes blanks and invisible characters from both ends of a cell.
func TrimPadding(cell string) string { return strings.TrimFunc(cell, padding) }

// SplitRecord returns the cells of one CSV record. If the record is not valid, reason says what it has, as in
// "has a quote that is never closed". The delimiter must be one of Delimiters.
func SplitRecord(record string, delimiter byte) (cells []string, reason string) {
	var c cellReader
	cells, n, reason := c.read([]byte(record), delimiter)
	if reason == "" && n < len(record) {
		return nil, bareQuote
	}
	return cells, reason
}

// DamageOfName says how a spreadsheet has damaged the name of a device, as in "looks like a number that a spreadsheet
// has rounded", with the remedy. It returns "" for an intact name.
func DamageOfName(name string) string { return damaged(&Field{Name: "endpointId"}, name) }

// DescribeBinary names the type of a file that begins with head and is not text, with the remedy. It returns "" for
// other files.
func DescribeBinary(head []byte) string { return notText(head) }

// Reason says what is wrong with the cell, as in "was saved as a date or a time", with the remedy.
func (f CellFault) Reason() string { return f.reason() }
