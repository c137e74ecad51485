package campaignwork

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/command"
	"dormouse/actors/desired"
	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
	"dormouse/internal/util/msgcode"
)

// The operation of a profile campaign begins with Reads. When its last line has ended, the part's desired.Rollout either
// adds further lines or determines the outcome.

// beginRollout gives a part its rollout, and returns the first lines of the operation.
func (w Work) beginRollout(now time.Time, p *Part) (text string, err error) {
	r, found, err := w.host.Profiles().Revision(p.Terms.Revision)
	if !found {
		return "", cmp.Or(err, fmt.Errorf("%w: revision %d of the profile has not been replicated to this node yet",
			agenda.ErrBusy, p.Terms.Revision))
	}
	p.Rollout, text = desired.NewRollout(now, &r, p.Terms.ReportOnly, w.host.Registration().Objects)
	return text, nil
}

// noteRolloutResult passes the result of a line to the rollout.
func noteRolloutResult(now time.Time, r *desired.Rollout, line *command.Line, result *command.Result) {
	if line.Verb == command.Read {
		isUnreadable := func(n lwm2m.Node) bool { return n.Value == nodes.Unreadable }
		values := slices.DeleteFunc(slices.Clone(result.Nodes), isUnreadable)
		lwm2m.SortNodes(values)
		r.ReadAnswered(now, line.Paths[0], result.Code, values)
	} else if result.Code == "" {
		r.WriteUnanswered()
	}
}

// continueRollout is called after the last line of the operation. It reports whether it has ended the operation. If not,
// it has either appended lines, or left the operation to fail because of a failed write.
func (w Work) continueRollout(now time.Time, p *Part, op *operations.Operation, fx *agenda.Effects) bool {
	queue := w.host.Operations()
	wrote := p.Rollout.Writes()
	writeFailed := wrote && op.Faults && op.Code() != msgcode.AnswerUnknown
	outcome, text := p.Rollout.Next(now, w.host.Registration().Objects)
	// The profile is kept even if a write has failed. That write counts as the first failed repair attempt.
	if p.Keeps() && outcome != desired.GoesOn && (text == "" || p.Rollout.HasWritten()) {
		w.host.Profiles().Keep(now, p.Rollout.Keep(now), op.ID, fx)
	}
	if (outcome == desired.NotKept || outcome == desired.Unreadable) && writeFailed {
		return false // the error of the failed line says more than the rollout's reason
	}
	op.Faults = false
	op.SetFailure("")
	if outcome != desired.GoesOn {
		w.endRollout(now, p, op, outcome, text, fx)
		return true
	}
	if p.Dismissed() && p.Rollout.Writes() {
		p.GiveUp(campaign.NotKept,
			"The device does not have all values of the profile, and the campaign did not write the values again.")
		w.cancelOperation(now, op, p.Progress.Reason, fx)
		return true
	}
	err := queue.AppendLines(now, op, text)
	if err != nil {
		reason := err.Error()
		p.Fail(campaign.Refused, reason)
		queue.End(now, op, operations.Failed, reason, fx)
		return true
	}
	if wrote && p.Rollout.Writes() { // the device may have received none of the earlier writes
		p.InstallsAgainAt(op.Line)
	}
	return false
}

// endRollout ends the part's attempt and its operation. reason is empty after a success.
func (w Work) endRollout(now time.Time, p *Part, op *operations.Operation, outcome desired.Verdict,
	reason string, fx *agenda.Effects,
) {
	p.EndRollout(now, outcome, reason)
	status := operations.Successful
	if reason != "" {
		status = operations.Failed
	}
	w.host.Operations().End(now, op, status, reason, fx)
}
