package endpoint

import (
	"encoding/json"
	"errors"
	"strings"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/desired"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/timing"
)

// Next starts the next request that checks or corrects the device's desired settings, and reports whether it made
// progress. It runs only while the device is reachable and no other operation can be sent, so a correction never grows
// stale in the queue.
func (e profileWork) Next(now time.Time, fx *Effects) bool {
	if !e.isConcerned() || e.silent {
		return false
	}
	k := e.kept()
	e.judgeValues(now, k)
	path, reads := k.NextRead()
	if reads && now.Before(k.ReadAt()) {
		return false
	}
	repairs := k.NeedsRepair() && !now.Before(k.RepairAt(e.shard.Env.Settings().RepairPace()))
	k.admitted = k.Repair == 0 && (reads || repairs) && (k.admitted || k.Asked() || e.admitIdleRequest(now, fx))
	switch {
	case !k.admitted:
		return false
	case reads:
		e.readDesired(now, path, fx)
		return true
	}
	return e.repair(now, k.Kept, fx)
}

// remindOfDesired sets the timer for the next check or correction of the device's desired settings. Requests that are
// overdue are retried with exponential backoff.
func (e profileWork) remindOfDesired(now time.Time, k *keeping, fx *Effects) {
	if e.task != nil || k.Repair != 0 || !e.awake(now) || e.Suspended() {
		return
	}
	due := timing.Max(e.at.LastContact, k.ReadAt())
	if _, reads := k.NextRead(); !reads {
		if !k.NeedsRepair() {
			return
		}
		due = timing.Max(e.at.LastContact, k.RepairAt(e.shard.Env.Settings().RepairPace()))
	}
	due = timing.Max(due, k.Since)
	if !due.After(now) {
		due = now.Add(min(max(now.Sub(due), time.Second), agenda.MaxRetryPause))
	}
	if e.at.Listens(due, e.shard.Env.Settings()) {
		e.armFor(now, due.Add(time.Millisecond), fx)
	}
}

// desiredTask is a Read request that checks a device's settings against its desired state.
type desiredTask struct{ ownRead }

func (e profileWork) readDesired(now time.Time, path lwm2m.Path, fx *Effects) {
	t := new(desiredTask)
	if !t.prepare(e.Endpoint, now, agenda.Read{Path: path, Idle: true, Stores: true}) {
		e.kept().ReadAnswered(now, path, false)
		return
	}
	e.kept().ReadSent()
	e.ask(now, t, fx)
}

func (t *desiredTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	k := e.profile().kept()
	if k == nil {
		return
	}
	if end.Succeeded() {
		e.basics().haveRead(t.Path)
	}
	_, otherFormat := t.take(e, now, end, fx)
	switch {
	case end.Lost(), end.InterruptedTooOften():
		k.ReadLost()
	case end.Busy() && k.PostponeRead(now):
	case !otherFormat:
		k.ReadAnswered(now, t.Path, end.Is(coap.NotFound))
	}
}

// repair queues an operation that resets the device's deviating settings to their desired values. It returns false if
// the queue or the disk is full. An invalid command is recorded as a failed operation, so that users can see the
// reason.
func (e profileWork) repair(now time.Time, k *desired.Kept, fx *Effects) bool {
	description := "Repair the drift from the profile " + k.Profile
	if k.Asked() {
		description = "Keep the profile " + k.Profile
	}
	extra, _ := json.Marshal(map[string]any{ // encoding strings and numbers cannot fail
		"description":     description,
		"dormouse_Repair": map[string]any{"profile": k.Profile, "revision": k.Revision},
	})
	repair := &Submit{Text: k.RepairCommand(), Extra: string(extra)}
	err := e.admit(now, repair)
	if err != nil && !errors.Is(err, ErrCommand) {
		return false
	}
	op := e.newOperation(now, repair, fx)
	k.BeginRepair(op.ID)
	if err != nil {
		e.end(now, op, operations.Failed, strings.TrimPrefix(err.Error(), ErrCommand.Error()+": "), fx)
	}
	return true
}

// Updated fails a pending correction of the device's settings if the device has ignored it too often. It is called for
// each registration update. Without this limit, a sleeping device could receive the same request at every wake-up
// forever.
func (e profileWork) Updated(now time.Time, fx *Effects) {
	if !e.isConcerned() || e.kept().Repair == 0 {
		return
	}
	op := e.active(e.own.profile.Repair)
	if op == nil || op.Attempt.Sent.IsZero() || now.Sub(op.Attempt.Sent) < exchange.MaxTransmitWait {
		return
	}
	if e.own.profile.LineMissed() {
		e.abandon(now, op)
		e.end(now, op, operations.Failed, "the device checked in repeatedly, but never responded to the request", fx)
	}
}
