package history

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

// MaxAlarms is the maximum number of uncleared alarms per device.
const MaxAlarms = 1000

// ErrAlarms is returned if a new alarm would exceed MaxAlarms.
var ErrAlarms = errors.New("the device has reached the limit of 1000 uncleared alarms")

// alarmKey returns the storage key of the device's open alarm of the given type.
func (p *Place) alarmKey(kind string) []byte { return append(p.prefix(), kind...) }

// Alarms reads the device's uncleared alarms from the store, sorted by type.
func (p *Place) Alarms() (alarms []*series.Alarm, err error) {
	prefix := p.prefix()
	scan := p.State.Scan(p.Shard, wire.ClassAlarm, prefix, wire.PrefixEnd(prefix), false, func(_, value []byte) bool {
		var a *series.Alarm
		_, a, _, err = series.ParseReport(series.Key{Device: p.Device}, value)
		if err == nil && a == nil {
			err = series.ErrRecord
		}
		alarms = append(alarms, a)
		return err == nil
	})
	if err = cmp.Or(err, scan); err != nil {
		return nil, fmt.Errorf("cannot read the alarms of device %s: %w", p.Device, err)
	}
	return alarms, nil
}

// Alarm returns the device's uncleared alarm of the given type, or nil if there is no such alarm. The
// first call loads all uncleared alarms. The result belongs to the recorder and must not be modified.
func (r *Recorder) Alarm(kind string) (*series.Alarm, error) {
	if r.alarms == nil {
		alarms := map[string]*series.Alarm{}
		if r.mark.Alarms > 0 {
			list, err := r.view().Alarms()
			if err != nil {
				return nil, err
			}
			for _, a := range list {
				alarms[a.Type] = a
				r.reserveID(a)
			}
		}
		r.alarms = alarms
		r.cachedAlarm = nil
		r.recounted = nil
	}
	return r.alarms[kind], nil
}

// OpenAlarms returns the device's uncleared alarms, sorted by type. The caller must not modify them.
func (r *Recorder) OpenAlarms() ([]*series.Alarm, error) {
	if _, err := r.Alarm(""); err != nil {
		return nil, err
	}
	return slices.SortedFunc(maps.Values(r.alarms), func(a, b *series.Alarm) int { return strings.Compare(a.Type, b.Type) }), nil
}

// Raise records an occurrence of an alarm in b and returns the alarm's resulting state. If an alarm of that type is
// already open, only its count and times change. The count grows by a.Count, or at least by 1.
//
// Set stamped to true if the time comes from the device's clock. An occurrence that is no newer than the open alarm is
// then ignored as a duplicate, and Raise returns again=true.
func (r *Recorder) Raise(at time.Time, stamped bool, a *series.Alarm, b *wire.Batch) (now *series.Alarm, again bool, err error) {
	if err := r.admitReport(at.UnixMilli(), b); err != nil {
		return nil, false, err
	}
	return r.raise(at, stamped, a, nil, MaxAlarms, b)
}

// RaiseBeyondBound raises an alarm at the given server time, even if the device already has [MaxAlarms] open alarms. It
// is meant for alarms that report an exceeded limit. Callers must use only a few such alarm types.
func (r *Recorder) RaiseBeyondBound(at time.Time, a *series.Alarm, b *wire.Batch) error {
	_, _, err := r.raise(at, false, a, nil, math.MaxInt, b)
	return err
}

// raise opens an alarm, or counts another occurrence if one of that type is already open. cause is nil unless
// the device's own data raises the alarm; see [Recorder.RaiseByReading]. It returns ErrAlarms if a new alarm would exceed the given maximum; see [Recorder.Raise] for
// the other results.
func (r *Recorder) raise(at time.Time, stamped bool, a *series.Alarm, cause *devicetype.Reading, most int, b *wire.Batch) (now *series.Alarm, again bool, err error) {
	ms := at.UnixMilli()
	if ms < 0 || ms > series.MaxTime {
		return nil, false, ErrTime
	}
	var latest devicetype.Reading
	if cause != nil {
		latest = *cause
	}
	old, err := r.alarmToRecount(a.Type)
	switch {
	case err != nil:
		return nil, false, err
	case old != nil && stamped && ms <= old.Time:
		return old, true, nil
	case old != nil:
		r.noteSeverity(old, a)
		before := old.State()
		text := a.Text
		if r.log.IsOvertaken(old) { // the alarm's readers must not learn what the device reported before their time
			text = old.Text
			latest = devicetype.Reading{}
		}
		if cause != nil && a.Severity >= series.Critical && a.Severity < old.Severity {
			old.Severity = a.Severity
			old.Status = a.Status
			old.Text = text
		}
		old.Count += max(1, a.Count)
		if ms > 0 && ms < old.FirstOccurrence().UnixMilli() {
			old.Earliest = ms
		}
		old.Time, old.Updated, old.Other = max(old.Time, ms), a.Updated, withLatest(old.Other, latest)
		r.log.RememberState(old, before)
		r.log.RememberOccurrence(old)
		r.putOpenAlarm(old, b)
		r.log.LogAlarm(b, changelog.Updated, old)
		return old, false, nil
	case len(r.alarms) >= most:
		return nil, false, ErrAlarms
	}
	fresh := *a
	fresh.Count, fresh.Time, fresh.Other = max(1, a.Count), ms, withLatest(a.Other, latest)
	if fresh.First, err = r.alarmID(ms); err != nil {
		return nil, false, err
	}
	r.log.RememberArrival(&fresh)
	r.log.LogAlarm(b, changelog.Created, &fresh)
	if fresh.Status == series.Cleared {
		r.pending.put(b, wire.ClassReport, fresh.First.Append(nil, r.place.Tenant), fresh.Append(nil))
		return &fresh, false, nil
	}
	r.log.RememberParents(&fresh)
	r.alarms[a.Type] = &fresh
	r.noteOpened(fresh)
	r.putOpenAlarm(&fresh, b)
	return &fresh, false, nil
}

// putOpenAlarm writes the uncleared alarm a to b, and updates the alarm count in the device's history summary
// ([Mark]).
func (r *Recorder) putOpenAlarm(a *series.Alarm, b *wire.Batch) {
	key := r.alarmKey(a.Type)
	r.scratch = a.Append(key)
	r.pending.put(b, wire.ClassAlarm, key, r.scratch[len(key):])
	if r.alarms != nil { // otherwise an existing alarm was only raised again
		r.mark.Alarms = uint16(min(len(r.alarms), math.MaxUint16))
	}
}

// Change applies the callback to the device's open alarm of the given type, and writes the result to b. It returns the
// changed alarm, or nil if no such alarm is open.
func (r *Recorder) Change(kind string, change func(*series.Alarm), b *wire.Batch) (*series.Alarm, error) {
	a, err := r.Alarm(kind)
	if err != nil || a == nil {
		return nil, err
	}
	changed := *a
	change(&changed)
	r.log.RememberState(&changed, a.State())
	if changed.Status != series.Cleared {
		r.noteSeverity(a, &changed)
		r.logAlarmUpdate(a, &changed, b)
		r.log.RememberParents(&changed)
		*a = changed
		r.putOpenAlarm(a, b)
		return a, nil
	}
	// A cleared alarm moves to the device's events and cleared alarms, where it is keyed by its latest time.
	at := changed.First
	occupied, err := r.view().hasEvent(at)
	if err == nil && (occupied || changed.Time != at.Time) {
		at, err = r.alarmID(changed.Time)
	}
	if err != nil {
		return nil, err
	}
	if at != changed.First && !occupied {
		r.pending.put(b, wire.ClassReport, changed.First.Append(nil, r.place.Tenant), series.AppendMoved(nil, at))
	}
	ended := changed
	changed.Announced = series.Announced{}
	r.pending.put(b, wire.ClassReport, at.Append(nil, r.place.Tenant), changed.Append(nil))
	r.pending.delete(b, wire.ClassAlarm, r.place.alarmKey(kind))
	r.log.LogAlarm(b, changelog.Updated, &ended)
	delete(r.alarms, kind)
	r.mark.Alarms = uint16(min(len(r.alarms), math.MaxUint16))
	return &changed, nil
}

// Report is a stored event or cleared alarm, together with its key. If Moved is set, the record is
// instead a forwarding entry: Key is an alarm's ID, and Moved is the key at which that alarm is stored.
type Report struct {
	Key   series.Key
	Event *series.Event
	Alarm *series.Alarm
	Moved *series.Key
}

// Reports returns an iterator over the device's events and cleared alarms in the time range [from, to),
// in Unix milliseconds. They are yielded oldest first, or newest first if reverse is true. The
// iteration ends after an error.
func (p *Place) Reports(from, to int64, reverse bool) iter.Seq2[Report, error] {
	from, to = max(from, 0), min(to, series.MaxTime+1)
	return func(yield func(Report, error) bool) {
		if from >= to {
			return
		}
		first, last := series.BucketOf(from), series.BucketOf(to-1)
		for i := 0; i <= int(last-first); i++ {
			b := first + series.Bucket(i)
			if reverse {
				b = last - series.Bucket(i)
			}
			going := true
			var failed error
			scan := p.State.Scan(p.Shard, wire.ClassReport, p.key(max(from, b.Start()), 0), p.end(min(to, b.End())), reverse, func(key, value []byte) bool {
				r, err := parseReport(key, value)
				failed = err
				if err == nil {
					going = yield(r, nil)
				}
				return err == nil && going
			})
			failed = cmp.Or(failed, scan)
			if failed != nil {
				yield(Report{}, fmt.Errorf("cannot read the events of device %s: %w", p.Device, failed))
				return
			}
			if !going {
				return
			}
		}
	}
}

func parseReport(key, value []byte) (r Report, err error) {
	r.Key, _, err = series.ParseKey(key)
	if err == nil {
		r.Event, r.Alarm, r.Moved, err = series.ParseReport(r.Key, value)
	}
	return r, err
}

// Report returns the event with key k or, if alarm is true, the open or cleared alarm with the ID k. It
// returns nil if there is no such event or alarm.
func (p *Place) Report(k series.Key, alarm bool) (*Report, error) {
	if alarm {
		open, err := p.Alarms()
		if err != nil {
			return nil, err
		}
		for _, a := range open {
			if a.First == k {
				return &Report{Key: series.Key{Device: k.Device, Time: a.Time, N: k.N}, Alarm: a}, nil
			}
		}
	}
	r, err := p.report(k)
	if err == nil && r != nil && r.Moved != nil {
		r, err = p.report(*r.Moved)
	}
	if err != nil || r == nil || alarm != (r.Alarm != nil) {
		return nil, err
	}
	return r, nil
}

func (p *Place) report(k series.Key) (*Report, error) {
	key := k.Append(nil, p.Tenant)
	value, found, err := p.State.Get(p.Shard, wire.ClassReport, key, nil)
	if err != nil || !found {
		return nil, err
	}
	r, err := parseReport(key, value)
	return &r, err
}

// ChangeEvent applies the callback to the event with key k, and writes the result to b. If the callback returns false,
// the event is deleted instead. It returns the event, or nil if there is none.
func (r *Recorder) ChangeEvent(k series.Key, change func(*series.Event) (keep bool, err error), b *wire.Batch) (*series.Event, error) {
	old, err := r.view().Report(k, false)
	if err != nil || old == nil {
		return nil, err
	}
	before := old.Event.Append(nil)
	keep, err := change(old.Event)
	switch key := k.Append(nil, r.place.Tenant); {
	case err != nil:
		return nil, err
	case keep:
		after := old.Event.Append(nil)
		r.pending.put(b, wire.ClassReport, key, after)
		if !bytes.Equal(before, after) {
			r.log.LogEvent(b, changelog.Updated, k, old.Event)
		}
	default:
		r.pending.delete(b, wire.ClassReport, key)
		r.log.LogEvent(b, changelog.Deleted, k, old.Event)
	}
	return old.Event, nil
}

// ErrReopened is returned if a cleared alarm cannot be reopened, because the device already has an
// uncleared alarm of the same type or has reached MaxAlarms. In the second case, the error is also [ErrAlarms].
var ErrReopened = errors.New("the device already has an uncleared alarm of this type, or too many uncleared alarms")

// ChangeAlarm applies the callback to the open or cleared alarm with ID k, and writes the result to b. If the callback
// returns false, the alarm is deleted instead. It returns the alarm, or nil if there is none.
//
// Reopening a cleared alarm may fail with [ErrReopened] or [ErrOfRule].
func (r *Recorder) ChangeAlarm(k series.Key, change func(*series.Alarm) (keep bool, err error), b *wire.Batch) (*series.Alarm, error) {
	if _, err := r.Alarm(""); err != nil { // loads the open alarms
		return nil, err
	}
	for kind, a := range r.alarms {
		if a.First != k {
			continue
		}
		changed := *a
		keep, err := change(&changed)
		if err != nil {
			return nil, err
		}
		if !keep {
			r.pending.delete(b, wire.ClassAlarm, r.place.alarmKey(kind))
			r.log.LogAlarm(b, changelog.Deleted, a)
			delete(r.alarms, kind)
			r.mark.Alarms = uint16(len(r.alarms))
			return a, nil
		}
		return r.Change(kind, func(a *series.Alarm) { *a = changed }, b)
	}
	old, err := r.view().Report(k, true)
	if err != nil || old == nil {
		return nil, err
	}
	before := *old.Alarm
	keep, err := change(old.Alarm)
	if err != nil {
		return nil, err
	}
	a := old.Alarm
	key := old.Key.Append(nil, r.place.Tenant)
	if keep && a.Status == series.Cleared {
		r.pending.put(b, wire.ClassReport, key, a.Append(nil))
		r.logAlarmUpdate(&before, a, b)
		return a, nil
	}
	if keep && strings.HasPrefix(a.Type, alarmrule.TypePrefix) {
		return nil, ErrOfRule
	}
	if keep && r.alarms[a.Type] != nil {
		return nil, ErrReopened
	}
	if keep && len(r.alarms) >= MaxAlarms {
		return nil, errors.Join(ErrReopened, ErrAlarms)
	}
	occupied, err := r.view().hasEvent(a.First)
	if err != nil {
		return nil, err
	}
	r.pending.delete(b, wire.ClassReport, key)
	if old.Key != a.First && !occupied {
		r.pending.delete(b, wire.ClassReport, a.First.Append(nil, r.place.Tenant))
	}
	if keep {
		r.alarms[a.Type] = a
		r.reserveID(a)
		r.log.RememberParents(a)
		r.putOpenAlarm(a, b)
		r.log.LogAlarm(b, changelog.Updated, a)
	} else {
		r.log.LogAlarm(b, changelog.Deleted, &before)
	}
	return a, nil
}
