package endpoint

import (
	"time"

	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
)

// Ages tells how old a device's measurements, events and alarms may be. Each method returns the earliest timestamp that
// the server accepts, in Unix milliseconds.
type Ages interface {
	Measurement(shape *series.Shape) int64
	Event(report *series.Report) int64
	Alarm(report *series.Report) int64
}

// shortestAge is the shortest retention period that a tenant can configure.
const shortestAge = 24 * time.Hour

// restampOld replaces timestamps that are older than the retention period with the arrival time. It updates the given
// measurements, events and alarms in place. Timestamps at or after `taken`, in Unix milliseconds, are always kept.
func (e *Endpoint) restampOld(arrival time.Time, taken int64, out *devicetype.MappingResult) {
	if e.shard.Env.Ages == nil {
		return
	}
	// Each kind of data has its own retention period, and devicetype.Map checks only the tenant's longest one.
	var ages Ages
	isOld := func(t *devicetype.Time) bool {
		old := t.Stamped && arrival.Sub(t.At) > shortestAge
		if old && ages == nil {
			ages = e.shard.Env.Ages(e.common().Tenant, e.id.Object())
		}
		return old
	}
	restamp := func(t *devicetype.Time, earliest int64) {
		if t.At.UnixMilli() < min(earliest, taken) {
			*t = devicetype.Time{At: arrival, Device: t.At, Unproven: t.Unproven}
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
