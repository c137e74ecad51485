package admin

import (
	"bytes"
	"errors"
	"net/http"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// maxTableMeasurements is the maximum number of measurements in a CSV or Excel response if the request
// has no pageSize.
const maxTableMeasurements = 50000

var errTableTooLong = api.Refuse(api.ErrUnprocessable, "More than %d measurements match, which is the limit for one file. "+
	"Select a shorter time range, run \"dormouse measurements export\", or add pageSize and follow the Link header.", maxTableMeasurements)

// measurementTable returns a CSV or Excel response with one row for each value of the matching measurements.
// If the argument whole is true, it ignores the page size, and either includes all measurements or rejects the
// request. Otherwise the Link header (RFC 8288) points to the next page, if there is one.
func (s *site) measurementTable(r *http.Request, form string, f api.MeasurementFilter, g paging, zone *time.Location, whole bool) (answer, error) {
	most := int(g.size)
	if whole {
		most = maxTableMeasurements
		g.size = platform.MaxPageSize
	}
	var body bytes.Buffer
	rows, err := newMeasurementRows(newTableWriter(r, form, &body), zone)
	if err != nil {
		return answer{}, err
	}
	limited := &limitedRows{rows: rows, most: most}
	next := ""
	if p := g.page(); whole && p.Cursor == "" && p.Skip == 0 {
		err = s.telemetry(r).EachMeasurement(r.Context(), f, limited.add)
	} else {
		next, err = s.fillTable(r, limited, f, p)
	}
	closeErr := rows.Close()
	if err != nil || closeErr != nil {
		return answer{}, errors.Join(err, closeErr)
	}
	if whole && next != "" {
		return answer{}, errTableTooLong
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
	p.Total = false
	for {
		p.Size = min(p.Size, t.most-t.count)
		list, err := s.telemetry(r).Measurements(r.Context(), f, p)
		for i := 0; i < len(list.Items) && err == nil; i++ {
			m := &list.Items[i]
			err = t.add(&api.StoredMeasurement{
				Key: series.Key{Device: m.Source, Time: m.Time.UnixMilli()}, SourceName: m.Name,
				Shape: &series.Shape{Series: m.Series}, Row: series.Row{Values: m.Values},
			})
		}
		if err != nil || list.Cursor == "" || t.count >= t.most {
			return list.Cursor, err
		}
		p.Cursor = list.Cursor
	}
}

// limitedRows limits a table that is kept in memory to most measurements and to maxTableBytes.
type limitedRows struct {
	rows *measurementRows
	most int

	count, bytes, largest int
}

func (t *limitedRows) add(m *api.StoredMeasurement) error {
	if t.count == t.most {
		return errTableTooLong
	}
	size := rowsSize(m)
	t.bytes += size
	t.largest = max(t.largest, size)
	if t.bytes > maxTableBytes {
		return refusePage(maxTableBytes, min(t.count, platform.MaxPageSize), t.largest)
	}
	t.count++
	return t.rows.Write(m)
}

// rowsSize estimates the size, in bytes, of the table rows for one measurement.
func rowsSize(m *api.StoredMeasurement) (bytes int) {
	const fixedCells = 56 // approximate size of the time, source and value cells
	for _, one := range m.Shape.Series {
		bytes += fixedCells + len(m.SourceName) + len(one.Fragment) + len(one.Name) + len(one.Unit)
	}
	return bytes
}

// measurementRows is a measurementWriter that writes a table with one row for each value.
type measurementRows struct {
	table table.Writer
	zone  *time.Location

	// Consecutive measurements often have the same time or shape, so the cells of the previous one are kept.
	time  int64
	shape *series.Shape
	names []table.Cell // of the shape's series
	cells []table.Cell
}

// newMeasurementRows writes the header to t.
func newMeasurementRows(t table.Writer, zone *time.Location) (*measurementRows, error) {
	rows := &measurementRows{table: t, zone: zone, time: -1}
	rows.cells = textCells("time", "source", "device_name", "fragment.series", "value", "unit")
	return rows, t.Row(rows.cells...)
}

func (r *measurementRows) Write(m *api.StoredMeasurement) error {
	if m.Time != r.time {
		r.time = m.Time
		r.cells[0] = table.Text(m.At().In(r.zone).Format("2006-01-02T15:04:05.000Z07:00"))
	}
	if m.Shape != r.shape {
		r.shape = m.Shape
		r.names = r.names[:0]
		for _, one := range m.Shape.Series {
			r.names = append(r.names, table.Text(one.Fragment+"."+one.Name))
		}
	}
	r.cells[1] = table.Text(m.Device.String())
	r.cells[2] = table.Text(m.SourceName)
	for i, value := range m.Row.Values {
		r.cells[3] = r.names[i]
		r.cells[4] = table.Number(value.String())
		r.cells[5] = table.Text(m.Shape.Series[i].Unit)
		err := r.table.Row(r.cells...)
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *measurementRows) Close() error { return r.table.Close() }
