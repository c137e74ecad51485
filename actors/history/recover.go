package history

import (
	"cmp"
	"maps"
	"slices"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// This file writes events and alarms from a backup under their former IDs. The readers of the change log have been told of
// them before, so only the open alarms are logged, which the deletion has reported as ended.

// RecoverReport writes an event or an alarm, and reports whether it was missing. It leaves a record with the same ID as it is,
// and likewise an open alarm of the same type. It returns ErrErased for an item from before the device's cut-off, except for an
// open alarm, which erasing keeps too.
func (r *Recorder) RecoverReport(saved Report, b *wire.Batch) (isNew bool, err error) {
	if saved.Alarm != nil && saved.Alarm.Status != series.Cleared {
		return r.recoverOpenAlarm(saved.Alarm, b)
	}
	isErased, err := r.IsErased(saved.Key.Time)
	if err != nil || isErased {
		return false, cmp.Or(err, ErrErased)
	}
	isStored, err := r.view().hasReport(saved)
	if err != nil || isStored {
		return false, err
	}
	r.reports.reserve(saved.Key.Time, int(saved.Key.N))
	key := saved.Key.Append(nil, r.place.Tenant)
	if saved.Event != nil {
		r.pending.put(b, wire.ClassReport, key, saved.Event.Append(nil))
		return true, nil
	}
	r.pending.put(b, wire.ClassReport, key, saved.Alarm.Append(nil))
	atID, err := r.view().report(saved.Alarm.First)
	if err == nil && atID == nil {
		r.pending.put(b, wire.ClassReport, saved.Alarm.First.Append(nil, r.place.Tenant), series.AppendMoved(nil, saved.Key))
	}
	return true, err
}

func (r *Recorder) recoverOpenAlarm(saved *series.Alarm, b *wire.Batch) (isNew bool, err error) {
	open, err := r.Alarm(saved.Type)
	if err != nil || open != nil {
		return false, err
	}
	cleared, err := r.view().Report(saved.First, true)
	if err != nil || cleared != nil {
		return false, err
	}
	a := new(*saved)
	r.alarms[a.Type] = a
	r.reserveID(a)
	r.announce(a, b)
	r.putOpenAlarm(a, b)
	return true, nil
}

// AnnounceOpenAlarms logs each open alarm as created. It is for alarms that were recovered without a change log.
func (r *Recorder) AnnounceOpenAlarms(b *wire.Batch) error {
	_, err := r.Alarm("") // loads the open alarms
	if err != nil {
		return err
	}
	for _, kind := range slices.Sorted(maps.Keys(r.alarms)) {
		r.announce(r.alarms[kind], b)
		r.putOpenAlarm(r.alarms[kind], b)
	}
	return nil
}

// announce logs a recovered open alarm as created. The caller must store the alarm afterwards.
func (r *Recorder) announce(a *series.Alarm, b *wire.Batch) {
	if r.log.Wants(changelog.Alarms) {
		a.Updated = timing.Max(a.Updated, r.log.Time) // a subscriber must not take it for older than its deletion
		r.log.LogAlarm(b, changelog.Created, a)
		r.log.RememberParents(a)
	}
}

// hasReport reports whether the key of an event or a cleared alarm is taken, or whether the alarm is stored in another state.
func (p *Place) hasReport(saved Report) (bool, error) {
	stored, err := p.report(saved.Key)
	if err == nil && stored == nil && saved.Alarm != nil {
		stored, err = p.Report(saved.Alarm.First, true)
	}
	return stored != nil, err
}

// EachPoint calls visit for all measurements of the device, oldest first. A point is valid only during the call.
func (p *Place) EachPoint(visit func(*series.Point) error) error {
	buckets, err := p.bucketsOf(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil {
		return err
	}
	for _, b := range buckets {
		for point, err := range p.Points(b.Start(), b.End(), false, nil) {
			if err == nil {
				err = visit(point)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// EachReport calls visit for all events and cleared alarms of the device, oldest first.
func (p *Place) EachReport(visit func(Report) error) error {
	buckets, err := p.bucketsOf(wire.ClassReport)
	if err != nil {
		return err
	}
	for _, b := range buckets {
		for report, err := range p.Reports(b.Start(), b.End(), false) {
			if err == nil && report.Moved == nil {
				err = visit(report)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// bucketsOf returns the time buckets in which the device has records of any of the classes, oldest first.
func (p *Place) bucketsOf(classes ...wire.Class) (all []series.Bucket, err error) {
	for _, class := range classes {
		for b, err := range p.buckets(class) {
			if err != nil {
				return nil, err
			}
			all = append(all, b)
		}
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}
