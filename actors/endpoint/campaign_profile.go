package endpoint

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/internal/participation"
	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/desired"
	"dormouse/internal/domain/participant"
	"dormouse/internal/util/errortext"
)

// The operation of a campaign for a profile begins with Reads. When its last line has ended, its
// desired.Rollout adds further lines or gives the verdict.

// beginRollout gives a part its rollout, and the operation its first lines.
func (e campaignWork) beginRollout(now time.Time, p *participation.Part, s *Submit) error {
	r, found, err := e.shard.Env.Revision(e.reg().Tenant, p.Terms.Revision)
	if !found {
		return cmp.Or(err, fmt.Errorf("%w: revision %d of the profile has not been replicated to this node yet", ErrBusy, p.Terms.Revision))
	}
	p.Rollout, s.Text = desired.NewRollout(now, &r, p.Terms.ReportOnly, e.reg().Objects.Objects)
	return nil
}

// rolloutOf is the part whose rollout an operation carries out, nil for none.
func (e campaignWork) rolloutOf(op *operations.Operation) *participation.Part {
	if p := e.partOf(op.ID); p != nil && p.Rollout != nil {
		return p
	}
	return nil
}

// rolloutLineStarts uses the permit for the first Read.
func (e campaignWork) rolloutLineStarts(now time.Time, op *operations.Operation) {
	if p := e.rolloutOf(op); p != nil {
		p.Take(now, p.StepOfReads(), op.Line)
	}
}

// rolloutLineEnded takes the result of a line that the operation has counted. It reports that it has
// ended the operation.
func (e campaignWork) rolloutLineEnded(now time.Time, t *lineTask, result *command.Result, fx *Effects) (ended bool) {
	op, p := t.op, e.rolloutOf(t.op)
	if p == nil {
		return false
	}
	if t.line.Verb == command.Read {
		values := slices.DeleteFunc(slices.Clone(result.Nodes), isUnreadable)
		lwm2m.SortNodes(values)
		p.Rollout.ReadAnswered(now, t.line.Paths[0], result.Code, values)
	} else if result.Code == "" {
		p.Rollout.WriteUnanswered()
	}
	if op.Line < len(e.lines(op)) {
		return false
	}
	wrote := p.Rollout.Writes()
	writeFailed := wrote && op.Faults && !operations.IsUnknown(op.Failure)
	verdict, text := p.Rollout.Next(now, e.reg().Objects.Objects)
	if p.Keeps() && verdict != desired.GoesOn && (text == "" || p.Rollout.HasWritten()) { // a write that failed is the first strike
		e.profile().bind(now, p.Rollout.Keep(now), op.ID, fx)
	}
	if (verdict == desired.NotKept || verdict == desired.Unreadable) && writeFailed { // the line that failed says more
		return false
	}
	op.Faults, op.Failure = false, ""
	if verdict != desired.GoesOn {
		e.endRollout(now, p, op, verdict, text, fx)
		return true
	}
	if p.Dismissed() && p.Rollout.Writes() {
		p.GiveUp(participant.NotKept, "The device does not have all values of the profile, and the campaign did not write the values again.")
		e.cancelForCampaign(now, op, p.Progress.Reason, fx)
		return true
	}
	if err := e.checkCommand(now, text); err != nil {
		reason := errortext.Plain(err.Error())
		p.Fail(participant.Refused, reason)
		e.end(now, op, operations.Failed, reason, fx)
		return true
	}
	if wrote && p.Rollout.Writes() { // the device may have got none of the writes
		p.InstallsAgainAt(op.Line)
	}
	op.Text, e.script = op.Text+"\n"+text, nil
	return false
}

// endRollout ends part and operation.
func (e campaignWork) endRollout(now time.Time, p *participation.Part, op *operations.Operation, v desired.Verdict, reason string, fx *Effects) {
	p.EndRollout(now, v, reason)
	status := operations.Successful
	if reason != "" {
		status = operations.Failed
	}
	e.end(now, op, status, reason, fx)
}

// watchKeptProfile fails the watch of a part whose device drifts from the profile that it has got.
func (e campaignWork) watchKeptProfile(now time.Time, p *participation.Part) {
	if !p.Keeps() || !e.profile().isConcerned() || !e.profile().judgeValues(now, e.profile().kept()) {
		return
	}
	if reason := e.profile().kept().Difference(); reason != "" {
		p.Fail(participant.NotKept, reason)
	}
}

// watchesFollowLine is followLine for the watches. A campaign does not answer for what the line has written.
func (e campaignWork) watchesFollowLine(now time.Time, line *command.Line, changed, written []lwm2m.Path) {
	for _, part := range e.parts() {
		check := part.Check()
		if check == nil {
			continue
		}
		for _, p := range changed {
			check.Recheck(p)
		}
		for _, p := range written {
			for s := range check.At(p) {
				overwrite(now, s, line, p)
			}
		}
	}
}

// endProfileWatches ends the watches of older profiles, because a newer one is written.
func (e campaignWork) endProfileWatches() {
	for _, p := range e.parts() {
		if p.Terms.Kind == participant.Profile {
			p.EndWatch()
		}
	}
}

// claimForPerson takes the device from all campaigns for profiles that have started by now. One
// that has begun to write gets its verdict, but does not repeat its first write and binds nothing.
func (e campaignWork) claimForPerson(now time.Time, fx *Effects) {
	taken := participation.Taken
	taken.Reason = "After the campaign started, a user assigned a profile to the device as its desired state."
	for _, p := range e.parts() {
		if p.Terms.Kind == participant.Profile {
			p.EndWatch()
			e.dismiss(now, p, taken, fx)
		}
	}
	e.claim(now, participant.Profile, nil, participation.Claim{At: now.UnixMilli()}, fx)
}
