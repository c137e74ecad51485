package endpoint

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/decoding"
	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
)

// Scripts and built-in decoders run inside the node. The events that deliver their results are exclusive (see
// IsExclusive), so the endpoint needs no in-memory copy of the records of decoded fields and payloads.

func (e *Endpoint) decodesInside(decoder string) bool {
	return decoder != "" && e.shard.Env.DecodesInside != nil && e.shard.Env.DecodesInside(e.common().Tenant, decoder)
}

// DecodedInside is the event that delivers the result of an in-process decoder, such as a script, for one queued
// payload. Storing the result and removing the payload from the queue happen atomically.
type DecodedInside struct {
	At      decoding.Place
	Result  *decoder.Result // if nil, the payload becomes a dead letter
	Failure string          // the reason, if Result is nil
	Keep    bool            // the payload is kept, so that it can be decoded again
	Reply   func(error)

	// Warn is called after the commit with a warning if the script no longer produces some fields, whose last values
	// are then removed. If Warn is nil, all fields keep their last values. ScriptChanged is when the decoder was last
	// edited.
	Warn          func(string)
	ScriptChanged time.Time
}

func (ev *DecodedInside) refuse(err error) { ev.Reply(err) }

func (ev *DecodedInside) handle(e *Endpoint, now time.Time, fx *Effects) {
	replyError(ev.Reply, nil, fx)
	fx.Replies = append(fx.Replies, e.shard.ForgetLost)
	j, isOurs, err := e.removeJob(&ev.At, fx)
	fx.Fail(err)
	if !isOurs {
		return
	}
	e.shard.beginEarlierData(ev.At.ArrivalOf(&j))
	defer e.shard.endEarlierData()
	if ev.Result == nil {
		e.failJob(now, &ev.At, &j, ev.Failure, true, fx)
		return
	}
	result, discarded := withoutErasedResults(e, ev.Result, fx)
	countDiscarded(e, now, discarded, fx)
	if discarded > 0 && len(result.Measurements)+len(result.Events)+len(result.Fixes) == 0 {
		reportDiscarded(e, now, fx)
	}
	out, receipt := e.historyOf(result, series.MaxTime)
	e.changeFields(fx, func(s *decoder.State) {
		var news []decoder.News
		news, out.Alarms = s.Advance(now, result)
		ev.withdrawStopped(s, fx)
		e.rules().EvaluateFields(now, news, s, fx)
		s.Refill(now, ev.Result, func(p lwm2m.Path, since time.Time) bool { return e.askForRefill(now, p, since, fx) })
	})
	e.followFixes(now, result.Fixes, out, fx)
	e.restampOld(ev.Result.Arrival(), series.MaxTime, out)
	fx.Fail(e.record(now, out, fx))
	fx.Fail(e.clearDecodingAlarm(now, ev.At.Due, j.Path, fx))
	if ev.Keep && discarded == 0 { // otherwise the payload holds erased readings
		kept := decoder.Kept{
			Tenant: ev.At.Tenant, Device: j.Device, Payload: ev.Result.Payload, Receipt: receipt.Bytes, Bytes: j.Value,
			HeldSince: j.HeldSince,
		}
		fx.Batch.Put(wire.ClassPayload, kept.Key(), kept.Append(nil))
	}
}

// withdrawStopped removes from s the fields that the decoder script no longer produces. The removal is reported to
// ev.Warn after the commit. If ev.Warn is nil, nothing is removed.
func (ev *DecodedInside) withdrawStopped(s *decoder.State, fx *Effects) {
	if ev.Warn == nil {
		return
	}
	if warning := s.Withdraw(ev.Result, ev.ScriptChanged); warning != "" {
		fx.Replies = append(fx.Replies, func(failed error) {
			if failed == nil {
				ev.Warn(warning)
			}
		})
	}
}

// clearDecodingAlarm clears the decoding failure alarm of the resource p after a payload was decoded successfully. The
// alarm stays open if the failed payload and the successful one were queued at the same time.
func (e *Endpoint) clearDecodingAlarm(now, queued time.Time, p lwm2m.Path, fx *Effects) error {
	if e.common().Settings.Interval < 0 { // under maintenance
		held := heldAlarm(e, decodingFailed+p.Prefix(3).String())
		if held != nil && held.At.UnixMilli() != queued.UnixMilli() {
			e.decodingAlarm(now, now, p, "", fx)
		}
	}
	if !e.hasAlarms() {
		return nil
	}
	r, err := e.recorder(now, fx)
	if err != nil {
		return err
	}
	a, err := r.Alarm(decodingFailed + p.Prefix(3).String())
	e.recorded()
	// A payload that was queued at the same time may come from another instance of the resource, or be the same value
	// queued for another decoder.
	if a != nil && a.Time != queued.UnixMilli() {
		e.decodingAlarm(now, now, p, "", fx)
	}
	return err
}

// DecodedAgain is the event that delivers the result of decoding a stored payload again. The result atomically replaces
// the measurements and events from the earlier decoding. Nothing happens if the payload is no longer stored.
type DecodedAgain struct {
	Key    []byte // in wire.ClassPayload
	Result *decoder.Result
	Reply  func(error)
}

func (ev *DecodedAgain) refuse(err error) { ev.Reply(err) }

func (ev *DecodedAgain) handle(e *Endpoint, now time.Time, fx *Effects) {
	replyError(ev.Reply, ev.replace(e, now, fx), fx)
}

func (ev *DecodedAgain) replace(e *Endpoint, now time.Time, fx *Effects) error {
	record, found, err := e.shard.state().Get(e.shard.ID, wire.ClassPayload, ev.Key, nil)
	if err != nil || !found || !e.known {
		return err
	}
	kept, malformed := decoder.ParseKept(ev.Key, record)
	e.shard.beginEarlierData(cmp.Or(kept.HeldSince, kept.Arrival()))
	defer e.shard.endEarlierData()
	r, err := e.recorder(now, fx)
	err = cmp.Or(malformed, err)
	if err != nil {
		return err
	}
	if IsPayloadBefore(&kept, cutoffOf(e, fx)) { // an unfinished erasure is about to delete it
		return nil
	}
	result, discarded := withoutErasedResults(e, ev.Result, fx)
	replacements, err := r.FindReplacements(kept.Receipt, e.receiptsAround(&kept, true, fx))
	if err != nil {
		return err
	}
	out, whole := e.historyOf(result, history.EarliestOf(kept.Receipt))
	receipt := omitReplaced(out, whole, replacements)
	outdated := history.OutdatedBy(kept.Receipt, receipt, kept.At.UnixMilli(), e.receiptsAround(&kept, true, fx))
	corrections, err := r.FindCorrections(kept.Receipt, receipt, e.receiptsAround(&kept, false, fx))
	if err != nil {
		return err
	}
	if err := r.Atomically(&fx.Batch, func(b *wire.Batch) error { return takeBack(now, r, outdated, out, receipt, b) }); err != nil {
		return err
	}
	kept.Receipt = receipt
	fx.Fail(e.record(now, out, fx))
	fx.Fail(r.Uphold(corrections, &fx.Batch))
	if discarded == 0 {
		fx.Batch.Put(wire.ClassPayload, ev.Key, kept.Append(nil))
	} else {
		fx.Batch.Delete(wire.ClassPayload, ev.Key)
	}
	e.changeFields(fx, func(s *decoder.State) { s.Revise(result) })
	e.recorded()
	e.recording = nil // the recorder caches records that this batch rewrites
	return nil
}

// omitReplaced removes the values that a user has replaced from out. It returns the encoded receipt of out, extended by
// what is left of each affected measurement. The receipt still lists the whole measurement, because its absence from
// the history tells the next decoding to look for replacements again.
func omitReplaced(out *devicetype.MappingResult, receipt history.Receipt, replacements history.Replacements) []byte {
	all := out.Measurements
	out.Measurements = all[:0]
	for _, m := range all {
		count := len(m.Values)
		m.Shape.Series, m.Values = replacements.Omit(m.At.UnixMilli(), &m.Shape, m.Values)
		if len(m.Values) == 0 {
			continue
		}
		if len(m.Values) < count {
			receipt.AddMeasurement(m.At.UnixMilli(), &m.Shape, m.Values)
		}
		out.Measurements = append(out.Measurements, m)
	}
	return receipt.Bytes
}

// These constants limit the number and total size of the payloads that receiptsAround reads in each direction.
const maxNeighbours, maxNeighbourBytes = 2048, 1 << 20

// receiptsAround iterates over the stored payloads near k, and yields for each the encoded list of measurements and
// events decoded from it. It goes backwards from k and then, if withLater is true, forwards. Each direction is limited
// by maxNeighbours and maxNeighbourBytes.
func (e *Endpoint) receiptsAround(k *decoder.Kept, withLater bool, fx *Effects) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		goesOn := true
		for i, span := range [][2][]byte{{k.Prefix(), k.Key()}, {wire.PrefixEnd(k.Key()), wire.PrefixEnd(k.Prefix())}} {
			if i > 0 && !withLater {
				return
			}
			count := 0
			size := 0
			visit := func(key, record []byte) bool {
				other, _ := decoder.ParseKept(key, record) // a damaged record yields an empty receipt
				goesOn = goesOn && yield(other.Receipt)
				count++
				size += len(record)
				return goesOn && count < maxNeighbours && size < maxNeighbourBytes
			}
			fx.Fail(e.shard.state().Scan(e.shard.ID, wire.ClassPayload, span[0], span[1], i == 0, visit))
		}
	}
}

// historyOf converts a decoder's result into measurements and events that are ready to store. It also returns a
// list of them, which allows replacing them later. Timestamps older than the retention period become the
// arrival time, unless they are at or after `taken` (Unix milliseconds).
func (e *Endpoint) historyOf(r *decoder.Result, taken int64) (*devicetype.MappingResult, history.Receipt) {
	out := &devicetype.MappingResult{Measurements: slices.Clone(r.Measurements), Events: slices.Clone(r.Events)}
	// Timestamps at or after taken were recent enough when the payload arrived.
	e.restampOld(r.Arrival(), taken, out)
	var receipt history.Receipt
	for i := range out.Measurements {
		x := &out.Measurements[i]
		receipt.AddMeasurement(x.At.UnixMilli(), &x.Shape, x.Values)
	}
	for i := range out.Events {
		x := &out.Events[i]
		event := &series.Event{Report: series.Report{Type: x.Type, Text: x.Text}, Cause: eventCause(x)}
		receipt.AddEvent(x.At.UnixMilli(), event)
	}
	return out, receipt
}

// readFields loads the latest values that decoders have extracted from the device's payloads. A damaged record is
// treated as empty, so that it does not block further decoding.
func (e *Endpoint) readFields(fx *Effects) *decoder.State {
	record, _, err := e.shard.state().Get(e.shard.ID, wire.ClassFields, wire.EndpointKey(e.id), nil)
	fx.Fail(err)
	s, _ := decoder.ParseState(record)
	return &s
}

func (e *Endpoint) changeFields(fx *Effects, change func(*decoder.State)) {
	s := e.readFields(fx)
	change(s)
	fx.Batch.Put(wire.ClassFields, wire.EndpointKey(e.id), s.Append(nil))
}

// followFixes records the geographic positions that a decoder has extracted from a payload. It adds an event for each
// position, updates the device's current location and evaluates the alarm rules.
func (e *Endpoint) followFixes(now time.Time, fixes []decoder.Fix, out *devicetype.MappingResult, fx *Effects) {
	if len(fixes) == 0 {
		return
	}
	if !e.readValues() {
		fx.Fail(errValues)
		return
	}
	var nodes []lwm2m.Node
	var newest decoder.Fix
	for _, f := range fixes {
		out.Events = append(out.Events, f.Event)
		if f.Nodes != nil {
			nodes = append(nodes, f.Nodes...)
			newest = f
		}
	}
	e.at.Located = true
	e.saveContact = true
	from := &origin{source: changelog.Decoder, storedAt: now, readings: e.gatherReadings(now, nodes)}
	if n := newest.Nodes[0]; e.judge(now, n.Path, n.At, from).Kind != reading.Old {
		e.changeFragments([]devicetype.MappedChange{{Fragment: "c8y_Position", Raw: newest.Event.Position}})
	}
	evaluateRules(e, now, nodes, from, fx)
	for _, n := range newest.Nodes {
		e.storeOne(now, n, from, fx)
	}
}

const refillExtra = `{"description":"Have the meter send missing readings again","dormouse_Refill":{}}`

// askForRefill queues a command that makes a meter resend its readings since the given time. The command writes that
// time to the resource p, which holds the meter's last delivered interval. It reports whether the command was queued.
func (e *Endpoint) askForRefill(now time.Time, p lwm2m.Path, since time.Time, fx *Effects) bool {
	write := &Submit{Text: "write " + p.String() + " " + strconv.FormatInt(since.Unix(), 10), Extra: refillExtra}
	if err := e.admit(now, write); err != nil {
		fx.AddNotice(OperationFailed, e.name(), "cannot request the missing meter readings: "+err.Error())
		return false
	}
	e.newOperation(now, write, fx)
	return true
}

func (e *Endpoint) hasFields() (bool, error) {
	_, found, err := e.shard.state().Get(e.shard.ID, wire.ClassFields, wire.EndpointKey(e.id), nil)
	return found, err
}

// dropPayloads adds to b the deletion of the raw payloads that were stored so that they could be decoded again.
func (e *Endpoint) dropPayloads(b *wire.Batch) error {
	// Only a device with decoded fields can have stored payloads.
	found, err := e.hasFields()
	if prefix := decoder.KeptPrefix(e.reg().Tenant, e.id.Object()); found {
		b.DeleteRange(wire.ClassPayload, prefix, wire.PrefixEnd(prefix))
	}
	return err
}
