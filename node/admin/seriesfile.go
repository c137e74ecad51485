package admin

import (
	"bytes"
	"cmp"
	"errors"
	"net/http"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// seriesFile returns a response that contains the result of a series query as a CSV or Excel file. It
// rejects a truncated result.
func seriesFile(r *http.Request, form string, q *api.SeriesQuery, found *platform.SeriesTable) (answer, error) {
	if found.Truncated { // a file cannot indicate truncation
		return answer{}, api.Refuse(api.ErrUnprocessable, "The time range has too many values for one file. Choose a shorter range or a longer aggregationInterval.")
	}
	var body bytes.Buffer
	t := newTableWriter(r, form, &body)
	err := errors.Join(writeSeriesRows(t, q, found), t.Close())
	return tableAnswer(form, body.Bytes()), err
}

// writeSeriesRows writes the result of a series query to t: a header, and one row for each combination
// of time and series. Each aggregation function has its own column.
func writeSeriesRows(t table.Writer, q *api.SeriesQuery, found *platform.SeriesTable) error {
	header := []table.Cell{table.Text("time"), table.Text("source"), table.Text("fragment.series")}
	for _, f := range q.Functions {
		header = append(header, table.Text(string(f)))
	}
	err := t.Row(append(header, table.Text("unit"))...)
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
