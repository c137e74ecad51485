package endpoint

import (
	"hash/fnv"
	"slices"
	"sync"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

// recorder returns the writer for the device's measurements, events and alarms. Its writes also appear in the change
// log, from which data is forwarded to other systems.
func (e *Endpoint) recorder(now time.Time, fx *Effects) (*history.Recorder, error) {
	r, err := e.openRecorder(fx)
	if err == nil {
		r.LogAs(e.subject(now))
	}
	return r, err
}

// openRecorder returns the recorder for the device's measurements, events and alarms, and creates it on first use. It
// does not set up the change log, so a caller that writes must use the method recorder instead.
func (e *Endpoint) openRecorder(fx *Effects) (*history.Recorder, error) {
	if e.recording != nil {
		return e.recording, nil
	}
	mark := history.Mark{}
	if len(e.at.Data) > 0 {
		var err error
		mark, err = history.ParseMark(e.at.Data)
		if err != nil {
			return nil, err
		}
	}
	mark.Counted = e.noAlarms
	r, err := e.shard.Data().Recorder(e.common().Tenant, e.id.Object(), mark, &fx.Batch)
	if err != nil {
		return nil, err
	}
	r.TrackOrigins(0)
	e.recording = r
	return r, nil
}

// recorded saves the state of the device's history recorder, so that it survives when the endpoint is evicted from
// memory. Call it after writing measurements, events or alarms.
func (e *Endpoint) recorded() {
	mark := e.recording.Mark()
	e.at.Data = mark.Append(e.dataBuffer[:0])
	e.saveContact = true
}

// record adds the given measurements, events and alarms to fx.Batch. Items that exceed a storage limit are dropped and
// reported in an alarm. If it fails with more than one item, the batch may be incomplete and must not be committed.
func (e *Endpoint) record(now time.Time, out *devicetype.MappingResult, fx *Effects) error {
	return e.recordAt(now, now, out, nil, fx)
}

// recordAt stores the measurements, events and alarms that were derived from one message. The parameter at gives the
// message's arrival time. Duplicates of stored items are noted in the optional map seen. Limits and errors are handled
// as in Endpoint.record.
func (e *Endpoint) recordAt(now, at time.Time, out *devicetype.MappingResult, seen recognized, fx *Effects) error {
	if len(out.Measurements)+len(out.Events)+len(out.Alarms) == 0 {
		return nil
	}
	r, err := e.recorder(now, fx)
	if err != nil {
		return err
	}
	defer e.recorded()
	message := &e.shard.message
	defer func() { e.shard.message = history.Message{} }()
	if b := e.shard.storing; b != nil {
		message = &b.message
	}
	message.Mixed = !e.flag(deviceTimeSetting)
	var refused refusals
	if len(out.Measurements) > 0 {
		few := measurementBuffers.Get().(*measurementBuffer)
		defer measurementBuffers.Put(few)
		all := e.appendMeasurements(few[:0], out.Measurements)
		err := r.MeasureAll(message, all, &fx.Batch, func(i int, o history.Outcome) {
			_ = refused.count(o.Refused)
			for _, p := range out.Measurements[i].Paths() {
				seen.note(p, out.Measurements[i].Time, o.Repeated)
			}
		})
		if err != nil {
			return err
		}
	}
	for i := range out.Events {
		x := &out.Events[i]
		event := history.Event{
			Event: series.Event{Report: series.Report{
				Type: x.Type, Text: x.Text, Created: at, Updated: at,
				Other: e.extraFields(x.Time, x.Path, x.Position, x.Members...),
			}},
			Time: x.At, Stamped: x.Stamped, Device: x.Device, Unproven: x.Unproven, Fresh: x.Fresh,
		}
		event.Cause = eventCause(x)
		_, repeated, err := r.RecordEvent(message, &event, &fx.Batch)
		seen.noteEvent(x, repeated)
		if err := refused.count(err); err != nil {
			return err
		}
	}
	for i := range out.Alarms {
		if err := e.followMaintenance(r, &out.Alarms[i]); err != nil {
			return err
		}
		if err := refused.count(e.alarm(at, r, &out.Alarms[i], fx)); err != nil {
			return err
		}
	}
	return e.reportRefusals(now, at, refused, fx)
}

// recordAlarm raises or clears an alarm that the server itself generates. An error does not fail the event.
func (e *Endpoint) recordAlarm(now time.Time, kind string, a devicetype.MappedAlarm, fx *Effects) {
	e.recordAlarmAt(now, now, kind, a, fx)
}

// recordAlarmAt raises or clears an alarm that the server itself generates. The parameter at gives the alarm's
// timestamp, normally the arrival time of the message that caused it. Errors are added to fx.Notices.
func (e *Endpoint) recordAlarmAt(now, at time.Time, kind string, a devicetype.MappedAlarm, fx *Effects) {
	at = e.shard.Env.RecordTime(at)
	a.Type = kind
	a.At = at
	a.Count = 1
	err := e.recordAt(now, at, &devicetype.MappingResult{Alarms: []devicetype.MappedAlarm{a}}, nil, fx)
	if err != nil {
		fx.AddNotice(ReportFailed, e.name(), err.Error())
	}
}

// openAlarms returns the device's open alarms, which the caller must not modify. It does not read the store if
// the device has no open alarm.
func openAlarms(e *Endpoint, fx *Effects) []*series.Alarm {
	if !e.hasAlarms() {
		return nil
	}
	opens := e.recording == nil
	r, err := e.openRecorder(fx)
	if err != nil {
		fx.Fail(err)
		return nil
	}
	alarms, err := r.OpenAlarms()
	fx.Fail(err)
	if opens {
		e.recorded()
	}
	return alarms
}

// measurementBuffer is pooled scratch space for the measurements of one message. It is large enough that typical
// messages need no allocation.
type measurementBuffer [128]history.Measurement

var measurementBuffers = sync.Pool{New: func() any { return new(measurementBuffer) }}

// appendMeasurements converts measurements to the form in which they are stored, appends them to the first slice, and
// returns the extended slice.
func (e *Endpoint) appendMeasurements(all []history.Measurement, mapped []devicetype.MappedMeasurement) []history.Measurement {
	all = slices.Grow(all, len(mapped))
	var signal *devicetype.MappedMeasurement // the latest one with additional fields, which depend only on the path
	var other string
	for i := range mapped {
		x := &mapped[i]
		m := history.Measurement{
			Shape: x.Shape, Time: x.At, Stamped: x.Stamped, Device: x.Device, Unproven: x.Unproven, Values: x.Values,
		}
		if x.Signal {
			if signal == nil || signal.Path != x.Path {
				signal = x
				other = e.signalMembers(x)
			}
			m.Shape.Other = other
		}
		all = append(all, m)
	}
	return all
}

// Record is the event by which a caller changes the device's measurements, events or alarms. Do writes the changes to
// the batch. If Do fails, nothing is written.
type Record struct {
	Do    func(now time.Time, r *history.Recorder, b *wire.Batch) error
	Reply func(error)
	// Exclusive must be set if Do rewrites stored records. The event then does not overlap with other uncommitted
	// writes of the endpoint. See IsExclusive.
	Exclusive bool
}

func (ev *Record) refuse(err error) { ev.Reply(err) }

func (ev *Record) handle(e *Endpoint, now time.Time, fx *Effects) {
	if !e.known {
		replyError(ev.Reply, ErrNotFound, fx)
		return
	}
	r, err := e.recorder(now, fx)
	if err == nil {
		err = r.Atomically(&fx.Batch, func(b *wire.Batch) error { return ev.Do(now, r, b) })
		if err == nil {
			e.recorded()
		}
		if ev.Exclusive {
			e.recording = nil // the recorder caches records that are being rewritten
		}
	}
	replyError(ev.Reply, err, fx)
}

// eventCause returns a hash of the reading that produced the event x, by which a duplicate of the event can be
// recognized. It returns 0 if the device gave no timestamp. The hash is stored as series.Event.Cause
// (docs/formats/series.md).
func eventCause(x *devicetype.MappedEvent) uint64 {
	at := x.Device
	if x.Stamped {
		at = x.At
	}
	if at.IsZero() {
		return 0
	}
	var buffer [64]byte
	hash := fnv.New64a()
	// Writing to a hash never fails.
	_, _ = hash.Write(lwm2m.AppendValue(lwm2m.AppendPath(wire.AppendTime(buffer[:0], at), x.Path), x.Value))
	_, _ = hash.Write(x.Position)
	for _, m := range x.Members {
		_, _ = hash.Write(m.Raw)
	}
	return hash.Sum64()
}
