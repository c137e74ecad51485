package telemetry

import (
	"cmp"
	"context"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/consumption"
)

// These are the limits on the number of series in one response, and on the total size of their names.
const (
	maxSeriesNames     = 10_000
	maxSeriesNameBytes = 512 << 10 // fragments, names and units together
)

var errTooManySeries = api.Refuse(api.ErrUnprocessable, "The source has more than %d series, or their names exceed %d KiB. "+
	"Select fewer series with the parameter \"series\" of /measurement/measurements/series.", maxSeriesNames, maxSeriesNameBytes>>10)

// maxUnitSearch is the maximum number of measurements that are searched for the most recent units of a
// device's series.
const maxUnitSearch = 1 << 20

// seriesName identifies a measurement series by fragment and name, regardless of its unit.
type seriesName struct{ fragment, name string }

// columns lists the distinct measurement series of a device, in the order in which they were first
// seen.
type columns struct {
	list      []series.Series
	index     map[seriesName]int
	bytes     int
	uncertain map[int]bool // the columns that have been seen with more than one unit
}

// add returns the column index of a series, and appends a column if the series is new. The column takes
// the unit of the most recent call. add returns an error if a new column would exceed the limits.
func (c *columns) add(one series.Series) (int, error) {
	if c.index == nil {
		c.index = map[seriesName]int{}
		c.uncertain = map[int]bool{}
	}
	at, known := c.index[seriesName{one.Fragment, one.Name}]
	if known {
		if c.list[at].Unit != one.Unit {
			c.list[at].Unit = one.Unit
			c.uncertain[at] = true
		}
		return at, nil
	}
	c.bytes += len(one.Fragment) + len(one.Name) + len(one.Unit)
	if len(c.list) == maxSeriesNames || c.bytes > maxSeriesNameBytes {
		return 0, errTooManySeries
	}
	c.index[seriesName{one.Fragment, one.Name}] = len(c.list)
	c.list = append(c.list, one)
	return len(c.list) - 1, nil
}

// unitColumns lists the columns of a series table. A series has one column for each of its units, so that no cell
// combines values of different units.
type unitColumns struct {
	list  []series.Series
	index map[seriesName][]int
	bytes int
}

// add returns the index of the column for a series and its unit, and appends that column if it is new. It returns an
// error if a new column would exceed the limits.
func (c *unitColumns) add(one series.Series) (int, error) {
	name := seriesName{one.Fragment, one.Name}
	for _, at := range c.index[name] {
		if consumption.SameUnit(c.list[at].Unit, one.Unit) {
			return at, nil
		}
	}
	c.bytes += len(one.Fragment) + len(one.Name) + len(one.Unit)
	if len(c.list) == maxSeriesNames || c.bytes > maxSeriesNameBytes {
		return 0, errTooManySeries
	}
	if c.index == nil {
		c.index = map[seriesName][]int{}
	}
	c.index[name] = append(c.index[name], len(c.list))
	c.list = append(c.list, one)
	return len(c.list) - 1, nil
}

// settleUnits chooses the unit for each series that has been reported with several units. It uses the unit of
// the series' newest measurement in the given time range, if there is one.
//
// It has to read measurements because the device's newest shape (the stored description of series and units)
// may not be the one in use: a series that returns to an earlier unit reuses its earlier shape.
func (c *columns) settleUnits(ctx context.Context, p *history.Place, shapes *history.ShapeTable, from, to int64) error {
	if len(c.uncertain) == 0 {
		return nil
	}
	all := history.Everyone{State: p.State, Shard: p.Shard, Tenant: p.Tenant}
	first, last, found, err := all.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return err
	}
	seen := 0
	met := map[uint32]bool{}
	for point, err := range p.Points(max(from, first.Start()), min(to, last.End()), true, noValues) {
		seen++
		if err != nil || len(c.uncertain) == 0 || seen > maxUnitSearch || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
		if met[point.Shape] {
			continue
		}
		shape, err := shapes.Of(&point.Row)
		if err != nil || shape == nil { // a nil shape means that the device's data has just been deleted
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

// noValues is a history.Wanted filter that skips all values of a measurement, for readers that need only the
// measurement's time, type and series.
func noValues(uint32, int) bool { return false }
