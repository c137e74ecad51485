package telemetry

import (
	"cmp"
	"context"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/backend"
)

// Bounds of the series that one answer names.
const (
	maxSeriesNames     = 10_000
	maxSeriesNameBytes = 512 << 10 // fragments, names and units together
)

// maxUnitSearch bounds the measurements among which the newest units are looked for.
const maxUnitSearch = 1 << 20

// seriesName identifies a series, whatever its unit.
type seriesName struct{ fragment, name string }

// columns are the series of a device, each once, in the order in which they came.
type columns struct {
	list      []series.Series
	index     map[seriesName]int
	bytes     int
	uncertain map[int]bool // columns that have had several units
}

// add finds or makes the column of a series. The column takes the unit that came last.
func (c *columns) add(one series.Series) (int, error) {
	if c.index == nil {
		c.index, c.uncertain = map[seriesName]int{}, map[int]bool{}
	}
	at, known := c.index[seriesName{one.Fragment, one.Name}]
	if known {
		if c.list[at].Unit != one.Unit {
			c.list[at].Unit, c.uncertain[at] = one.Unit, true
		}
		return at, nil
	}
	if c.bytes += len(one.Fragment) + len(one.Name) + len(one.Unit); len(c.list) == maxSeriesNames || c.bytes > maxSeriesNameBytes {
		return 0, backend.Refuse(backend.ErrUnprocessable, "The source has more than %d series, or %d KiB of their names: ask for some of them by the parameter series of /measurement/measurements/series.", maxSeriesNames, maxSeriesNameBytes>>10)
	}
	c.index[seriesName{one.Fragment, one.Name}], c.list = len(c.list), append(c.list, one)
	return len(c.list) - 1, nil
}

// settleUnits gives each uncertain column the unit of its newest measurement between two times,
// if it has one there. The order of the shapes does not tell it: a unit that comes back has its
// old shape.
func (c *columns) settleUnits(ctx context.Context, p *history.Place, shapes *history.ShapeTable, from, to int64) error {
	if len(c.uncertain) == 0 {
		return nil
	}
	all := history.Everyone{State: p.State, Shard: p.Shard, Tenant: p.Tenant}
	first, last, found, err := all.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return err
	}
	seen, met := 0, map[uint32]bool{}
	for point, err := range p.Points(max(from, first.Start()), min(to, last.End()), true, noValues) {
		if seen++; err != nil || len(c.uncertain) == 0 || seen > maxUnitSearch || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
		if met[point.Shape] {
			continue
		}
		shape, err := shapes.Of(&point.Row)
		if err != nil || shape == nil { // nil: the device's data has just gone
			return err
		}
		met[point.Shape] = point.Shape != 0
		for _, one := range shape.Series {
			if at, known := c.index[seriesName{one.Fragment, one.Name}]; known && c.uncertain[at] {
				c.list[at].Unit = one.Unit
				delete(c.uncertain, at)
			}
		}
	}
	return nil
}

// noValues is the history.Wanted of a reader who needs only times and shapes.
func noValues(uint32, int) bool { return false }
