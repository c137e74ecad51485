package history

import (
	"cmp"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Event is an event from a device's message, together with the timestamps needed to detect duplicates.
type Event struct {
	series.Event
	Time     time.Time
	Stamped  bool      // see Measurement.Stamped
	Device   time.Time // see Measurement.Device; the event's additional fields must contain it too
	Unproven bool      // see Measurement.Unproven
	// Fresh is true if the resource had neither this value nor a newer value before. A stored event
	// whose Cause is unknown is then not considered a duplicate.
	Fresh bool
}

// Happened writes an event with the given time to b and returns its key. Set stamped to true if the time comes from the
// device's clock, which enables duplicate detection. For a duplicate, it writes nothing and returns repeated=true.
func (r *Recorder) Happened(at time.Time, stamped bool, e *series.Event, b *wire.Batch) (k series.Key, repeated bool, err error) {
	return r.RecordEvent(&Message{}, &Event{Event: *e, Time: at, Stamped: stamped}, b)
}

// RecordEvent writes an event from the device message m to b and returns its key. For a duplicate of a stored event, it
// writes nothing and returns repeated=true.
//
// It returns ErrTime if the event's time is out of range, ErrErased if it lies before the device's cut-off, and ErrMany
// if too many events have the same time.
func (r *Recorder) RecordEvent(m *Message, e *Event, b *wire.Batch) (k series.Key, repeated bool, err error) {
	m.begin(&r.mark)
	ms := e.Time.UnixMilli()
	if ms < 0 || ms > series.MaxTime {
		return k, false, ErrTime
	}
	if err := r.admitReport(ms, b); err != nil {
		return k, false, err
	}
	if _, err := r.Alarm(""); err != nil { // reserves the IDs of open alarms
		return k, false, err
	}
	free := -1
	if !e.Unproven && (e.Stamped || !e.Device.IsZero()) {
		var at position
		at, repeated, free, err = r.matchEvent(m, e)
		if err != nil || repeated {
			return at.key(&r.place), repeated, err
		}
	}
	if !e.Device.IsZero() {
		r.mark.Device = max(r.mark.Device, e.Device.UnixMilli())
	}
	if free < 0 {
		free, err = r.view().freeReport(ms)
	}
	if err == nil {
		free, err = r.reports.next(ms, free)
	}
	if err != nil {
		return k, false, err
	}
	k = series.Key{Device: r.place.Device, Time: ms, N: uint16(free)}
	r.log.RememberEventArrival(&e.Event)
	key := k.Append(r.scratch[:0], r.place.Tenant)
	r.scratch = e.Event.Append(key)
	r.pending.put(b, wire.ClassReport, key, r.scratch[len(key):])
	r.log.LogEvent(b, changelog.Created, k, &e.Event)
	return k, false, nil
}

// matchEvent looks for a stored duplicate of e, and returns its position and whether one was found. The third result is
// the next unused sequence number in the event's millisecond, or -1 if the search did not determine it.
func (r *Recorder) matchEvent(m *Message, e *Event) (at position, repeated bool, free int, err error) {
	ms := e.Time.UnixMilli()
	free = -1
	if e.Stamped && m.needsLoading(wire.ClassReport, ms) {
		free, err = r.loadEventCandidates(m, ms)
	}
	switch {
	case err != nil, m.searchedEvents:
	case !e.Stamped && e.Device.UnixMilli() <= m.newest:
		err = r.searchEvents(m, ms)
	case e.Stamped && m.Mixed && e.Cause != 0 && ms <= m.newest:
		err = r.searchEvents(m, e.Created.UnixMilli())
	}
	if !e.Stamped {
		ms = -1
	}
	if err == nil && (e.Cause != 0 || !e.Fresh) {
		at, repeated = m.match(r.eventContent(ms, &e.Event))
	}
	if err == nil && !repeated && e.Cause != 0 && !e.Fresh { // the duplicate may have been stored below format level 3
		at, repeated = m.match(r.eventContent(ms, &series.Event{Report: e.Report}))
	}
	return at, repeated, free, err
}

// loadEventCandidates loads the device's stored events at Unix millisecond ms into m, for duplicate detection. It
// returns the next unused sequence number in that millisecond.
func (r *Recorder) loadEventCandidates(m *Message, ms int64) (free int, err error) {
	for report, err := range r.view().Reports(ms, ms+1, false) {
		if err != nil {
			return 0, err
		}
		if report.Event != nil {
			m.addStored(r.eventContent(ms, report.Event), positionOf(ms, report.Key.N))
		}
		free = int(report.Key.N) + 1
	}
	return free, nil
}

// freeReport returns the next unused sequence number for an event or cleared alarm at Unix millisecond ms. Sequence
// numbers distinguish a device's records that have the same time.
func (p *Place) freeReport(ms int64) (free int, err error) {
	scan := p.State.Scan(p.Shard, wire.ClassReport, p.key(ms, 0), p.end(ms+1), true, func(key, _ []byte) bool {
		var k series.Key
		k, _, err = series.ParseKey(key)
		free = int(k.N) + 1
		return false
	})
	return free, cmp.Or(err, scan)
}
