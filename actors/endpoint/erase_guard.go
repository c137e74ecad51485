package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/reading"
)

// The recorder keeps erased data out of the history. This file also keeps it out of the last values, the alarm rules,
// the queues of decoders and the change log, by discarding it before anything is derived from it.

// cutoffOf returns the time before which the device's data is erased. It is zero, and needs no read, unless some tenant
// has erased data of the device.
func cutoffOf(e *Endpoint, fx *Effects) time.Time {
	if e.shard.Data().LatestCutoff(e.id.Object()) == 0 {
		return time.Time{}
	}
	c, err := history.ReadCutoff(e.shard.state(), e.shard.ID, e.common().Tenant, e.id.Object())
	fx.Fail(err)
	return c.Until
}

// withoutErasedValues returns the values of a message without those from before the device's cut-off, which it counts.
func withoutErasedValues(e *Endpoint, arrival time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) []lwm2m.Node {
	latest := e.shard.Data().LatestCutoff(e.id.Object())
	if latest == 0 {
		return nodes
	}
	isBefore := func(n lwm2m.Node) bool {
		at, isStamped := n.At.Resolve(arrival)
		return isStamped && at.UnixMilli() < latest || arrival.UnixMilli() < latest
	}
	if !slices.ContainsFunc(nodes, isBefore) {
		return nodes
	}
	until := cutoffOf(e, fx)
	if until.IsZero() {
		return nodes
	}
	isErased := func(n lwm2m.Node) bool { return e.datingOf(arrival, &n, from).Before(until) }
	kept := slices.DeleteFunc(slices.Clone(nodes), isErased)
	countDiscarded(e, from.storedAt, len(nodes)-len(kept), fx)
	mayBeNew := func(n lwm2m.Node) bool { // a newer reading of the resource would show that the clock has passed the cut-off
		r := from.readings[n.Path]
		return r != nil && r.Newest() != 0 && r.Newest() < until.UnixNano() && isErased(n)
	}
	if !arrival.Before(until) && slices.ContainsFunc(nodes, mayBeNew) {
		reportDiscarded(e, from.storedAt, fx)
	}
	return kept
}

// ReadingsDiscardedAlarm is the type of the alarm about discarded readings that may be new, because a message cannot show
// whether it repeats erased readings or comes from a wrong clock. A user must clear it, because the readings stay lost.
const ReadingsDiscardedAlarm = "dormouse_ReadingsDiscarded"

func reportDiscarded(e *Endpoint, now time.Time, fx *Effects) {
	text := "The server discards the device's readings, because they are dated before " + operations.FormatTime(cutoffOf(e, fx)) +
		", up to which its history has been erased. If the device's clock is slow or has stopped, new readings are being lost. " +
		"Set the clock, for example by writing /3/0/13, and then clear this alarm. " +
		"If the device has only sent erased readings again, nothing is lost, and you can clear the alarm."
	reportLoss(e, now, ReadingsDiscardedAlarm, "MINOR", text, fx)
}

// reportDiscardedAnswer raises ReadingsDiscardedAlarm if all measurements in a decoder service's response lie before the
// device's cut-off.
func reportDiscardedAnswer(e *Endpoint, now time.Time, a *decoder.Answer, fx *Effects) {
	until := cutoffOf(e, fx)
	for i := range a.Measurements {
		if !a.Measurements[i].Time.Before(until) {
			return
		}
	}
	if len(a.Measurements) > 0 {
		reportDiscarded(e, now, fx)
	}
}

// datingOf returns the time that dates a value in the history, as devicetype.Map chooses it. That is the arrival if the
// device's clock was never set, shows the wrong year or is known to stand still, because such a device would otherwise
// lose all of its future readings. A timestamp that only the retention period would replace still counts, because
// the reading really is that old.
func (e *Endpoint) datingOf(arrival time.Time, n *lwm2m.Node, from *origin) time.Time {
	at, isStamped := n.At.Resolve(arrival)
	gathered := from.readings[n.Path]
	switch {
	case !isStamped || !reading.Trusted(at, arrival):
		return arrival
	case gathered != nil && gathered.IsLog():
		return at
	case e.judge(arrival, n.Path, n.At, from).Stopped && !e.flag(deviceTimeSetting):
		return arrival
	case gathered != nil && gathered.ClockRan, reading.IsCredibleAlone(at, arrival):
		return at
	}
	return arrival
}

// withoutErasedResults returns a decoder's result without the readings from before the device's cut-off, and their number.
func withoutErasedResults(e *Endpoint, r *decoder.Result, fx *Effects) (kept *decoder.Result, discarded int) {
	until := cutoffOf(e, fx)
	if until.IsZero() {
		return r, 0
	}
	return r.Since(until)
}

// IsPayloadBefore reports whether a kept payload has arrived before until, or holds a reading from before it.
func IsPayloadBefore(k *decoder.Kept, until time.Time) bool {
	return k.At.Before(until) || k.Arrival().Before(until) || history.EarliestOf(k.Receipt) < until.UnixMilli()
}

func countDiscarded(e *Endpoint, now time.Time, readings int, fx *Effects) {
	if readings == 0 {
		return
	}
	r, err := e.recorder(now, fx)
	if err == nil {
		err = r.CountDiscarded(readings, &fx.Batch)
		e.recorded()
	}
	fx.Fail(err)
}
