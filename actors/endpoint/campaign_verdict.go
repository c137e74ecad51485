package endpoint

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/internal/participation"
	"dormouse/actors/operations"
	"dormouse/internal/domain/participant"
)

// heard tells the parts of a message, before it counts as the last one.
func (e campaignWork) heard(now time.Time, deregisters bool) {
	for _, p := range e.parts() {
		p.Heard(now, !e.awake(now) && !e.knocks && !e.asksFor(p), deregisters)
	}
}

func (e campaignWork) Registered(now time.Time, ev firmware.Registered, fx *Effects) {
	for _, p := range e.parts() {
		if p.Registered(now, ev); p.Open() && p.Terms.Kind != participant.Firmware {
			e.countRestart(e.active(p.Progress.Operation), fx)
		}
	}
	e.Updated(now, fx)
}

// Updated tells the parts of an Update, or of a Register.
func (e campaignWork) Updated(time.Time, *Effects) {
	for _, p := range e.parts() {
		if p.CheckedIn(); !e.at.online(e.shard.Env.Settings()) { // it may have slept, though its window was open
			p.AskSoon()
		}
	}
}

// jobChanged tells the parts of a change of the firmware job. Its installation ends all other watches,
// but for those of other components and packages.
func (e campaignWork) jobChanged(now time.Time, j *firmware.Job, before firmware.Stage) {
	installs := before < firmware.Install && j.Stage >= firmware.Install && j.Stage <= firmware.Done
	for _, p := range e.parts() {
		if p.Progress.Operation == j.Operation {
			s, path := j.Summary(), j.WatchedPath()
			if firmware.IsSoftware(path) && p.Subjects != nil {
				path, s.NewVersion = e.softwareWatch(p)
			}
			p.FollowJob(now, &s, path)
		} else if installs && !e.isBeside(p, j) {
			p.EndWatch()
		}
	}
}

// isBeside reports that a part and a job change different components or packages, and neither the firmware.
func (e campaignWork) isBeside(p *participation.Part, j *firmware.Job) bool {
	if p.Subjects == nil || !e.readQueue() {
		return false
	}
	op := e.active(j.Operation)
	if op == nil {
		return false
	}
	other := subjectsOf(op.Text)
	return !p.Subjects.HasFirmware() && !other.HasFirmware() && !p.Subjects.Overlap(other)
}

// operationEnded gives the part of an operation its verdict, unless a firmware job does that.
func (e campaignWork) operationEnded(now time.Time, op *operations.Operation) {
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

// changesDevice reports that an operation does more than read.
func changesDevice(op *operations.Operation) bool {
	lines, _ := command.ParseBlanked(op.Text) // it was parsed before it was sent
	return slices.ContainsFunc(lines, func(l command.Line) bool {
		return l.Verb != command.Read && l.Verb != command.ReadComposite && l.Verb != command.Discover
	})
}

// operationWithdrawn tells the part of an operation that a person cancels or deletes it. A firmware
// job that installs goes on to its verdict.
func (e campaignWork) operationWithdrawn(op *operations.Operation) {
	if p := e.partOf(op.ID); p != nil && e.jobOf(p) == nil {
		p.Withdraw()
	}
}

// causeOfFailure goes by the first line that failed, from a line on.
func causeOfFailure(op *operations.Operation, from int) participant.Cause {
	var results []struct{ Code, Error string }
	_ = json.Unmarshal([]byte(op.Results), &results) // there may be none
	for _, r := range results[min(from, len(results)):] {
		if operations.IsUnknown(r.Error) {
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
func (e campaignWork) followOperation(now time.Time, p *participation.Part, fx *Effects) {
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
		p.GiveUp(participant.Unverified, "The device did not respond, and the request was not sent again.")
		e.cancelForCampaign(now, op, p.Progress.Reason, fx)
	case p.IgnoresLine(now) && !underWay && op.Attempt.Count == e.reg().Count: // restarts have their own bound
		p.Fail(participant.Unverified, fmt.Sprintf("The device checks in, but does not respond to line %d of the operation.", op.Line+1))
		e.cancelForCampaign(now, op, p.Progress.Reason, fx)
	case op.Status == operations.Executing && op.Updated.Equal(now):
		p.Moved(now)
	}
}
