package endpoint

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/decoding"
	"dormouse/actors/dropped"
	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/timing"
)

// These are the prefixes of the alarm types that concern decoders.
const (
	decoderFull    = "c8y_LWM2MDecoderFull_"    // plus the decoder's name: values cannot be queued for the decoder
	decodingFailed = "c8y_LWM2MDecodingFailed_" // plus the resource's path: its last value became a dead letter
)

// decode queues the raw payloads in out.Jobs for their decoders. If a payload cannot be queued, it raises an alarm. The
// alarm is cleared when a later payload is queued for the same decoder.
func (e *Endpoint) decode(arrival, storedAt time.Time, out *devicetype.MappingResult, fx *Effects) {
	if len(out.Jobs) == 0 {
		return
	}
	room := e.shard.Decoding()
	shard := e.shard
	backlog := e.shard.storing
	last := map[string]int{} // the index in out.Alarms of the last alarm of each decoder
	for i := range out.Jobs {
		one := &out.Jobs[i]
		q := decoding.Queue{Tenant: e.reg().Tenant, Decoder: one.Decoder}
		job := decoding.Job{
			Device: e.id.Object(), Path: one.Path, At: one.At, Value: one.Bytes, Old: one.Old,
			Inside: e.decodesInside(one.Decoder), HeldSince: shard.heldSince(one.HeldSince),
		}
		// The job joins the batch that acknowledges the value. storedAt is the time of the current event.
		err := room.AddDue(arrival, timing.Min(arrival, storedAt), q, &job, &fx.Batch)
		shard.NoteDropped(arrival, dropped.Note{
			Tenant: q.Tenant, Cause: dropped.DecoderFull, Decoder: q.Decoder,
			Work: dropped.Work{DeadLetters: room.Evicted()},
		}, &fx.Batch)
		status := series.Cleared.String()
		switch {
		case errors.Is(err, decoding.ErrValue), errors.Is(err, decoding.ErrTenant):
			status = series.Active.String()
			if backlog != nil {
				backlog.undecoded = true
			}
		case err != nil:
			fx.Fail(err)
			room.Forget()
			return
		case !e.hasAlarms(), backlog != nil && backlog.undecoded:
			continue
		}
		if at, ok := last[one.Decoder]; ok && out.Alarms[at].Status == status {
			out.Alarms[at].Count++
			continue
		}
		alarm := devicetype.MappedAlarm{
			Time: devicetype.Time{At: arrival}, Path: one.Path, Type: decoderFull + one.Decoder, Status: status, Count: 1,
		}
		if err != nil {
			fx.AddNotice(ReportFailed, e.name(), err.Error())
			alarm.Severity = "MAJOR"
			alarm.Text = "A value of " + resourceName(e, one.Path) + " could not be queued for its decoder: " +
				err.Error() + "."
			// Maintenance suppresses the alarms of mappings, but the loss of a value must still be reported.
			if e.common().Settings.Interval < 0 {
				fx.Fail(e.raiseBoundAlarm(storedAt, arrival, alarm.Type, 1, alarm.Text, fx))
				continue
			}
		}
		last[one.Decoder] = len(out.Alarms)
		out.Alarms = append(out.Alarms, alarm)
	}
	fx.Replies = append(fx.Replies, func(failed error) {
		switch {
		case failed != nil:
			room.Forget()
		case shard.Env.Decode != nil:
			shard.Env.Decode(shard.ID)
		}
	})
}

// resourceName returns the name of a resource for the text of an alarm, or its path if it has no name.
func resourceName(e *Endpoint, p lwm2m.Path) string {
	return devicetype.NameOf(e.protocols(), p, e.versionOf(p.Object()))
}

// hasAlarms reports whether the device may have an alarm that is not cleared.
func (e *Endpoint) hasAlarms() bool {
	if e.recording != nil {
		mark := e.recording.Mark()
		return mark.Alarms > 0
	}
	mark, err := history.ParseMark(e.at.Data)
	return len(e.at.Data) > 0 && (err != nil || mark.Alarms > 0)
}

// Decoded is the event that delivers a decoder's response, or its failure, for one queued payload. Storing the results
// and removing the payload from the queue happen atomically.
type Decoded struct {
	At      decoding.Place
	Answer  *decoder.Answer // nil if the decoder gave no response
	Failure string          // the reason, if Answer is nil
	Reply   func(error)
}

func (ev *Decoded) refuse(err error) { ev.Reply(err) }

func (ev *Decoded) handle(e *Endpoint, now time.Time, fx *Effects) {
	replyError(ev.Reply, ev.settle(e, now, fx), fx)
	fx.Replies = append(fx.Replies, e.shard.ForgetLost)
}

// removeJob removes a payload from its decoder's queue and returns it. isOurs reports whether the caller should still
// process the payload. It is false if the payload was already removed, or if the device was deleted or has changed
// tenants.
func (e *Endpoint) removeJob(at *decoding.Place, fx *Effects) (j decoding.Job, isOurs bool, err error) {
	j, found, err := e.shard.Decoding().Get(at)
	if found {
		err = e.shard.Decoding().Remove(at, &j, &fx.Batch)
	}
	return j, err == nil && found && e.known && e.reg().Tenant == at.Tenant, err
}

// settle removes the decoded value from its queue and stores the decoder's response. If the decoder has failed or its
// response cannot be stored, the value is queued again for a retry or kept as a dead letter.
func (ev *Decoded) settle(e *Endpoint, now time.Time, fx *Effects) error {
	j, isOurs, err := e.removeJob(&ev.At, fx)
	if !isOurs {
		return err
	}
	e.shard.beginEarlierData(ev.At.ArrivalOf(&j))
	defer e.shard.endEarlierData()
	failure := ev.Failure
	refused := false
	if answer := ev.Answer; answer != nil {
		if j.Old { // an old value enters the history, but does not change the device's current state
			answer = &decoder.Answer{Measurements: answer.Measurements, Events: answer.Events}
		}
		if err := e.take(now, answer, fx); err != nil {
			failure = "The decoder's response cannot be stored: " + err.Error()
		} else if !ev.Answer.Refused {
			e.decodingAlarm(now, now, j.Path, "", fx)
			return nil
		} else {
			failure = cmp.Or(ev.Answer.Message, "The decoder rejected the value.")
			refused = true
		}
	}
	e.failJob(now, &ev.At, &j, failure, refused, fx)
	return nil
}

// failJob puts a value that could not be decoded back into its queue, either for a retry or as a dead letter.
func (e *Endpoint) failJob(now time.Time, at *decoding.Place, j *decoding.Job, failure string, final bool, fx *Effects) {
	to := at.Failed(now, j, failure, final)
	e.shard.Decoding().Put(&to, j, &fx.Batch)
	if to.Dead {
		since := now
		if j.Inside { // see clearDecodingAlarm
			since = at.Due
		}
		e.decodingAlarm(now, since, j.Path,
			"The decoder "+at.Decoder+" could not decode a value of "+resourceName(e, j.Path)+
				", so the value is kept as a dead letter: "+failure, fx)
	}
}

// decodingAlarm raises an alarm that says that a payload of the resource p could not be decoded. An empty text clears
// the alarm instead.
func (e *Endpoint) decodingAlarm(now, at time.Time, p lwm2m.Path, text string, fx *Effects) {
	a := devicetype.MappedAlarm{
		Time: devicetype.Time{At: at}, Path: p, Type: decodingFailed + p.Prefix(3).String(),
		Severity: "MAJOR", Status: series.Active.String(), Text: text, Count: 1, Lasting: true,
	}
	if text == "" {
		if !e.hasAlarms() && heldAlarm(e, a.Type) == nil {
			return
		}
		a.Status = series.Cleared.String()
	}
	if err := e.record(now, &devicetype.MappingResult{Alarms: []devicetype.MappedAlarm{a}}, fx); err != nil {
		fx.AddNotice(ReportFailed, e.name(), err.Error())
	}
}

// take stores all data in a decoder's response: measurements, events, alarms, device properties and resource values. If
// it returns an error, nothing was stored.
func (e *Endpoint) take(now time.Time, a *decoder.Answer, fx *Effects) error {
	settings, err := e.reg().Settings.withNestedFields(a.Fragments)
	if err == nil {
		settings, err = settings.withValidAttributes(&e.reg().Settings)
	}
	if err != nil {
		return err
	}
	if len(a.Values) > 0 && !e.readValues() {
		return errValues
	}
	if len(a.Measurements)+len(a.Events)+len(a.Alarms)+len(a.AlarmUpdates) > 0 {
		r, err := e.recorder(now, fx)
		if err != nil {
			return err
		}
		store := func(b *wire.Batch) error { return e.storeDecodedReports(now, r, a, b) }
		if err := r.Atomically(&fx.Batch, store); err != nil {
			return err
		}
		e.recorded()
		fx.Fail(holdDecoderAlarms(e, r, a))
		reportDiscardedAnswer(e, now, a, fx)
	}
	if settings != e.reg().Settings {
		settings.Changed = now.Truncate(time.Millisecond)
		e.reg().Settings = settings
		e.saveRegistration = true
		e.objectChanged()
		e.raiseHeldAlarms(now, fx) // the decoder may have ended the maintenance
	}
	from := &origin{source: changelog.Decoder, storedAt: now, current: true, readings: e.gatherReadings(now, a.Values)}
	if e.wants(changelog.Values) {
		e.logValues(now, a.Values, from, fx)
	}
	for _, v := range a.Values {
		e.storeOne(now, v, from, fx)
	}
	return nil
}

func (e *Endpoint) storeDecodedReports(now time.Time, r *history.Recorder, a *decoder.Answer, b *wire.Batch) error {
	fragments, err := e.reg().Settings.parseFragments()
	if err != nil {
		return err
	}
	name := e.reg().nameIn(fragments)
	all := make([]history.Measurement, len(a.Measurements))
	for i := range all {
		x := &a.Measurements[i]
		all[i] = history.Measurement{
			Shape: series.Shape{Type: x.Type, Series: x.Series}, Time: x.Time, Values: x.Values,
			Other: x.Others(name, fragments),
		}
	}
	if _, err := r.MeasureEvery(all, b); isFailure(err) {
		return err
	}
	for i := range a.Events {
		x := &a.Events[i]
		event := &series.Event{Report: reportOf(now, x.Type, x.Text, x.Other)}
		if _, _, err := r.Happened(x.Time, false, event, b); isFailure(err) {
			return err
		}
	}
	for _, u := range a.AlarmUpdates {
		_, err := r.Change(u.Type, func(a *series.Alarm) {
			if a.Status != u.Status {
				a.Status = u.Status
				a.Updated = now
			}
		}, b)
		if err != nil {
			return err
		}
	}
	for i := range a.Alarms {
		x := &a.Alarms[i]
		var err error
		if x.Status == series.Cleared {
			_, err = r.Change(x.Type, func(a *series.Alarm) {
				a.Status = series.Cleared
				a.Updated = now
			}, b)
		} else if e.reg().Settings.Interval >= 0 { // not under maintenance
			err = r.RaiseByReading(x.Time, &series.Alarm{
				Report: reportOf(now, x.Type, x.Text, x.Other), Severity: x.Severity, Status: x.Status, Count: 1,
			}, devicetype.Reading{}, b)
		}
		if isFailure(err) {
			return err
		}
	}
	return nil
}

// isFailure reports whether a recorder has failed, rather than stored an item or discarded an erased one.
func isFailure(err error) bool { return err != nil && !errors.Is(err, history.ErrErased) }

func reportOf(now time.Time, kind, text string, other platform.Fragments) series.Report {
	r := series.Report{Type: kind, Text: text, Created: now, Updated: now}
	if len(other) > 0 {
		r.Other = other.Append(nil)
	}
	return r
}

// withNestedFields returns a copy of s with the given JSON fields set. A name such as "a/b" sets the field b inside the
// object a, and keeps that object's other fields.
func (s Settings) withNestedFields(change platform.Fragments) (Settings, error) {
	if len(change) == 0 {
		return s, nil
	}
	stored, err := s.parseFragments()
	if err != nil {
		return s, err
	}
	whole := platform.Fragments(nil)
	for _, f := range change {
		name, member, parted := strings.Cut(f.Name, "/")
		if !parted {
			whole = whole.With(name, f.Raw)
			continue
		}
		raw := whole.Get(name)
		if raw == nil {
			raw = stored.Get(name)
		}
		whole = whole.With(name, setMember(raw, member, f.Raw))
	}
	changed, err := s.With(whole)
	if errors.Is(err, ErrFragment) {
		err = errors.New(err.Error())
	}
	return changed, err
}

// setMember returns the JSON object with value set at path, where a path such as "a/b" names a nested field.
func setMember(object json.RawMessage, path string, value json.RawMessage) json.RawMessage {
	members, _ := platform.ParseFragments(object) // nil if object is missing or is not a JSON object
	name, rest, nested := strings.Cut(path, "/")
	if nested {
		value = setMember(members.Get(name), rest, value)
	}
	return members.With(name, value).Append(nil)
}
