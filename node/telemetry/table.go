package telemetry

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

var supportedSeries = owner.New("supportedSeries", owner.Again, onSnapshot((*Service).supportedSeries))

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

// SupportedSeries implements backend.Telemetry.
func (s *Service) SupportedSeries(ctx context.Context, source ids.Object) ([]series.Series, error) {
	if err := s.checkSource(source); err != nil {
		return nil, err
	}
	return supportedSeries.Call(ctx, s, deviceArgs{source})
}

// tableArgs ask for a table of series.
type tableArgs struct {
	Device   ids.Object      `json:"device"`
	Series   []string        `json:"series,omitempty"`
	From     int64           `json:"from"`
	To       int64           `json:"to"`
	Interval series.Interval `json:"interval,omitzero"`
	Revert   bool            `json:"revert,omitempty"`
	Zone     string          `json:"zone,omitempty"`   // whose clocks cut the intervals
	Values   int             `json:"values,omitempty"` // a part ends with the row that reaches so many; 0: it is the whole table
}

// Shard implements owner.Args.
func (a tableArgs) Shard(env *endpoint.Env) ids.Shard { return env.Shards.OfObject(a.Device) }

var seriesTable = owner.New("seriesTable", owner.Again, onSnapshot((*Service).seriesTable))

// partValues is how many values a part of a table has, so that it fits a call between nodes.
const partValues = 10_000

// tablePart is the beginning of a table.
type tablePart struct {
	platform.SeriesTable
	Zone string `json:"zone,omitempty"` // as it was asked for: a node of the second release tells none
	Next *int64 `json:"next,omitempty"` // the time of the first measurement that is left
}

// Series implements backend.Telemetry.
func (s *Service) Series(ctx context.Context, q backend.SeriesQuery) (t platform.SeriesTable, err error) {
	if err := s.checkSource(q.Source); err != nil {
		return t, err
	}
	a := tableArgs{Device: q.Source, Series: q.Series, From: unix(q.From, 0), To: unix(q.To, series.MaxTime+1), Interval: q.Interval, Revert: q.Revert, Values: partValues}
	if q.Zone != nil && q.Zone != time.UTC && q.Interval.Count > 0 {
		a.Zone = q.Zone.String()
	}
	var all columns
	for {
		part, err := seriesTable.Call(ctx, s, a)
		if err == nil && part.Zone != a.Zone {
			err = olderLeader("timeZone")
		}
		if err == nil {
			err = appendPart(&t, &all, &part.SeriesTable, q.Revert)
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

// maxRows is how many rows a table of so many series has at most.
func maxRows(columns int) int {
	return min(platform.MaxSeriesRows, platform.MaxSeriesCells/max(columns, 1))
}

// appendPart appends the rows of a part to a table, as far as that has room. A series keeps the
// unit of the newest part that has a value of it.
func appendPart(t *platform.SeriesTable, all *columns, part *platform.SeriesTable, revert bool) error {
	for i, one := range part.Series {
		at, known := all.index[seriesName{one.Fragment, one.Name}]
		if known && (!hasValues(part.Rows, i) || revert && hasValues(t.Rows, at)) {
			continue
		}
		if _, err := all.add(one); err != nil {
			return err
		}
	}
	for _, row := range part.Rows {
		joined := platform.SeriesRow{Time: row.Time}
		for i, cell := range row.Cells[:min(len(row.Cells), len(part.Series))] {
			if cell != nil {
				*cellOf(&joined, all.index[seriesName{part.Series[i].Fragment, part.Series[i].Name}]) = *cell
			}
		}
		t.Rows = append(t.Rows, joined)
	}
	t.Series, t.Truncated = all.list, part.Truncated || len(t.Rows) > maxRows(len(all.list))
	t.Rows = t.Rows[:min(len(t.Rows), maxRows(len(all.list)))]
	return nil
}

func hasValues(rows []platform.SeriesRow, column int) bool {
	return slices.ContainsFunc(rows, func(row platform.SeriesRow) bool { return column < len(row.Cells) && row.Cells[column] != nil })
}

// cellOf finds or makes a cell of a row.
func cellOf(row *platform.SeriesRow, column int) *series.Aggregate {
	for len(row.Cells) <= column {
		row.Cells = append(row.Cells, nil)
	}
	if row.Cells[column] == nil {
		row.Cells[column] = &series.Aggregate{}
	}
	return row.Cells[column]
}

// seriesTable makes the rows in order of time, as many as a table or a part has room for.
func (s *Service) seriesTable(ctx context.Context, _ owner.Here, a *tableArgs) (tablePart, error) {
	m := matrix{args: a, kept: s.kept(), wanted: setOf(a.Series), part: tablePart{Zone: a.Zone}}
	p, found, err := s.place(a.Device)
	if err != nil || !found {
		return m.part, err
	}
	if m.zone, err = backend.LoadZone(a.Zone); err != nil {
		return m.part, err
	}
	if m.shapes, err = p.ShapeTable(); err != nil {
		return m.part, err
	}
	empty := m
	if err = m.fill(ctx, &p); errors.Is(err, errColumnSkipped) {
		m = empty
		m.readsAll = true
		err = m.fill(ctx, &p)
	}
	if err != nil {
		return m.part, err
	}
	m.part.Series = m.columns.list
	return m.part, cmp.Or(m.columns.settleUnits(ctx, &p, m.shapes, a.From, a.To), m.columns.settleUnits(ctx, &p, m.shapes, 0, series.MaxTime+1))
}

// matrix fills a part of a table.
type matrix struct {
	args    *tableArgs
	kept    Kept
	zone    *time.Location
	wanted  map[string]bool // "fragment.series"; nil: all
	shapes  *history.ShapeTable
	columns columns
	places  [][]int // for each shape and series: the column, -1 for none
	values  int     // cells that have one
	part    tablePart

	readsAll bool // also the columns of chunks that are not wanted
}

// errColumnSkipped says that a row borrows its shape, and was read with the columns that another
// shape of its number wants.
var errColumnSkipped = errors.New("telemetry: a wanted column may not be read")

func (m *matrix) fill(ctx context.Context, p *history.Place) error {
	for i := range m.shapes.Own {
		places, err := m.place(&m.shapes.Own[i])
		if err != nil {
			return err
		}
		m.places = append(m.places, places)
	}
	all := history.Everyone{State: p.State, Shard: p.Shard, Tenant: p.Tenant}
	first, last, found, err := all.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return err
	}
	wanted := func(shape uint32, column int) bool {
		return m.readsAll || shape == 0 || int(shape) <= len(m.places) && column < len(m.places[shape-1]) && m.places[shape-1][column] >= 0
	}
	seen := 0
	for point, err := range p.Points(max(m.args.From, m.kept.Oldest(Measurements), first.Start()), min(m.args.To, last.End()), m.args.Revert, wanted) {
		if seen++; err == nil && seen%4096 == 0 {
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

// place finds or makes the columns of a shape.
func (m *matrix) place(s *series.Shape) (places []int, err error) {
	places = make([]int, len(s.Series))
	for i, one := range s.Series {
		if m.wanted != nil && !m.wanted[one.Fragment+"."+one.Name] {
			places[i] = -1
		} else if places[i], err = m.columns.add(one); err != nil {
			return nil, err
		}
	}
	return places, nil
}

// add puts the values of a measurement into the row of its time; false: the part is full.
func (m *matrix) add(p *series.Point) (more bool, err error) {
	own := m.shapes.IsOwn(&p.Row)
	if !own && p.Shape != 0 && !m.readsAll {
		return false, errColumnSkipped
	}
	shape, err := m.shapes.Of(&p.Row)
	if err != nil || shape == nil || p.Time < m.kept.measured(m.args.Device, shape, p.Other) {
		return true, err
	}
	var places []int
	if own {
		places = m.places[p.Shape-1]
	} else if places, err = m.place(shape); err != nil {
		return false, err
	}
	var row *platform.SeriesRow
	for i, column := range places {
		if column < 0 || i >= len(p.Values) {
			continue
		}
		if row == nil {
			if row = m.rowOf(p.Time); row == nil {
				return false, nil
			}
		}
		cell := cellOf(row, column)
		if cell.Add(p.Values[i]); cell.Count == 1 {
			m.values++
		}
	}
	return true, nil
}

// rowOf finds or begins the row of a time. It is nil if the part has no room for another one.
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
