// Package source reads the readings of a file that a user imports: one of dormouse's own exports, or another system's
// table in CSV, xlsx or Parquet, with one value in each row or one series in each column.
//
// Every row below the header gives readings or a [Problem], unless it is empty or repeats the header. The package never
// guesses. A cell that has two meanings, such as 03/04/2025 or 1,234, is read only if an option decides between them, or if
// other cells of the file prove one convention and none contradicts it.
//
// A form works on a [Sample] of a file: it shows the [Outline], and asks the [Question]s that the sample leaves open.
//
// The package knows no devices, stored series or retention rules. Its memory does not grow with the number of rows.
package source
