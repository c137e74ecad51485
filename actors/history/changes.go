package history

import (
	"bytes"

	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
)

// LogAs makes the recorder log what it writes from now on as changes of a subject, for data out.
// With nil it logs nothing. Packing, Remove and the history that a transfer moves are never logged.
func (r *Recorder) LogAs(s *changelog.Subject) { r.log = s }

// RemoveOne is Remove for the measurement at a key, and is logged. found: there was one.
func (r *Recorder) RemoveOne(k series.Key, b *wire.Batch) (found bool, err error) {
	deleted := changelog.Deletion{ID: k.ID()}
	_, err = r.Remove(k.Time, k.Time+1, func(p *series.Point, shape *series.Shape) bool {
		if p.N == k.N {
			found, deleted.Type = true, shape.Type
		}
		return p.N == k.N
	}, b)
	if found && err == nil {
		r.log.LogDeletion(b, changelog.Measurements, deleted)
	}
	return found, err
}

// logAlarmUpdate logs an alarm, unless it is as it was before.
func (r *Recorder) logAlarmUpdate(before, after *series.Alarm, b *wire.Batch) {
	if r.log.Wants(changelog.Alarms) && !bytes.Equal(before.Append(nil), after.Append(nil)) {
		r.log.LogAlarm(b, changelog.Updated, after)
	}
}

// logOpenAlarmsDeleted logs the deletion of all alarms that are not cleared. Without it a
// receiver would wait for ever for their end.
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

// CountAlarms counts the alarms that are not cleared, by severity, the worst first.
func (p *Place) CountAlarms() (counts [4]int, err error) {
	open, err := p.Alarms()
	for _, a := range open {
		if a != nil && a.Severity >= series.Critical && a.Severity <= series.Warning {
			counts[a.Severity-series.Critical]++
		}
	}
	return counts, err
}

// CountAlarms is Place.CountAlarms with what the recorder has written, committed or not.
func (r *Recorder) CountAlarms() (counts [4]int, err error) {
	if r.mark.Alarms == 0 {
		return counts, nil
	}
	return r.view().CountAlarms()
}
