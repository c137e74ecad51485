package admin

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/readingfile"
	"dormouse/node/core/table"
)

// pagedColumns is the number of columns in a table that is read page by page. As the manual promises, it lacks the last
// three columns of an export.
const pagedColumns = 6

// wholeMeasurementTable returns a CSV or Excel response with one row for each value of the matching measurements. If
// the request has a cursor or a page number, the table begins at that page.
func (s *site) wholeMeasurementTable(w http.ResponseWriter, r *http.Request, form string, f api.MeasurementFilter, p api.Page, zone *time.Location) answer {
	isPaged := p.Cursor != "" || p.Skip != 0
	return s.streamTable(w, r, wholeTable{
		area: "measurement", form: form,
		open: func(to io.Writer) table.Writer { return newTableWriter(r, form, to) },
		fill: func(t table.Writer) error {
			if isPaged {
				return s.writeMeasurementPages(r, t, f, p, zone)
			}
			rows, err := newMeasurementRows(t, readingfile.Columns(), zone)
			if err != nil {
				return err
			}
			return s.telemetry(r).EachMeasurement(r.Context(), f, rows.writeMeasurement)
		},
	})
}

// writeMeasurementPages writes a header and the matching measurements from the page p on.
func (s *site) writeMeasurementPages(r *http.Request, t table.Writer, f api.MeasurementFilter, p api.Page, zone *time.Location) error {
	rows, err := newMeasurementRows(t, readingfile.Columns()[:pagedColumns], zone)
	p.Size = platform.MaxPageSize
	for err == nil {
		p.Cursor, err = s.visitMeasurementPage(r, f, p, rows.writeMeasurement)
		if p.Cursor == "" {
			break
		}
	}
	return err
}

// measurementTablePage returns a CSV or Excel response with one page of measurements. The Link header (RFC 8288)
// points to the next page, if there is one.
func (s *site) measurementTablePage(r *http.Request, form string, f api.MeasurementFilter, g paging, zone *time.Location) (answer, error) {
	var body bytes.Buffer
	t := newTableWriter(r, form, &body)
	rows, err := newMeasurementRows(t, readingfile.Columns()[:pagedColumns], zone)
	if err != nil {
		return answer{}, err
	}
	limited := &limitedRows{rows: rows, most: int(g.size)}
	next, err := s.fillTable(r, limited, f, g.page())
	closeErr := t.Close()
	if err != nil || closeErr != nil {
		return answer{}, errors.Join(err, closeErr)
	}
	a := tableAnswer(form, body.Bytes())
	if next != "" {
		a.next = linkTo(r, g.number+1, g.size, next)
	}
	return a, nil
}

// fillTable adds the matching measurements from the page p on, until the table is full. It returns the paging cursor for
// the remaining measurements, or "" if none remain.
func (s *site) fillTable(r *http.Request, t *limitedRows, f api.MeasurementFilter, p api.Page) (next string, err error) {
	for {
		p.Size = min(p.Size, t.most-t.count)
		p.Cursor, err = s.visitMeasurementPage(r, f, p, t.add)
		if err != nil || p.Cursor == "" || t.count >= t.most {
			return p.Cursor, err
		}
	}
}

// visitMeasurementPage visits one page of measurements, which have neither endpoint names nor types. It returns the
// cursor of the next page.
func (s *site) visitMeasurementPage(r *http.Request, f api.MeasurementFilter, p api.Page, visit func(*api.StoredMeasurement) error) (next string, err error) {
	p.Total = false
	list, err := s.telemetry(r).Measurements(r.Context(), f, p)
	for i := 0; i < len(list.Items) && err == nil; i++ {
		m := &list.Items[i]
		err = visit(&api.StoredMeasurement{
			Key: series.Key{Device: m.Source, Time: m.Time.UnixMilli()}, SourceName: m.Name,
			Shape: &series.Shape{Series: m.Series}, Row: series.Row{Values: m.Values},
		})
	}
	return list.Cursor, err
}

// limitedRows limits a table that is kept in memory to most measurements and to maxTableBytes.
type limitedRows struct {
	rows *measurementRows
	most int

	count, bytes, largest int
}

func (t *limitedRows) add(m *api.StoredMeasurement) error {
	size := rowsSize(m)
	t.bytes += size
	t.largest = max(t.largest, size)
	if t.bytes > maxTableBytes {
		return refusePage(maxTableBytes, min(t.count, platform.MaxPageSize), t.largest)
	}
	t.count++
	return t.rows.writeMeasurement(m)
}

// rowsSize estimates the size, in bytes, of the table rows for one measurement.
func rowsSize(m *api.StoredMeasurement) (bytes int) {
	const fixedCells = 56 // approximate size of the time, source and value cells
	for _, one := range m.Shape.Series {
		bytes += fixedCells + len(m.SourceName) + len(one.Fragment) + len(one.Name) + len(one.Unit)
	}
	return bytes
}

// measurementRows writes a table with one row for each value.
type measurementRows struct {
	table       table.Writer
	columns     int
	times       timeCells
	deviceTimes timeCells
	splitter    readingfile.Splitter
	cells       []table.Cell
}

// newMeasurementRows writes the header to t. The columns must be the first of readingfile.Columns.
func newMeasurementRows(t table.Writer, columns []string, zone *time.Location) (*measurementRows, error) {
	times := timeCells{zone: zone}
	return &measurementRows{table: t, columns: len(columns), times: times, deviceTimes: times}, t.Row(textCells(columns...)...)
}

func (r *measurementRows) writeMeasurement(m *api.StoredMeasurement) error {
	return r.splitter.Each(m, r.Write)
}

func (r *measurementRows) Write(row *readingfile.Row) error {
	deviceTime := table.Text("")
	if row.DeviceTime != 0 {
		deviceTime = r.deviceTimes.of(row.DeviceTime)
	}
	r.cells = append(r.cells[:0], r.times.of(row.Time), table.Text(row.Source), table.Text(row.DeviceName), table.Text(row.Series),
		table.Number(row.Value.String()), table.Text(row.Unit), table.Text(row.Endpoint), table.Text(row.Type), deviceTime)
	return r.table.Row(r.cells[:r.columns]...)
}

func (r *measurementRows) Close() error { return r.table.Close() }

// timeCells formats the times of a table. It keeps its last result, because consecutive rows often have the same time.
type timeCells struct {
	zone *time.Location
	time int64
	text string
}

// of returns the cell for a time in Unix milliseconds.
func (c *timeCells) of(ms int64) table.Cell {
	if ms != c.time || c.text == "" {
		c.time = ms
		c.text = time.UnixMilli(ms).In(c.zone).Format("2006-01-02T15:04:05.000Z07:00")
	}
	return table.Text(c.text)
}
