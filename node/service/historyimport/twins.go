package historyimport

import (
	"context"
	"slices"
	"time"

	"dormouse/codec/series"
	"dormouse/node/api"
)

// Twins are series of one device that have the same name in files, such as c of the fragment a.b and b.c of the fragment a.
// An export lists the values of one time in the order in which they are stored, so that order shows to which twin a row
// belongs. A reading that is not stored goes to the first twin that has its unit.

// twinsOf returns a target like t for each twin of its series.
func (d *device) twinsOf(t *target) (twins []*target) {
	own := t.shape.Series[0]
	for _, form := range t.series.forms {
		if !isSameName(form, own) {
			form.Unit = own.Unit
			twins = append(twins, d.newTarget(t.series, series.Shape{Type: t.shape.Type, Series: []series.Series{form}}))
		}
	}
	return twins
}

// twinOrder has, for each time and joined name, the fragments of the stored values that no reading has been matched with.
type twinOrder map[twinKey][]string

type twinKey struct {
	time int64
	name string
}

// readTwinOrder reads the stored values at the times of a part's readings.
func (j *job) readTwinOrder(ctx context.Context, p *part) (twinOrder, error) {
	order := twinOrder{}
	times := map[int64]bool{}
	for _, r := range p.readings {
		times[r.time] = true
	}
	f := api.MeasurementFilter{
		Source: p.device.id, HasSource: true,
		From: time.UnixMilli(p.readings[0].time), To: time.UnixMilli(p.readings[len(p.readings)-1].time + 1),
	}
	err := j.tenant.Store.EachMeasurement(ctx, f, func(m *api.StoredMeasurement) error {
		if !times[m.Time] {
			return nil
		}
		for _, one := range m.Shape.Series {
			key := twinKey{m.Time, joinedName(one)}
			order[key] = append(order[key], one.Fragment)
		}
		return nil
	})
	return order, err
}

// next returns t or that of its twins which has the next stored value at a time.
func (o twinOrder) next(t *target, at int64) *target {
	key := twinKey{at, joinedName(t.shape.Series[0])}
	fragments := o[key]
	if len(fragments) == 0 {
		return t
	}
	o[key] = fragments[1:]
	i := slices.IndexFunc(t.twins, func(twin *target) bool { return twin.shape.Series[0].Fragment == fragments[0] })
	if i < 0 {
		return t
	}
	return t.twins[i]
}
