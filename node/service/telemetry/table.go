package telemetry

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

var supportedSeries = owner.New("supportedSeries", owner.Again, onSnapshot((*Service).supportedSeries))

// supportedSeries returns all measurement series of a device, each with its most recent unit.
func (s *Service) supportedSeries(ctx context.Context, _ owner.Here, a *deviceArgs) (all []series.Series, err error) {
	p, found, err := s.place(a.Device)
	if err != nil || !found {
		return nil, err
	}
	table, err := p.ShapeTable()
	if err != nil {
		return nil, err
	}
	shapes, err := table.All()
	if err != nil {
		return nil, err
	}
	var c columns
	for _, shape := range shapes {
		for _, one := range shape.Series {
			if _, err := c.add(one); err != nil {
				return nil, err
			}
		}
	}
	return c.list, c.settleUnits(ctx, &p, table, 0, series.MaxTime+1)
}

// SupportedSeries returns all measurement series that a source has had, or api.ErrNotFound if the
// source does not exist. It implements api.Telemetry.
func (s *Service) SupportedSeries(ctx context.Context, source ids.Object) ([]series.Series, error) {
	if err := s.checkSource(source); err != nil {
		return nil, err
	}
	return supportedSeries.Call(ctx, s, deviceArgs{source})
}

// tableArgs are the arguments of a call that reads a device's measurement series as a table, with one
// row per time or interval.
type tableArgs struct {
	Device   ids.Object      `json:"device"`
	Series   []string        `json:"series,omitempty"`
	From     int64           `json:"from"`
	To       int64           `json:"to"`
	Interval series.Interval `json:"interval,omitzero"`
	Revert   bool            `json:"revert,omitempty"`
	Zone     string          `json:"zone,omitempty"`   // the time zone in which intervals are aligned
	Values   int             `json:"values,omitempty"` // a part ends with the row that reaches this number of values; 0 returns the whole table
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a tableArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

var seriesTable = owner.New("seriesTable", owner.Again, onSnapshot((*Service).seriesTable))

// partValues is the number of values after which a shard ends one part of a table of measurement series.
// Large tables are sent in parts, so that each part fits into one call between nodes.
const partValues = 10_000

// tablePart contains the first rows of a requested series table, and the time at which the next part
// starts.
type tablePart struct {
	platform.SeriesTable
	Next *int64 `json:"next,omitempty"` // the time of the first remaining measurement; nil if none remain
}

// Series returns selected measurement series of one source as a table, with one column per series and unit,
// and one row per time or interval. It implements api.Telemetry.
func (s *Service) Series(ctx context.Context, q api.SeriesQuery) (t platform.SeriesTable, err error) {
	if err := s.checkSource(q.Source); err != nil {
		return t, err
	}
	a := tableArgs{Device: q.Source, Series: q.Series, From: unix(q.From, 0), To: unix(q.To, series.MaxTime+1), Interval: q.Interval, Revert: q.Revert, Values: partValues}
	if q.Zone != nil && q.Zone != time.UTC && q.Interval.Count > 0 {
		a.Zone = q.Zone.String()
	}
	var all unitColumns
	for {
		part, err := seriesTable.Call(ctx, s, a)
		if err == nil {
			err = appendPart(&t, &all, &part.SeriesTable)
		}
		if err != nil || part.Next == nil || t.Truncated {
			t.Functions = q.Functions
			return t, err
		}
		if q.Revert {
			a.To = *part.Next + 1
		} else {
			a.From = *part.Next
		}
	}
}

// maxRows returns the maximum number of rows in a series table with the given number of columns.
func maxRows(columns int) int {
	return min(platform.MaxSeriesRows, platform.MaxSeriesCells/max(columns, 1))
}

// appendPart appends the rows of a part to the series table t, up to the table's row limit.
func appendPart(t *platform.SeriesTable, all *unitColumns, part *platform.SeriesTable) (err error) {
	places := make([]int, len(part.Series))
	for i, one := range part.Series {
		isListed := len(all.index[seriesName{one.Fragment, one.Name}]) > 0
		if isListed && !hasValues(part.Rows, i) {
			continue
		}
		places[i], err = all.add(one)
		if err != nil {
			return err
		}
	}
	for _, row := range part.Rows {
		joined := platform.SeriesRow{Time: row.Time}
		for i, cell := range row.Cells[:min(len(row.Cells), len(part.Series))] {
			if cell != nil {
				*cellOf(&joined, places[i]) = *cell
			}
		}
		t.Rows = append(t.Rows, joined)
	}
	t.Series = all.list
	t.Truncated = part.Truncated || len(t.Rows) > maxRows(len(all.list))
	t.Rows = t.Rows[:min(len(t.Rows), maxRows(len(all.list)))]
	return nil
}

func hasValues(rows []platform.SeriesRow, column int) bool {
	return slices.ContainsFunc(rows, func(row platform.SeriesRow) bool { return column < len(row.Cells) && row.Cells[column] != nil })
}

// cellOf returns the cell of a row in the given column, and creates the cell if it does not exist.
func cellOf(row *platform.SeriesRow, column int) *series.Aggregate {
	for len(row.Cells) <= column {
		row.Cells = append(row.Cells, nil)
	}
	if row.Cells[column] == nil {
		row.Cells[column] = &series.Aggregate{}
	}
	return row.Cells[column]
}

// seriesTable builds the next part of a device's series table. It adds rows in time order until the
// part or the table reaches its limit.
func (s *Service) seriesTable(ctx context.Context, _ owner.Here, a *tableArgs) (tablePart, error) {
	m := matrix{args: a, kept: s.kept(), wanted: setOf(a.Series)}
	p, found, err := s.place(a.Device)
	if err != nil || !found {
		return m.part, err
	}
	if m.zone, err = api.LoadZone(a.Zone); err != nil {
		return m.part, err
	}
	if m.shapes, err = p.ShapeTable(); err != nil {
		return m.part, err
	}
	empty := m
	err = m.fill(ctx, &p)
	if errors.Is(err, errColumnSkipped) {
		m = empty
		m.readsAll = true
		err = m.fill(ctx, &p)
	}
	m.part.Series = m.columns.list
	return m.part, err
}

// matrix builds one part of a series table from a device's measurements.
type matrix struct {
	args    *tableArgs
	kept    Kept
	zone    *time.Location
	wanted  map[string]bool // names in the form "fragment.series"; nil selects all series
	shapes  *history.ShapeTable
	columns unitColumns
	places  [][]int // the table column for each shape and series, or unselected or unplaced
	values  int     // number of cells that have a value
	part    tablePart

	readsAll bool // also decode the chunk columns that are not selected
}

// These values replace the column index of a series that has no column in the table.
const (
	unselected = -1 // the series was not requested
	unplaced   = -2 // the column is looked up or added at the first value
)

// errColumnSkipped means that a requested value may have been skipped while measurements were decoded, so the
// caller must start again and decode all columns.
//
// The columns to decode are chosen by the number of a measurement's shape (its type and list of series). That
// choice can be wrong if the measurement uses another tenant's shape that has the same number as one of the
// device's own shapes.
var errColumnSkipped = errors.New("a requested column may have been skipped")

// fill adds the device's measurements in the requested time range to the part, until the part is full.
func (m *matrix) fill(ctx context.Context, p *history.Place) error {
	err := m.addFirstColumns(ctx, p)
	if err != nil {
		return err
	}
	all := history.Everyone{State: p.State, Shard: p.Shard, Tenant: p.Tenant}
	first, last, found, err := all.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return err
	}
	wanted := func(shape uint32, column int) bool {
		return m.readsAll || shape == 0 || int(shape) <= len(m.places) && column < len(m.places[shape-1]) && m.places[shape-1][column] != unselected
	}
	seen := 0
	for point, err := range p.Points(max(m.args.From, m.kept.Oldest(Measurements), first.Start()), min(m.args.To, last.End()), m.args.Revert, wanted) {
		seen++
		if err == nil && seen%4096 == 0 {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
		if more, err := m.add(point); err != nil || !more {
			return err
		}
	}
	return nil
}

// addFirstColumns gives each requested series a column with its newest unit in the time range, or else with the newest
// unit that it has ever had. Its other units get columns only if the table has values in them.
func (m *matrix) addFirstColumns(ctx context.Context, p *history.Place) error {
	var newest columns
	for i := range m.shapes.Own {
		shape := &m.shapes.Own[i]
		m.places = append(m.places, m.place(shape))
		for k, one := range shape.Series {
			if m.places[i][k] == unselected {
				continue
			}
			_, err := newest.add(one)
			if err != nil {
				return err
			}
		}
	}
	rangeErr := newest.settleUnits(ctx, p, m.shapes, m.args.From, m.args.To)
	historyErr := newest.settleUnits(ctx, p, m.shapes, 0, series.MaxTime+1)
	err := cmp.Or(rangeErr, historyErr)
	for i := 0; i < len(newest.list) && err == nil; i++ {
		_, err = m.columns.add(newest.list[i])
	}
	return err
}

// place marks each series in a measurement's shape (its list of series) as unselected or unplaced.
func (m *matrix) place(s *series.Shape) []int {
	places := make([]int, len(s.Series))
	for i, one := range s.Series {
		places[i] = unplaced
		if m.wanted != nil && !m.wanted[one.Fragment+"."+one.Name] {
			places[i] = unselected
		}
	}
	return places
}

// add adds the values of a measurement to the table row for the measurement's time. more is false if
// the part is full.
func (m *matrix) add(p *series.Point) (more bool, err error) {
	own := m.shapes.IsOwn(&p.Row)
	if !own && p.Shape != 0 && !m.readsAll {
		return false, errColumnSkipped
	}
	shape, err := m.shapes.Of(&p.Row)
	if err != nil || shape == nil || p.Time < m.kept.measurementCutoff(m.args.Device, shape, p.Other) {
		return true, err
	}
	var places []int
	if own {
		places = m.places[p.Shape-1]
	} else {
		places = m.place(shape)
	}
	var row *platform.SeriesRow
	for i, column := range places {
		if column == unselected || i >= len(p.Values) {
			continue
		}
		if row == nil {
			row = m.rowOf(p.Time)
			if row == nil {
				return false, nil
			}
		}
		if column == unplaced {
			column, err = m.columns.add(shape.Series[i])
			if err != nil {
				return false, err
			}
			places[i] = column
		}
		cell := cellOf(row, column)
		cell.Add(p.Values[i])
		if cell.Count == 1 {
			m.values++
		}
	}
	return true, nil
}

// rowOf returns the table row for a time in Unix milliseconds, and appends a new row if necessary. It
// returns nil if the part has no room for another row.
func (m *matrix) rowOf(ms int64) *platform.SeriesRow {
	at := time.UnixMilli(ms).UTC()
	if m.args.Interval.Count > 0 {
		at = m.args.Interval.StartIn(at, m.zone)
	}
	switch n := len(m.part.Rows); {
	case n > 0 && m.part.Rows[n-1].Time.Equal(at):
	case n >= maxRows(len(m.columns.list)):
		m.part.Truncated = true
		return nil
	case m.args.Values > 0 && m.values >= m.args.Values:
		m.part.Next = new(ms)
		return nil
	default:
		m.part.Rows = append(m.part.Rows, platform.SeriesRow{Time: at})
	}
	return &m.part.Rows[len(m.part.Rows)-1]
}
