package endpoint

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/history"
	"dormouse/actors/internal/participation"
	"dormouse/actors/operations"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/internal/participant"
)

// campaignsHeard tells the parts of a message, before it counts as the last one.
func (e *Endpoint) campaignsHeard(now time.Time) {
	for _, p := range e.parts() {
		if p.Keeps() && p.AwaitsCheckIn(now) && e.kept() != nil { // a device may undo a setting without a word
			e.keeping.Recheck(lwm2m.NewPath())
		}
		p.Heard(now, !e.awake(now) && !e.knocks)
	}
}

func (e *Endpoint) campaignsRegistered(now time.Time, ev firmware.Registered) {
	for _, p := range e.parts() {
		p.Registered(now, ev)
	}
	e.campaignsCheckedIn(now)
}

func (e *Endpoint) campaignsDeregistered() {
	for _, p := range e.parts() {
		p.Deregistered()
	}
}

// campaignsCheckedIn tells the parts of an Update, or of a Register.
func (e *Endpoint) campaignsCheckedIn(now time.Time) {
	for _, p := range e.parts() {
		if p.CheckedIn(now); !e.at.online(e.shard.Env.Settings()) { // it may have slept, though its window was open
			p.AskSoon()
		}
	}
}

// jobChanged tells the parts of a change of the firmware job. Its installation ends all other watches.
func (e *Endpoint) jobChanged(now time.Time, j *firmware.Job, before firmware.Stage) {
	installs := before < firmware.Install && j.Stage >= firmware.Install && j.Stage <= firmware.Done
	for _, p := range e.parts() {
		if p.Progress.Operation == j.Operation {
			p.FollowJob(now, new(j.Summary()), j.VersionPath())
		} else if installs {
			p.EndWatch()
		}
	}
}

// operationEnded gives the part of an operation its verdict, unless a firmware job does that.
func (e *Endpoint) operationEnded(now time.Time, op *operations.Operation) {
	switch p := e.partOf(op.ID); {
	case p == nil, e.jobOf(p) != nil:
	case op.Status == operations.Successful:
		if p.Succeed(now); p.Progress.Has(participant.Told) && changesDevice(op) {
			p.AwaitReturn(now)
		}
	default:
		p.Fail(causeOfFailure(op, p.InstallationLine()), op.Failure)
	}
}

// isSpentInCampaign counts a Register after the request of a campaign as a silence, and reports that
// there were too many. A write that restarts the device before it answers would be sent for ever.
// That of a kept profile goes out once, like a repair, for it is the first of three.
func (e *Endpoint) isSpentInCampaign(op *operations.Operation, line *command.Line) bool {
	p := e.partOf(op.ID)
	if p == nil || op.Attempt.Sent.IsZero() {
		return false
	}
	if op.Attempt.Count != e.reg().Count {
		op.Attempt.Silences++
	}
	return op.Attempt.Silences >= operations.MaxSilences || op.Attempt.Silences > 0 && p.Keeps() && line.Verb != command.Read
}

// changesDevice reports that an operation does more than read.
func changesDevice(op *operations.Operation) bool {
	lines, _ := command.ParseBlanked(op.Text) // it was parsed before it was sent
	return slices.ContainsFunc(lines, func(l command.Line) bool {
		return l.Verb != command.Read && l.Verb != command.ReadComposite && l.Verb != command.Discover
	})
}

// operationWithdrawn tells the part of an operation that a person cancels or deletes it. A firmware
// job that installs goes on to its verdict.
func (e *Endpoint) operationWithdrawn(op *operations.Operation) {
	if p := e.partOf(op.ID); p != nil && e.jobOf(p) == nil {
		p.Withdraw()
	}
}

// causeOfFailure goes by the first line that failed, from a line on.
func causeOfFailure(op *operations.Operation, from int) participant.Cause {
	var results []struct{ Code, Error string }
	_ = json.Unmarshal([]byte(op.Results), &results) // there may be none
	for _, r := range results[min(from, len(results)):] {
		if strings.HasPrefix(r.Error, operations.Unknown) {
			break
		}
		if r.Error != "" {
			return participant.OfCode(r.Code)
		}
	}
	return participant.Unverified
}

// followOperation handles what happens to the operation of an open part without a verdict of the
// endpoint.
func (e *Endpoint) followOperation(now time.Time, p *participation.Part, fx *Effects) {
	if e.jobOf(p) != nil || !e.readQueue() {
		return
	}
	op, unheard := e.active(p.Progress.Operation), p.Progress.Has(participant.Unheard)
	underWay := e.task != nil && e.task.operation() == op
	mayAnswer := underWay && e.client.Acknowledged()
	switch {
	case op == nil && unheard && p.Terms.Kind == participant.Firmware: // a single update has replaced its overdue job
		if e.at.LastContact.Equal(now) {
			p.Dismiss(participation.Taken)
			p.Withdraw()
		}
	case op == nil: // the restore of a backup has ended it
		if op, err := e.stored(p.Progress.Operation); err == nil {
			e.operationEnded(now, op)
		} else if errors.Is(err, ErrNotFound) {
			p.Withdraw()
		}
	case p.Dismissed() && p.Installs(op.Line) && (!unheard && !underWay || p.IsBack() && !mayAnswer):
		p.GiveUp()
		e.cancelForCampaign(now, op, p.Progress.Reason, fx)
	case p.IgnoresLine(now) && !underWay && op.Attempt.Count == e.reg().Count: // restarts have their own bound
		p.Fail(participant.Unverified, fmt.Sprintf("The device checks in, but does not answer line %d of its operation.", op.Line+1))
		e.cancelForCampaign(now, op, p.Progress.Reason, fx)
	case op.Status == operations.Executing && op.Updated.Equal(now):
		p.Moved(now)
	}
}

// followWatch shows the device's drift and alarms to a part. At the end of the watch it lets the job
// finish its probation, as an Update would.
func (e *Endpoint) followWatch(now time.Time, p *participation.Part, fx *Effects) {
	if e.jobOf(p) != nil && p.WatchIsOver(now) && e.mayAsk(now) {
		e.tellJob(now, firmware.Updated{}, fx)
	}
	e.watchKeptProfile(now, p)
	if mark, _ := history.ParseMark(e.at.Data); mark.Alarms == 0 {
		return
	}
	opens := e.recording == nil
	r, err := e.recorder(fx)
	if err != nil {
		fx.fail(err)
		return
	}
	alarms, err := r.OpenAlarms()
	if fx.fail(err); opens {
		e.recorded()
	}
	for _, a := range alarms {
		if a.Type != UnavailabilityAlarm { // that makes the device silent
			p.SawAlarm(a)
		}
	}
}

// followEscalation shows the parts an alarm whose severity has risen in this event.
func (e *Endpoint) followEscalation() {
	if e.recording == nil {
		return
	}
	if a := e.recording.TakeEscalated(); a != nil && a.Type != UnavailabilityAlarm {
		for _, p := range e.parts() {
			p.SawEscalation(a)
		}
	}
}

// campaignsSaw shows the newest value of a resource to the parts that watch it.
func (e *Endpoint) campaignsSaw(now time.Time, n *lwm2m.Node) {
	for _, p := range e.parts() {
		if p.WatchesVersion(n.Path) {
			p.SawVersion(now, firmware.VersionText(n.Value))
		}
	}
}

// partToRead is a part whose watch wants to read the version, nil for none.
func (e *Endpoint) partToRead() *participation.Part {
	return e.findPart(func(p *participation.Part) bool {
		_, wanted := p.WantsRead(e.shard.handling.now)
		return wanted
	})
}

// watchTask is the Read of the version for a watch.
type watchTask struct {
	outgoing
	part *participation.Part
	path lwm2m.Path
}

// watchNext sends that Read, if one is wanted.
func (e *Endpoint) watchNext(now time.Time, fx *Effects) bool {
	p := e.partToRead()
	if p == nil {
		return false
	}
	t := &watchTask{part: p}
	if t.path, _ = p.WantsRead(now); t.path == (lwm2m.Path{}) {
		t.path = firmwareVersionPath
	}
	line := command.Line{Verb: command.Read, Paths: []lwm2m.Path{t.path}, Format: lwm2m.FormatNone, Depth: -1}
	var err error
	if t.request, err = line.Request(e.device(now)); err != nil {
		p.ReadAnswered(now) // no format is left to ask in
		return true
	}
	t.request.Token = e.newToken()
	e.ask(now, t, fx)
	return true
}

func (t *watchTask) answered(e *Endpoint, now time.Time, r *exchange.Result, fx *Effects) {
	m, answered := &r.Response, r.Outcome == exchange.Answered
	if r.Outcome == exchange.NotAcknowledged || answered && e.refusedFormat(t.request.Accept, m.Code) {
		return // it is read at the next wake-up, or in the next format
	}
	if answered && m.Code.IsSuccess() {
		e.store(now, e.readableValues(t.path, t.request.Accept, m, fx), readOf(t.path), fx)
	}
	t.part.ReadAnswered(now)
}
