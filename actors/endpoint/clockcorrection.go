package endpoint

import (
	"maps"
	"slices"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// ClockCorrected is the event that repairs a device's stored times and deadlines after the server's clock has run
// ahead. The field From is the first wrong time, and the field Ahead is the size of the error. The event may be
// delivered more than once.
type ClockCorrected struct {
	From  time.Time
	Ahead time.Duration
	Reply func(error)
}

func (ev *ClockCorrected) refuse(err error) { ev.Reply(err) }

func (ev *ClockCorrected) handle(e *Endpoint, now time.Time, fx *Effects) {
	replyError(ev.Reply, nil, fx)
	if !e.known {
		return
	}
	e.shard.Served.forgetFuture(now)
	for _, t := range [...]*time.Time{&e.at.LastContact, &e.at.LastUpdate} {
		if ev.covers(*t) {
			*t = now // the estimated time could be too early, and would then cut the device's lifetime short
		}
	}
	ev.correctValues(e, fx)
	for i := range e.at.Marks {
		if at := &e.at.Marks[i].At; ev.covers(*at) && at.Round(0).Sub(now) <= ev.Ahead { // later times stand for pauses
			*at = now
		}
	}
	e.connOwner().gateway().CorrectClock(now, ev.From)
	e.rules().CorrectClock(now, ev.From, ev.Ahead, fx)
	e.campaigns().CorrectClock(ev.correct, fx)
	e.firmware().CorrectClock(now, ev.correct, fx)
	if k := e.profile().kept(); k != nil {
		k.CorrectClock(ev.correct)
	}
	e.saveContact = true
	e.armFor(now, now, fx)
}

// covers reports whether t was recorded while the clock was wrong, that is, at or after ev.From. It compares wall clock
// times, because the monotonic clock does not reflect clock jumps.
func (ev *ClockCorrected) covers(t time.Time) bool { return t.UnixMilli() >= ev.From.UnixMilli() }

// correct subtracts ev.Ahead from each of the given times that was taken while the clock was wrong.
func (ev *ClockCorrected) correct(times ...*time.Time) {
	for _, t := range times {
		if ev.covers(*t) {
			*t = t.Add(-ev.Ahead).Truncate(time.Millisecond)
		}
	}
}

// correctValues fixes the arrival times of the device's latest resource values if they were stored while the clock was
// ahead. A value's own timestamp is corrected too if it would otherwise lie too far in the future.
func (ev *ClockCorrected) correctValues(e *Endpoint, fx *Effects) {
	if !e.readValues() {
		fx.Fail(errValues)
	}
	for _, p := range slices.SortedFunc(maps.Keys(e.values), lwm2m.Path.Compare) {
		if !ev.covers(time.Unix(0, e.values[p].Arrival)) {
			continue
		}
		key := wire.ValueKey(e.id, p)
		record, _, err := e.shard.state().Get(e.shard.ID, wire.ClassValue, key, nil)
		fx.Fail(err)
		v, err := ParseLastValue(record)
		if err != nil || !ev.covers(v.Received) {
			continue
		}
		v.Received = v.Received.Add(-ev.Ahead)
		if v.At.Sub(v.Received) > nodeenv.MaxClockLead {
			v.At = v.At.Add(-ev.Ahead)
		}
		e.values[p] = newKnownValue(&v)
		fx.Batch.Put(wire.ClassValue, key, v.Append(nil))
	}
}

// forgetFuture removes the server outages that end more than nodeenv.MaxClockLead in the future, which were recorded by a wrong
// clock. Outages extend the lifetime of registrations, so these entries would keep registrations from expiring.
func (s *Served) forgetFuture(now time.Time) {
	for n := len(s.Outages); n > 0 && s.Outages[n-1].End.Sub(now) > nodeenv.MaxClockLead; n-- {
		s.Outages = s.Outages[: n-1 : n-1]
	}
}
