package endpoint

import (
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/internal/participation"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/internal/domain/participant"
)

// Permits are checked in three places. holdsOperation keeps an operation from its turn, permitsJob
// keeps a firmware job from its next request, and withholds looks at each datagram. So no way of
// repeating a request gets around them.

// holdsOperation reports an operation that must let younger ones pass.
func (e campaignWork) holdsOperation(op *operations.Operation) bool {
	p, now := e.partOf(op.ID), e.shard.handling.now
	return p != nil && (e.waitsBehindOlder(p) || !p.Allows(now, e.stepOfOperation(now, p, op)))
}

// waitsOnlyForPermit reports a device that listens, and has nothing to do before a campaign lets it
// begin. The question for that permit has a timer of its own.
func (e campaignWork) waitsOnlyForPermit() bool {
	if !e.at.Campaigns || e.at.Asleep || e.at.Active != 1 || !e.readQueue() || len(e.queue) != 1 {
		return false
	}
	p := e.partOf(e.queue[0].ID)
	return p != nil && p.Why != "" && !p.Progress.Has(participant.Begun)
}

// needBasics reports a part that has not begun. Its permit goes by the device's model, cell
// and time zone, so these are read first, however many devices have just registered.
func (e campaignWork) needBasics() bool {
	return e.at.Campaigns && e.findPart(func(p *participation.Part) bool { return p.Open() && !p.Progress.Has(participant.Begun) }) != nil
}

// waitsBehindOlder reports that an older campaign of the same kind has begun on the device, and
// has no verdict yet.
func (e campaignWork) waitsBehindOlder(p *participation.Part) bool {
	if p.Terms.Kind != participant.Profile { // the firmware job keeps the order of updates
		return e.awaitsOverdueJob(p)
	}
	return p != e.findPart(func(o *participation.Part) bool { return o.Open() && o.Terms.Kind == participant.Profile })
}

// awaitsOverdueJob reports that a new job would replace one whose verdict needs the device's return.
func (e campaignWork) awaitsOverdueJob(p *participation.Part) bool {
	return p.Terms.Kind == participant.Firmware && e.at.Updating && e.firmware().Job().Summary().Installing
}

// givesWayTo reports that another update may take the place of a job which has not begun, and which its
// campaign holds. Otherwise a paused campaign for one component would stop the updates of all others.
func (e campaignWork) givesWayTo(op *operations.Operation) bool {
	j := e.firmware().RunningJob()
	if j == nil || j.Stage != firmware.Planned {
		return false
	}
	p := e.partOf(j.Operation)
	return p != nil && p.Why != "" && (p.Subjects != nil || subjectsOf(op.Text) != nil)
}

// stepOfOperation is what an operation does when its turn comes.
func (e campaignWork) stepOfOperation(now time.Time, p *participation.Part, op *operations.Operation) participation.Step {
	if p.Terms.Kind == participant.Firmware {
		// Its turn makes the job. Two that are held must not take that place from each other for ever.
		if e.jobOf(p) == nil && (p.Why == "" || !e.givesWayTo(op)) {
			return participation.NoStep
		}
		return participation.Begin
	}
	lines := e.lines(op)
	if op.Line >= len(lines) || !p.Installs(op.Line) {
		return p.StepOfReads()
	}
	if a := op.Attempt; !a.Sent.IsZero() && !a.Repeats(now, e.reg().Count) && !op.Retry && !lines[op.Line].Idempotent() {
		return participation.NoStep // it fails without a request
	}
	return participation.Install
}

func stepOfJob(j *firmware.Job, s firmware.Step) participation.Step {
	switch {
	case j.MadeWay(): // a pause would leave the device without the package
	case s == firmware.WriteBlock, s == firmware.WriteURI:
		return participation.Transfer
	case j.MakesWay(s):
		return participation.MakeWay
	case s == firmware.Execute:
		return participation.Install
	}
	return participation.NoStep
}

// permitsJob reports that the firmware job may take a step, and uses the permit for it.
func (e campaignWork) permitsJob(now time.Time, s participation.Step) bool {
	p := e.partOf(e.firmware().Job().Operation)
	return p == nil || p.Take(now, s, 0)
}

// holdsPush reports a push that has lost its slot and gets no other for now.
func (e campaignWork) holdsPush() bool {
	p := e.partOf(e.firmware().Job().Operation)
	return p != nil && p.Why != "" && !p.Allows(e.shard.handling.now, participation.Transfer)
}

// installingPart is the part that the request under way tells to install, and the line of that
// request. It is nil for any other request.
func (e campaignWork) installingPart() (p *participation.Part, line int) {
	switch t := e.task.(type) {
	case *firmwareTask:
		if stepOfJob(t.asked.Job, t.asked.Step) == participation.Install {
			return e.partOf(t.asked.Job.Operation), 0
		}
	case *lineTask:
		if p := e.partOf(t.op.ID); p != nil && p.Installs(t.op.Line) {
			return p, t.op.Line
		}
	}
	return nil, 0
}

// withholds reports that a datagram tells to install, and has no permit. It goes out when one
// comes. The further blocks of a request that the device has begun to take need none.
func (e campaignWork) withholds(m *coap.Message) bool {
	p, line := e.installingPart()
	if p == nil {
		return false
	}
	for _, option := range [...]coap.OptionID{coap.OptBlock1, coap.OptBlock2} {
		if b, _, _ := m.Block(option); b.Num > 0 {
			p.Moved(e.shard.handling.now)
			return false
		}
	}
	if !p.Take(e.shard.handling.now, participation.Install, line) {
		e.own.campaign.withheld = e.task
		return true
	}
	if e.own.campaign.withheld = nil; p.Terms.Kind == participant.Profile {
		e.endProfileWatches()
	}
	return false
}

// requested tells the part of the line under way, if there is one, that a datagram goes out.
func (e campaignWork) requested(now time.Time) {
	if t, isLine := e.task.(*lineTask); isLine {
		if p := e.partOf(t.op.ID); p != nil {
			p.Requested(now)
		}
	}
}

// isWithheld reports that the request under way waits for a permit of p.
func (e campaignWork) isWithheld(p *participation.Part) bool {
	installing, _ := e.installingPart()
	return p == installing && e.own.campaign.withheld == e.task && !e.client.Acknowledged()
}

// waitingStep is what a part could do at once if it had a permit.
func (e campaignWork) waitingStep(now time.Time, p *participation.Part) participation.Step {
	j := e.jobOf(p)
	switch {
	case e.isWithheld(p):
		return participation.Install
	case !p.Open(), e.task != nil, !e.mayAsk(now), j != nil && !j.Summary().Resolved:
		return participation.NoStep
	case j != nil && j.Stage != firmware.Planned:
		return stepOfJob(j, j.DueStep(now))
	}
	op := e.active(p.Progress.Operation)
	if op == nil || e.wasTried(op.ID) || e.firmware().IsPushing(now) || e.firmware().AwaitsRestart(now) || e.waitsBehindOlder(p) || e.untried(now) != nil ||
		op.Attempt.Delivered && e.at.Redelivered >= uint32(e.shard.Env.Settings().MaxPending) {
		return participation.NoStep
	}
	return e.stepOfOperation(now, p, op)
}

// askPermits asks for each part that waits for nothing else.
func (e campaignWork) askPermits(now time.Time, fx *Effects) {
	for _, p := range e.parts() {
		step := e.waitingStep(now, p)
		if step == participation.NoStep {
			continue
		}
		request, due, again := p.Ask(now, step)
		if end := e.sleepsAt(); end.IsZero() || again.Before(end) { // a sleeper asks when it wakes
			e.armForPart(now, again, fx)
		}
		if due {
			e.askPermit(now, p, request, fx)
		}
	}
}

func (e campaignWork) askPermit(now time.Time, p *participation.Part, r participant.PermitRequest, fx *Effects) {
	r.Tenant, r.Device = e.reg().Tenant, e.id.Object()
	switch j := e.jobOf(p); {
	case j == nil:
	case r.Start:
		r.Bytes = j.Image.Size
	case j.Summary().Lost: // outside the window it would lose the package again, and use up its retries
		r.Install = true
	}
	if end := e.sleepsAt(); !end.IsZero() {
		r.Listens = max(end.Sub(now), time.Millisecond)
	}
	ask, question := e.shard.Env.AskPermit, PermitAsk{Endpoint: e.id, Asked: now, PermitRequest: r}
	fx.Replies = append(fx.Replies, func(failed error) {
		if failed == nil && ask != nil {
			ask(question)
		}
	})
}

func (e campaignWork) permitAnswered(now time.Time, ev *PermitAnswered, fx *Effects) {
	p := e.partIn(ev.Campaign)
	if p == nil || ev.Tenant != e.reg().Tenant {
		return
	}
	granted := p.Answered(now, ev.Asked, ev.PermitRequest, ev.Permit)
	if d := ev.Permit.Dismissal; d != nil {
		e.dismiss(now, p, *d, fx)
	}
	if !granted {
		return
	}
	if e.isWithheld(p) && !e.task.out().stale(now) {
		e.repeat(fx)
	}
	if e.jobOf(p) != nil {
		e.firmware().Tell(now, firmware.Permitted{}, fx)
	}
	if e.at.Asleep {
		e.knock(now) // the knock that asked for the permit is over
	}
}
