package consumption

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dormouse/actors/changelog"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/metering"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/table"
)

// These are the file formats of an export.
const (
	CSV   = "csv"
	Excel = "xlsx"
)

// ErrExportRunning is returned for an export while another export of the same tenant runs on the node.
var ErrExportRunning = api.Refuse(api.ErrLimit,
	"Another consumption export of this tenant is running on this node. Try again when it has finished.")

// IncompleteMark is the last line of a CSV export that has failed after its first rows. It begins with a quote that
// is never closed, so that programs fail to parse the file.
const IncompleteMark = "\"INCOMPLETE: the export failed here.\r\n"

// Exports tracks the exports that run on one node. The zero value is ready to use.
type Exports struct {
	running sync.Map // the keys are the names of tenants
}

// Export writes the rows of a query to w as a file in the given format, while it reads the devices. It writes nothing
// before it has checked the limits on devices and rows, and has read the first devices.
//
// If Export fails after it has written something, what it has written is not a valid file: a CSV file ends with
// IncompleteMark, and an Excel file lacks its table of contents.
func (s *Service) Export(ctx context.Context, w io.Writer, q Query, format string) error {
	_, err := s.export(ctx, w, q, format)
	return err
}

// export is Export, and also returns the sum of all devices in the whole range.
func (s *Service) export(ctx context.Context, w io.Writer, q Query, format string) (whole metering.Tally, err error) {
	if format != CSV && format != Excel {
		return whole, api.Refuse(api.ErrBadRequest, "format=%.40s is not valid: it must be csv or xlsx.", format)
	}
	if _, isRunning := s.Exports.running.LoadOrStore(s.Tenant, true); isRunning {
		return whole, ErrExportRunning
	}
	defer s.Exports.running.Delete(s.Tenant)
	err = s.Pacer.Run(ctx, owner.ExportWork, func(ctx context.Context) (err error) {
		whole, err = s.writeFile(ctx, w, q, format)
		return err
	})
	return whole, err
}

// writeFile runs an export that has been admitted.
func (s *Service) writeFile(ctx context.Context, w io.Writer, q Query, format string) (whole metering.Tally, err error) {
	q.Search.WithAttributes = !q.ByGroup
	c, err := s.prepare(ctx, q, exportLimits(&q, format))
	if err != nil {
		return whole, err
	}
	defer c.selection.close()
	f := &exportFile{out: bufio.NewWriterSize(w, 64<<10), format: format, unit: q.Unit, withReadings: q.WithReadings, redactsURLs: q.RedactsURLs}
	if f.unit == NoUnit {
		f.unit = ""
	}
	if q.ByGroup {
		f.header = groupColumns
		err = c.groupRows(ctx, f.addGroupRow)
		if err == nil && !q.OmitsTotals {
			err = c.summaryRows(f.addGroupRow)
		}
	} else {
		f.setAttributeColumns(c.selection.attributeNames)
		err = c.deviceRows(ctx, f.addDeviceRow)
	}
	if err != nil {
		f.abort()
		return whole, err
	}
	return c.whole, f.finish()
}

// FileName returns the name under which the export of a query is offered for download.
func (q *Query) FileName(format string) string {
	return "consumption-" + strings.Replace(q.RangeName(), "/", "-to-", 1) + "." + format
}

// These are the columns of an export. The columns of attributes follow deviceColumns and, if requested, readingColumns.
var (
	deviceColumns  = []string{"id", "name", "period", "value", "unit", "unallocated", "readings", "expected", "flags"}
	readingColumns = []string{"endpoint", "firstReading", "firstReadingTime", "lastReading", "lastReadingTime"}
	groupColumns   = []string{
		"id", "name", "period", "value", "unit", "unallocated", "devices", "complete", "incomplete", "missing",
	}
)

// exportFile writes the rows of an export.
type exportFile struct {
	out          *bufio.Writer
	format, unit string
	withReadings bool
	redactsURLs  bool
	header       []string
	columns      []int        // for each of selection.attributeNames, its position among the columns of attributes
	table        table.Writer // nil until the first row is written
	cells        []table.Cell // reused for each row
}

func (f *exportFile) setAttributeColumns(names []string) {
	sorted := slices.Sorted(slices.Values(names))
	for _, name := range names {
		f.columns = append(f.columns, slices.Index(sorted, name))
	}
	f.header = slices.Clone(deviceColumns)
	if f.withReadings {
		f.header = append(f.header, readingColumns...)
	}
	for _, name := range sorted {
		f.header = append(f.header, attributes.Prefix+name)
	}
}

func (f *exportFile) addDeviceRow(r DeviceRow, deviceAttributes attributeList) error {
	expected := table.Text("")
	if r.Expected != nil {
		expected = countCell(*r.Expected)
	}
	f.cells = append(f.cells[:0],
		table.Text(r.ID), table.Text(r.Name), table.Text(r.Period), amountCell(r.Value), table.Text(f.unit),
		amountCell(&r.Unallocated), countCell(r.Readings), expected, table.Text(strings.Join(r.Flags, " ")))
	if f.withReadings {
		f.cells = append(f.cells, table.Text(r.Endpoint), amountCell(r.FirstReading), table.Text(r.FirstReadingTime),
			amountCell(r.LastReading), table.Text(r.LastReadingTime))
	}
	firstAttribute := len(f.cells)
	f.cells = append(f.cells, make([]table.Cell, len(f.columns))...)
	for index, value := range deviceAttributes.all {
		f.cells[firstAttribute+f.columns[index]] = table.Text(value)
	}
	return f.addRow(f.cells...)
}

func (f *exportFile) addGroupRow(r GroupRow, _ attributeList) error {
	return f.addRow(
		table.Text(r.ID), table.Text(r.Name), table.Text(r.Period), amountCell(r.Value), table.Text(f.unit),
		amountCell(&r.Unallocated), countCell(r.Devices), countCell(r.Complete), countCell(r.Incomplete),
		countCell(r.Missing))
}

func countCell(n int) table.Cell { return table.Number(strconv.Itoa(n)) }

// amountCell returns an empty cell for a missing amount, so that a spreadsheet does not show it as 0.
func amountCell(a *metering.Amount) table.Cell {
	if a == nil {
		return table.Text("")
	}
	return table.Number(a.String())
}

func (f *exportFile) addRow(cells ...table.Cell) error {
	err := f.begin()
	if err == nil {
		err = f.table.Row(cells...)
	}
	return wrapWriteError(err)
}

// begin starts the file and writes its header, unless that has been done.
func (f *exportFile) begin() error {
	if f.table != nil {
		return nil
	}
	if f.format == Excel {
		f.table = table.Excel(f.out, "consumption")
	} else {
		f.table = table.Download(f.out)
	}
	if f.redactsURLs {
		f.table = table.MapTexts(f.table, changelog.BlankURLs)
	}
	var header []table.Cell
	for _, name := range f.header {
		header = append(header, table.Text(name))
	}
	return f.table.Row(header...)
}

func (f *exportFile) finish() error {
	err := f.begin()
	if err == nil {
		err = f.table.Close()
	}
	if err == nil {
		err = f.out.Flush()
	}
	return wrapWriteError(err)
}

// abort marks a CSV file that has been begun as incomplete. Errors are ignored, because the export has already failed.
func (f *exportFile) abort() {
	if f.table != nil && f.format == CSV {
		_ = f.table.Close() // completes the last row, so that the mark begins a line
		_, _ = f.out.WriteString(IncompleteMark)
		_ = f.out.Flush()
	}
}

func wrapWriteError(err error) error {
	if err != nil {
		return fmt.Errorf("cannot write the export: %w", err)
	}
	return nil
}
