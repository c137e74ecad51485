package platform

import (
	"time"

	"dormouse/codec/series"
)

// MaxSeriesRows is how many times a table of series has at most.
const MaxSeriesRows = 5000

// MaxSeriesCells is how many cells it has at most: its times by its series.
const MaxSeriesCells = 250_000

// SeriesTable is the values of some series side by side, one row for each time. The tags
// name the members between nodes.
type SeriesTable struct {
	Series    []series.Series   `json:"series"`
	Functions []series.Function `json:"functions,omitempty"` // what the cells say
	Rows      []SeriesRow       `json:"rows"`
	Truncated bool              `json:"truncated,omitempty"` // there is more in the span that was asked for
}

// SeriesRow has a cell for each series; nil where it has no value then, and none for the
// last ones that have none.
type SeriesRow struct {
	Time  time.Time           `json:"time"`
	Cells []*series.Aggregate `json:"cells"`
}

// AppendSeriesTable appends the table as the platform shows it.
func AppendSeriesTable(dst []byte, t *SeriesTable) []byte {
	o := newObject(dst)
	o.name("values")
	rows := newObject(o.buf)
	for i := range t.Rows {
		r := &t.Rows[i]
		rows.array(string(AppendTime(nil, r.Time)), len(t.Series), func(c int) {
			var cell *series.Aggregate
			if c < len(r.Cells) {
				cell = r.Cells[c]
			}
			rows.buf = appendCell(rows.buf, cell, t.Functions)
		})
	}
	o.buf = rows.close()
	o.array("series", len(t.Series), func(i int) {
		s := t.Series[i]
		one := newObject(o.buf)
		one.text("type", s.Fragment)
		one.text("name", s.Name)
		one.optional("unit", s.Unit)
		o.buf = one.close()
	})
	o.bool("truncated", t.Truncated)
	return o.close()
}

func appendCell(dst []byte, a *series.Aggregate, functions []series.Function) []byte {
	if a == nil {
		return append(dst, "null"...)
	}
	o := newObject(dst)
	for _, f := range functions {
		if n, ok := a.Value(f); ok {
			o.name(string(f))
			o.buf = n.AppendText(o.buf)
		}
	}
	return o.close()
}
