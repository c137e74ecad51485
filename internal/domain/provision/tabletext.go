package provision

// This file offers the rules for files of devices to the readers of other tables, so that all imports accept the same
// spellings.

// PlainName returns the name of a column without its case, blanks, underscores and hyphens.
func PlainName(name string) string { return plainName(name) }

// DamageOfName says how a spreadsheet has damaged the name of a device, as in "looks like a number that a spreadsheet
// has rounded", with the remedy. It returns "" for an intact name.
func DamageOfName(name string) string { return damaged(&Field{Name: "endpointId"}, name) }

// DescribeBinary names the type of a file that begins with head and is not text, with the remedy. It returns "" for
// other files.
func DescribeBinary(head []byte) string { return notText(head) }

// Reason says what is wrong with the cell, as in "was saved as a date or a time", with the remedy.
func (f CellFault) Reason() string { return f.reason() }
