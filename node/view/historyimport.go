package view

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"dormouse/internal/util/human"
	"dormouse/node/core/table"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/historyimport/source"
)

// ImportSwitches are the boolean parameters of an import of readings, apart from the dry run.
var ImportSwitches = []source.Field{
	{Name: historyimport.ParamReplace, Flag: "replace", Label: "Replace stored values that differ",
		Help: "replace stored values that differ from those of the file, after a confirmation"},
	{Name: historyimport.ParamOtherUnits, Flag: "other-units", Label: "Accept other units",
		Help: "store readings whose unit differs from that of their series; values are never converted"},
	{Name: historyimport.ParamOtherCase, Flag: "other-case", Label: "Accept series that differ only in case",
		Help: "start a series even if the device has one whose name differs only in upper and lower case"},
	{Name: historyimport.ParamNotify, Flag: "notify", Label: "Send the readings to subscriptions",
		Help: "also send the imported readings to subscriptions and streams"},
}

// DescribeImportFile returns the sentences about a file of readings that precede the table of its columns.
func DescribeImportFile(d *source.Description) []string {
	format := "The file is a Parquet file."
	switch {
	case d.Delimiter != "":
		format = fmt.Sprintf("The file is a CSV file, and its delimiter is the %s.", d.Delimiter)
	case d.Sheet != "":
		format = fmt.Sprintf("The file is a workbook, and the readings are in the sheet %q.", human.Clip(d.Sheet, 100))
	}
	if d.IsExport {
		format += " It has the columns of dormouse's own export."
	}
	if d.HeaderRow > 1 {
		format += fmt.Sprintf(" The header is in row %d, and the rows above it are not imported.", d.HeaderRow)
	}
	return append([]string{format}, d.Notes...)
}

// SummarizeImport returns the sentences that say what an import of readings has done, or would do.
func SummarizeImport(r *historyimport.Report) string {
	verb := func(n int) string {
		if r.DryRun {
			return "would be"
		}
		return human.OneOrMany(n, "was", "were")
	}
	sentences := []string{fmt.Sprintf("%s of %s %s imported.", human.Count(r.Added, "reading"), human.Count(r.Devices, "device"), verb(r.Added))}
	if r.Present > 0 {
		sentences = append(sentences, fmt.Sprintf("%s %s already stored.", human.Count(r.Present, "reading"), human.OneOrMany(r.Present, "was", "were")))
	}
	if r.Replaced > 0 {
		sentences = append(sentences, fmt.Sprintf("%s %s replaced.", human.Count(r.Replaced, "stored value"), verb(r.Replaced)))
	}
	if r.Problems > 0 {
		sentences = append(sentences, fmt.Sprintf("%s %s left out because of a problem.",
			human.OneOrMany(r.Problems, "1 row or value", fmt.Sprint(r.Problems, " rows or values")), verb(r.Problems)))
	}
	if r.DryRun {
		sentences = append(sentences, "Nothing has been stored.")
	}
	return strings.Join(sentences, " ")
}

// DescribeImportCause returns the sentence that follows the first problem of a cause, or "" if it has only one.
func DescribeImportCause(c historyimport.Cause) string {
	if c.Count == 1 {
		return ""
	}
	var rows []string
	for _, row := range c.Rows {
		rows = append(rows, strconv.Itoa(row))
	}
	return fmt.Sprintf("%d rows or values have this cause, beginning with %s %s.", c.Count, human.OneOrMany(len(rows), "row", "rows"), human.And(rows))
}

// ImportProblemFile writes the problems of an import of readings as CSV.
type ImportProblemFile struct{ rows table.Writer }

// NewImportProblemFile begins a file with its header.
func NewImportProblemFile(w io.Writer) ImportProblemFile {
	rows := table.Download(w)
	_ = rows.Row(table.Text("row"), table.Text("column"), table.Text("cause")) // the header fits into the buffer
	return ImportProblemFile{rows}
}

// Add writes a problem.
func (f ImportProblemFile) Add(p source.Problem) error {
	return f.rows.Row(table.Number(strconv.Itoa(p.Row)), table.Text(p.Column), table.Text(p.Cause))
}

// Close completes the file. It does not close the underlying writer.
func (f ImportProblemFile) Close() error { return f.rows.Close() }

// DescribeImportProgress returns a sentence about a running import of readings.
func DescribeImportProgress(p *historyimport.Progress) string {
	if !p.IsStoring {
		return fmt.Sprintf("Reading the file: %s so far.", human.Count(p.Done, "reading"))
	}
	return fmt.Sprintf("Importing: %d of %s done (%d%%).", p.Done, human.Count(p.Total, "reading"), p.Done*100/max(p.Total, 1))
}
