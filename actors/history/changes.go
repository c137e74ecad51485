package history

import (
	"bytes"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// LogAs turns on change logging, so that the recorder's later writes can be forwarded to subscribers. The changes are
// attributed to s; nil turns logging off.
//
// Compaction, deletions by [Recorder.Remove] and moves to another tenant are never logged.
func (r *Recorder) LogAs(s *changelog.Subject) { r.log = s }

// RemoveOne deletes the measurement with key k and reports whether it existed. The deletion is added to the change log,
// so that subscribers learn of it.
func (r *Recorder) RemoveOne(k series.Key, b *wire.Batch) (found bool, err error) {
	var deletedType string
	_, err = r.Remove(k.Time, k.Time+1, func(p *series.Point, shape *series.Shape) bool {
		if p.N == k.N {
			found = true
			deletedType = shape.Type
		}
		return p.N == k.N
	}, b)
	if found && err == nil {
		r.log.LogMeasurementDeletion(b, k, deletedType)
	}
	return found, err
}

// logAlarmUpdate adds an alarm's update to the change log, unless before and after are equal.
func (r *Recorder) logAlarmUpdate(before, after *series.Alarm, b *wire.Batch) {
	if r.log.Wants(changelog.Alarms) && !bytes.Equal(before.Append(nil), after.Append(nil)) {
		r.log.LogAlarm(b, changelog.Updated, after)
	}
}

// logOpenAlarmsDeleted logs the deletion of each of the device's open alarms. Without these entries, a
// subscriber would wait forever for the alarms to end.
func (r *Recorder) logOpenAlarmsDeleted(b *wire.Batch) error {
	if !r.log.Wants(changelog.Alarms) {
		return nil
	}
	open, err := r.place.Alarms()
	for _, a := range open {
		r.log.LogAlarm(b, changelog.Deleted, a)
	}
	return err
}

// CountAlarms returns the number of the device's uncleared alarms for each severity, from critical to
// warning.
func (p *Place) CountAlarms() (counts [4]int, err error) {
	open, err := p.Alarms()
	for _, a := range open {
		if a != nil && a.Severity >= series.Critical && a.Severity <= series.Warning {
			counts[a.Severity-series.Critical]++
		}
	}
	return counts, err
}

// CountAlarms returns the number of the device's uncleared alarms for each severity, from critical to warning. It
// includes the recorder's uncommitted writes.
func (r *Recorder) CountAlarms() (counts [4]int, err error) {
	if r.mark.Alarms == 0 {
		return counts, nil
	}
	return r.view().CountAlarms()
}
