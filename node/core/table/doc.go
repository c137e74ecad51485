// Package table writes and reads the files of spreadsheet programs.
//
// # Writing
//
// [CSV] and [Excel] write a table as a CSV file or an Excel workbook. Text is always written as text, even if a
// spreadsheet would otherwise interpret it as a formula. Numbers are written as numbers, without losing precision.
//
// # Reading workbooks
//
// [ConvertWorkbook] converts the list of devices in an .xlsx workbook (ECMA-376, part 1, section 18) into a sheet file,
// which provision.Reader reads like any CSV file. An import therefore has the same rules for both formats.
//
// A cell whose value the spreadsheet may have damaged, such as a number of 20 digits, becomes a provision.CellFault, so
// that its row is rejected with the cause.
//
// [OpenWorkbook] gives the typed cells of any sheet, for tables other than lists of devices.
//
// Workbooks are read and written with archive/zip and encoding/xml; docs/decisions/workbooks.md says why. The package
// writes no temporary file, because a workbook may contain keys.
package table
