package history

import (
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// reserveID keeps events from taking the key that an open alarm needs when it is cleared.
func (r *Recorder) reserveID(a *series.Alarm) {
	_, _ = r.reports.next(a.First.Time, int(a.First.N)) // it fails only if no key of that time is free
}

// hasEvent reports whether an event lies at a key. In data of the second release, that can
// be the ID of an open alarm.
func (p *Place) hasEvent(k series.Key) (bool, error) {
	r, err := p.report(k)
	return r != nil && r.Event != nil, err
}

// AlarmKey returns the key by which Report and ChangeAlarm find the alarm with an ID. That is
// the ID itself, unless the alarm is cleared and no record leads from its ID to it: the record
// has expired before the alarm, or an event has its key. Then AlarmKey searches the device's
// reports, so it must not be called in a turn of the shard.
func (p *Place) AlarmKey(id series.Key) (series.Key, error) {
	if r, err := p.Report(id, true); r != nil || err != nil {
		return id, err
	}
	all := Everyone{State: p.State, Shard: p.Shard, Tenant: p.Tenant}
	first, last, found, err := all.Span(wire.ClassReport)
	if err != nil || !found {
		return id, err
	}
	for r, err := range p.Reports(max(id.Time, first.Start()), last.End(), false) {
		if err != nil || r.Alarm != nil && r.Alarm.First == id {
			return r.Key, err
		}
	}
	return id, nil
}

// alarmID is a key that no report has, nor an alarm that is not cleared.
func (r *Recorder) alarmID(ms int64) (k series.Key, err error) {
	n, err := r.view().freeReport(ms)
	if err != nil {
		return k, err
	}
	for _, a := range r.alarms {
		if a.First.Time == ms {
			n = max(n, int(a.First.N)+1)
		}
	}
	if n, err = r.reports.next(ms, n); err != nil {
		return k, err
	}
	return series.Key{Device: r.place.Device, Time: ms, N: uint16(n)}, nil
}
