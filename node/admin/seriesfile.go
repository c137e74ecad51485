package admin

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// seriesFile returns a response that contains the whole result of a series query as a CSV or Excel file.
func (s *site) seriesFile(w http.ResponseWriter, r *http.Request, form string, q api.SeriesQuery) answer {
	return s.streamTable(w, r, wholeTable{
		area: "measurement", form: form,
		open: func(to io.Writer) table.Writer { return newTableWriter(r, form, to) },
		fill: func(t table.Writer) error { return writeSeriesTable(r.Context(), t, s.telemetry(r), q) },
	})
}

// writeSeriesTable writes a header with a column for each aggregation function, and then all rows. It continues the
// query wherever a result is truncated.
func writeSeriesTable(ctx context.Context, t table.Writer, data api.Telemetry, q api.SeriesQuery) error {
	header := textCells("time", "source", "fragment.series")
	for _, f := range q.Functions {
		header = append(header, table.Text(string(f)))
	}
	err := t.Row(append(header, table.Text("unit"))...)
	if err != nil {
		return err
	}
	for {
		found, err := data.Series(ctx, q)
		if err != nil {
			return err
		}
		if !found.Truncated {
			return writeSeriesRows(t, &q, &found)
		}
		// The last row is read again by the next query, because only its beginning is known, and not its end.
		last := len(found.Rows) - 1
		if last < 1 {
			return api.Refuse(api.ErrUnprocessable, "The source has too many series for one file. Select some with the parameter series.")
		}
		if q.Revert {
			q.To = found.Rows[last-1].Time
		} else {
			q.From = found.Rows[last].Time
		}
		found.Rows = found.Rows[:last]
		err = writeSeriesRows(t, &q, &found)
		if err != nil {
			return err
		}
	}
}

// writeSeriesRows writes one row for each combination of time and series.
func writeSeriesRows(t table.Writer, q *api.SeriesQuery, found *platform.SeriesTable) (err error) {
	for _, row := range found.Rows {
		at := row.Time.In(cmp.Or(q.Zone, time.UTC)).Format("2006-01-02T15:04:05.000Z07:00")
		for i, aggregate := range row.Cells {
			if aggregate == nil {
				continue
			}
			one := found.Series[i]
			cells := []table.Cell{table.Text(at), table.Text(q.Source.String()), table.Text(one.Fragment + "." + one.Name)}
			for _, f := range q.Functions {
				cell := table.Text("")
				if n, defined := aggregate.Value(f); defined {
					cell = table.Number(n.String())
				}
				cells = append(cells, cell)
			}
			writeErr := t.Row(append(cells, table.Text(one.Unit))...)
			err = cmp.Or(err, writeErr)
		}
	}
	return err
}
