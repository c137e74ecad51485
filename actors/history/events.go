package history

import (
	"cmp"
	"hash/maphash"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
)

// Event is an event of a message.
type Event struct {
	series.Event
	Time    time.Time
	Stamped bool      // as for a Measurement
	Device  time.Time // likewise; the event's further members must have it too
	// Origin is the value that caused the event. It tells equal events apart within a message.
	Origin lwm2m.Node
	// Fresh says that the resource had no newer value, nor this one. A stored event whose Cause
	// is not known is then taken for another event.
	Fresh bool
}

// Happened writes an event. repeated: an equal one with the same time of the device is
// there already.
func (r *Recorder) Happened(at time.Time, stamped bool, e *series.Event, b *wire.Batch) (k series.Key, repeated bool, err error) {
	return r.RecordEvent(&Message{}, &Event{Event: *e, Time: at, Stamped: stamped}, b)
}

// RecordEvent is Happened for an event of a message.
//
// An event has no value, so one at the server's time looks like a repeat whenever the device's
// clock stands still. It counts as one only in a message of several parts.
func (r *Recorder) RecordEvent(m *Message, e *Event, b *wire.Batch) (k series.Key, repeated bool, err error) {
	m.begin(&r.mark)
	ms := e.Time.UnixMilli()
	if ms < 0 || ms > series.MaxTime {
		return k, false, ErrTime
	}
	if _, err := r.Alarm(""); err != nil { // reserves the IDs of open alarms
		return k, false, err
	}
	free, content, origin := -1, uint64(0), maphash.Comparable(seed, e.Origin)
	timed := e.Stamped || m.Values > 0 && !e.Device.IsZero()
	switch {
	case e.Stamped:
		if m.learn(wire.ClassReport, ms) {
			free, err = r.learnEvents(m, ms)
		}
		if err == nil && m.Mixed && e.Cause != 0 && !m.searchedEvents && ms <= m.newest {
			err = r.searchEvents(m, e.Created.UnixMilli())
		}
		content = r.eventContent(ms, &e.Event)
	case timed:
		if !m.searchedEvents && e.Device.UnixMilli() <= m.newest {
			err = r.searchEvents(m, ms)
		}
		r.mark.Device = max(r.mark.Device, e.Device.UnixMilli())
		content = r.eventContent(-1, &e.Event)
	}
	if err != nil {
		return k, false, err
	}
	if m.Mixed && e.Cause != 0 && !e.Stamped {
		r.mark.Device = max(r.mark.Device, e.Device.UnixMilli())
	}
	if timed {
		var at position
		if e.Cause != 0 || !e.Fresh {
			at, repeated = m.match(content, origin)
		} else {
			at, repeated = m.seen[content^origin]
		}
		if !repeated && e.Cause != 0 && !e.Fresh {
			at, repeated = m.match(r.contentWithoutCause(e), origin)
		}
		if repeated {
			return at.key(&r.place), true, nil
		}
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
	if timed {
		m.addSeen(content, origin, positionOf(ms, k.N))
	}
	key := k.Append(r.scratch[:0], r.place.Tenant)
	r.scratch = e.Event.Append(key)
	r.pending.put(b, wire.ClassReport, key, r.scratch[len(key):])
	r.log.LogEvent(b, changelog.Created, k, &e.Event)
	return k, false, nil
}

// contentWithoutCause is the content that an event has if it was stored below format level 3.
func (r *Recorder) contentWithoutCause(e *Event) uint64 {
	if e.Stamped {
		return r.eventContent(e.Time.UnixMilli(), &series.Event{Report: e.Report})
	}
	return r.eventContent(-1, &series.Event{Report: e.Report})
}

// learnEvents tells m the stored events of a time, and returns the first n behind all reports.
func (r *Recorder) learnEvents(m *Message, ms int64) (free int, err error) {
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

// freeReport is the first n behind all reports of a time.
func (p *Place) freeReport(ms int64) (free int, err error) {
	scan := p.State.Scan(p.Shard, wire.ClassReport, p.key(ms, 0), p.end(ms+1), true, func(key, _ []byte) bool {
		var k series.Key
		k, _, err = series.ParseKey(key)
		free = int(k.N) + 1
		return false
	})
	return free, cmp.Or(err, scan)
}
