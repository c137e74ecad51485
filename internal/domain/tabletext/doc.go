// Package tabletext reads the cells of the tables that users import. The imports of devices and of readings both use it,
// so a cell has the same meaning in each of them.
//
// It splits the records of a CSV file (RFC 4180), and reads numbers in the spellings of spreadsheets. It never chooses
// between two meanings of a cell, and it knows no columns.
package tabletext
