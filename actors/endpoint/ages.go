package endpoint

import (
	"time"

	"dormouse/codec/mapping"
	"dormouse/codec/series"
)

// Ages returns, for each kind of a device's data, the earliest device timestamp that the server accepts, in Unix
// milliseconds.
type Ages interface {
	Measurement(shape *series.Shape) int64
	Event(report *series.Report) int64
	Alarm(report *series.Report) int64
}

// shortestAge is the shortest retention period that a tenant can configure.
const shortestAge = 24 * time.Hour

// restampOld replaces timestamps that are too old to be stored. Each measurement, event or alarm in out whose device
// timestamp lies before the retention period for its kind of data gets the arrival time instead. Timestamps at or after
// taken, in Unix milliseconds, are never changed.
//
// This step is needed because package mapping checks timestamps only against the tenant's longest retention period.
func (e *Endpoint) restampOld(arrival time.Time, taken int64, out *mapping.Result) {
	if e.shard.Env.Ages == nil {
		return
	}
	var ages Ages
	isOld := func(t *mapping.Time) bool {
		old := t.Stamped && arrival.Sub(t.At) > shortestAge
		if old && ages == nil {
			ages = e.shard.Env.Ages(e.common().Tenant, e.id.Object())
		}
		return old
	}
	restamp := func(t *mapping.Time, earliest int64) {
		if t.At.UnixMilli() < min(earliest, taken) {
			*t = mapping.Time{At: arrival, Device: t.At, Unproven: t.Unproven}
		}
	}
	for i := range out.Measurements {
		if x := &out.Measurements[i]; isOld(&x.Time) {
			restamp(&x.Time, ages.Measurement(&x.Shape))
		}
	}
	for i := range out.Events {
		if x := &out.Events[i]; isOld(&x.Time) {
			report := &series.Report{Type: x.Type, Other: e.extraFields(x.Time, x.Path, x.Position, x.Members...)}
			restamp(&x.Time, ages.Event(report))
		}
	}
	for i := range out.Alarms {
		if x := &out.Alarms[i]; isOld(&x.Time) {
			restamp(&x.Time, ages.Alarm(&series.Report{Type: x.Type}))
		}
	}
}
