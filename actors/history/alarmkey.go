package history

import (
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// reserveID keeps events from being stored under the key that is the given open alarm's ID. Events and cleared alarms
// share one key space, and the alarm will need that key when it is cleared.
func (r *Recorder) reserveID(a *series.Alarm) {
	r.reports.reserve(a.First.Time, int(a.First.N))
}

// hasEvent reports whether an event is stored at key k.
func (p *Place) hasEvent(k series.Key) (bool, error) {
	// In data written by the second dormouse release, an event may occupy the key that is also an open alarm's ID, so
	// callers have to check.
	r, err := p.report(k)
	return r != nil && r.Event != nil, err
}

// AlarmKey returns the key with which to read or change the alarm that has the given ID. This is usually the ID itself.
//
// It may have to scan all of the device's events and cleared alarms, so it must not be called on the shard's goroutine.
func (p *Place) AlarmKey(id series.Key) (series.Key, error) {
	if r, err := p.Report(id, true); r != nil || err != nil {
		return id, err
	}
	// A cleared alarm that is stored under another key leaves a forwarding record at its ID. That record is missing if
	// it has expired or an event occupies its key, so search for the alarm.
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

// alarmID reserves and returns a key at time ms (Unix milliseconds) that no event, cleared alarm or
// open alarm uses.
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
