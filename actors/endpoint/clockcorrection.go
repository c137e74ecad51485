package endpoint

import (
	"maps"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// ClockCorrected is the event that tells an endpoint that the server's wall clock was wrong: all stored times at or
// after From are too late by Ahead. The endpoint corrects the times from which it computes deadlines, and resets its
// timer. The event may be delivered more than once.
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

// covers reports whether t is at or after ev.From, and was therefore taken while the clock was wrong. It compares Unix
// times, because time.Time.Before may use the monotonic clock, which does not reflect jumps of the wall clock.
func (ev *ClockCorrected) covers(t time.Time) bool { return t.UnixMilli() >= ev.From.UnixMilli() }

// correct subtracts ev.Ahead from each of the given times that was taken while the clock was wrong.
func (ev *ClockCorrected) correct(times ...*time.Time) {
	for _, t := range times {
		if ev.covers(*t) {
			*t = t.Add(-ev.Ahead).Truncate(time.Millisecond)
		}
	}
}

// correctValues rewrites the last known values that arrived while the clock was wrong, subtracting ev.Ahead from their
// arrival times. If a value's own timestamp then lies more than MaxClockLead ahead, it is corrected too.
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
		if v.At.Sub(v.Received) > MaxClockLead {
			v.At = v.At.Add(-ev.Ahead)
		}
		e.values[p] = newKnownValue(&v)
		fx.Batch.Put(wire.ClassValue, key, v.Append(nil))
	}
}

// forgetFuture removes the recorded outages that end more than MaxClockLead after now. They were recorded while the
// wall clock was ahead. Outages extend the lifetime of registrations, so these would keep registrations from expiring.
func (s *Served) forgetFuture(now time.Time) {
	for n := len(s.Outages); n > 0 && s.Outages[n-1].End.Sub(now) > MaxClockLead; n-- {
		s.Outages = s.Outages[: n-1 : n-1]
	}
}
