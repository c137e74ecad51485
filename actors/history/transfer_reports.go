package history

import (
	"bytes"
	"cmp"
	"math"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// openAlarms moves the device's uncleared alarms to the new tenant, and reports whether all have been
// moved. Each alarm is logged as deleted for the old tenant and as created for the new tenant.
func (s *step) openAlarms() (done bool, err error) {
	if _, err := s.Alarm(""); err != nil { // loads the new tenant's open alarms
		return false, err
	}
	for _, a := range s.alarms {
		s.taken[a.First] = true
	}
	incoming, err := s.from.Alarms()
	if err != nil {
		return false, err
	}
	for _, a := range incoming {
		if s.full() {
			return false, nil
		}
		s.batch.Delete(wire.ClassAlarm, s.from.alarmKey(a.Type))
		s.fromLog.LogAlarm(s.batch, changelog.Deleted, a)
		redactReport(&a.Report)
		a.Announced = series.Announced{} // this state concerned only the old tenant's subscribers
		a.Updated = timing.Max(a.Updated, s.sieve.Now)
		if err := s.openAlarm(a); err != nil {
			return false, err
		}
	}
	return true, nil
}

// openAlarm writes one uncleared alarm for the new tenant. A device can have only one open alarm of
// each type, so if the new tenant already has such an alarm, the older of the two is cleared.
func (s *step) openAlarm(a *series.Alarm) (err error) {
	if a.First, err = s.freeKey(a.First); err != nil {
		return err
	}
	s.log.LogAlarm(s.batch, changelog.Created, a)
	loser := s.alarms[a.Type]
	if loser != nil && loser.Time > a.Time {
		a, loser = loser, a
	}
	s.alarms[a.Type] = a
	s.putOpenAlarm(a, s.batch)
	if loser == nil {
		return nil
	}
	loser.Status = series.Cleared
	if loser.Updated.Before(a.Updated) {
		loser.Updated = a.Updated
	}
	at := loser.First
	if loser.Time != at.Time {
		if at, err = s.freeKey(series.Key{Device: at.Device, Time: loser.Time}); err != nil {
			return err
		}
	}
	s.log.LogAlarm(s.batch, changelog.Updated, loser)
	loser.Announced = series.Announced{}
	s.putCleared(at, loser)
	return nil
}

// putCleared writes the cleared alarm a under the given key. If that key differs from the alarm's ID, it also
// writes a forwarding record at the ID, so that the alarm can still be found by ID.
func (s *step) putCleared(at series.Key, a *series.Alarm) {
	if a.First != at {
		s.batch.Put(wire.ClassReport, a.First.Append(nil, s.place.Tenant), series.AppendMoved(nil, at))
	}
	s.batch.Put(wire.ClassReport, at.Append(nil, s.place.Tenant), a.Append(nil))
}

// freeKey reserves and returns the first key, starting at k, that the device's new tenant does not use for an
// event, a cleared alarm or an alarm ID.
func (s *step) freeKey(k series.Key) (series.Key, error) {
	for ; ; k.N++ {
		if !s.taken[k] {
			s.taken[k] = true
			_, used, err := s.place.State.Get(s.place.Shard, wire.ClassReport, k.Append(nil, s.place.Tenant), nil)
			if err != nil || !used {
				return k, err
			}
		}
		if k.N == math.MaxUint16 { // this millisecond is full, so use the next one
			k.Time++
		}
	}
}

// reports moves the device's events and cleared alarms to the new tenant, oldest first, until this step of
// the transfer reaches its size limit. It reports whether all of them have been moved.
func (s *step) reports() (done bool, err error) {
	for bucket, err := range s.from.buckets(wire.ClassReport) {
		if err != nil || s.full() {
			return false, err
		}
		from, to := s.from.bucketRange(bucket)
		whole := true
		scan := s.from.State.Scan(s.from.Shard, wire.ClassReport, from, to, false, func(key, value []byte) bool {
			whole = !s.full()
			if !whole {
				to = bytes.Clone(key)
				return false
			}
			var r Report
			r, err = parseReport(key, value)
			if err == nil {
				err = s.report(&r)
			}
			return err == nil
		})
		err = cmp.Or(err, scan)
		if err == nil {
			err = s.from.dropRange(wire.ClassReport, from, to, s.batch)
		}
		if err != nil || !whole {
			return false, err
		}
	}
	return true, nil
}

// report writes one event or cleared alarm to the device's new tenant, unless the transfer's filter rejects it.
func (s *step) report(r *Report) (err error) {
	s.movedReports++
	// Forwarding records, which map an alarm's ID to its key, are recreated with their alarm.
	if r.Moved != nil {
		return nil
	}
	old := r.Key
	if r.Key, err = s.freeKey(old); err != nil {
		return err
	}
	if keep, err := s.sieve.Report(r, s.batch); err != nil || !keep {
		return err
	}
	a := r.Alarm
	if a == nil {
		redactReport(&r.Event.Report)
		s.batch.Put(wire.ClassReport, r.Key.Append(nil, s.place.Tenant), r.Event.Append(nil))
		return nil
	}
	redactReport(&a.Report)
	a.Announced = series.Announced{} // it has the alarm's earlier texts, and the old tenant's groups
	if a.First == old {
		a.First = r.Key
	} else {
		a.First, err = s.freeKey(a.First)
	}
	s.putCleared(r.Key, a)
	return err
}
