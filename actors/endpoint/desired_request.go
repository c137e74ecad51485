package endpoint

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/internal/desired"
)

// desiredNext starts the next Read or the repair of the kept profile. It runs only while the device
// listens and no operation can go out. So a repair is never stale, and never waits behind another.
func (e *Endpoint) desiredNext(now time.Time, fx *Effects) bool {
	if !e.concernsDesired() || e.silent {
		return false
	}
	k := e.kept()
	e.judgeDesired(now, k)
	path, reads := k.NextRead()
	repairs := k.NeedsRepair() && !now.Before(k.RepairAt(e.shard.Env.Settings().RepairPace()))
	k.admitted = k.Repair == 0 && (reads || repairs) && (k.admitted || k.Asked() || e.shard.spare(now))
	switch {
	case !k.admitted:
		return false
	case reads:
		e.readDesired(now, path, fx)
		return true
	}
	return e.repair(now, k.Kept, fx)
}

// remindOfDesired arms the timer for the next repair, and for requests that got no place while the
// device listens. Their pause doubles.
func (e *Endpoint) remindOfDesired(now time.Time, k *keeping, fx *Effects) {
	if e.task != nil || k.Repair != 0 || !e.awake(now) || e.Suspended() {
		return
	}
	due := e.at.LastContact
	if _, reads := k.NextRead(); !reads {
		if !k.NeedsRepair() {
			return
		}
		due = later(due, k.RepairAt(e.shard.Env.Settings().RepairPace()))
	}
	if due = later(due, k.Since); !due.After(now) {
		due = now.Add(min(max(now.Sub(due), spareEvery), knockLast))
	}
	if e.at.Listens(due, e.shard.Env.Settings()) {
		e.armFor(now, due.Add(time.Millisecond), fx)
	}
}

// desiredTask is a Read for the kept profile.
type desiredTask struct {
	outgoing
	path lwm2m.Path
}

func (e *Endpoint) readDesired(now time.Time, path lwm2m.Path, fx *Effects) {
	line := command.Line{Verb: command.Read, Paths: []lwm2m.Path{path}, Format: lwm2m.FormatNone, Depth: -1}
	request, err := line.Request(e.device(now))
	if err != nil || slices.Contains(e.reg().Refused, request.Accept) {
		e.keeping.ReadAnswered(now, path, false)
		return
	}
	request.Token = e.newToken()
	e.keeping.ReadSent()
	e.ask(now, &desiredTask{outgoing{request: request, idle: true}, path}, fx)
}

func (t *desiredTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	k, m, answered := e.kept(), &end.Response, end.Answered()
	switch {
	case k == nil:
	case end.Lost():
		k.ReadLost()
	case answered && e.refusedFormat(t.request.Accept, m.Code): // it is asked for in the next format
	case answered && m.Code.IsSuccess():
		if i := slices.Index(basics[:], t.path); i >= 0 && e.unreadBasics() != 0 {
			e.plan(i, false)
		}
		e.store(now, e.readableValues(t.path, t.request.Accept, m, fx), readOf(t.path), fx)
		k.ReadAnswered(now, t.path, false)
	default:
		k.ReadAnswered(now, t.path, m.Code == coap.NotFound)
	}
}

// repair makes the operation that writes what differs. One that the server refuses fails at once,
// where people see it. With a full queue or disk it reports false.
func (e *Endpoint) repair(now time.Time, k *desired.Kept, fx *Effects) bool {
	extra, _ := json.Marshal(map[string]any{ // texts and numbers cannot fail
		"description":     "Keep the profile " + k.Profile,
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

// repairMissed takes an Update. A sleeper would get a line that it ignores at each check-in for ever.
func (e *Endpoint) repairMissed(now time.Time, fx *Effects) {
	if !e.concernsDesired() || e.kept().Repair == 0 {
		return
	}
	op := e.active(e.keeping.Repair)
	if op == nil || op.Attempt.Sent.IsZero() || now.Sub(op.Attempt.Sent) < exchange.MaxTransmitWait {
		return
	}
	if e.keeping.LineMissed() {
		e.abandon(op)
		e.end(now, op, operations.Failed, "the device checked in again and again, and never answered", fx)
	}
}
