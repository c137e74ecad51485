package campaignwork

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/internal/util/msgcode"
)

// Owns reports whether a campaign waits for the outcome of an operation.
func (w Work) Owns(op *operations.Operation) bool { return w.partOf(op.ID) != nil }

// IsSpent reports whether a line of a campaign's operation, which has been sent before, must not be sent again as a new
// message. A write for a profile is never sent again: it is one of three attempts, and the Read after it shows its effect.
func (w Work) IsSpent(op *operations.Operation, line *command.Line) bool {
	p := w.partOf(op.ID)
	return p != nil && (op.Attempt.Silences >= operations.MaxSilences || p.Rollout != nil && line.Verb != command.Read)
}

// LineStarts is called when it is the turn of an operation's line. The first Read of a profile campaign uses up the
// permit to begin.
func (w Work) LineStarts(now time.Time, op *operations.Operation) {
	if p := w.partOf(op.ID); p != nil && p.Rollout != nil {
		p.Take(now, p.StepOfReads(), op.Line)
	}
}

// LineEnded is called when the result of a line has been added to its operation. It reports whether it has ended the
// operation. It may also append lines to the operation.
func (w Work) LineEnded(now time.Time, op *operations.Operation, line *command.Line, result *command.Result,
	fx *agenda.Effects,
) (hasEnded bool) {
	p := w.partOf(op.ID)
	if p == nil {
		return false
	}
	p.LineEnded()
	if p.Rollout == nil {
		return false
	}
	noteRolloutResult(now, p.Rollout, line, result)
	if op.Line < len(w.host.Operations().Lines(op)) {
		return false
	}
	return w.continueRollout(now, p, op, fx)
}

// AwaitRestart is called when the device has accepted a request, but the operation stays open until the device returns.
func (w Work) AwaitRestart(now time.Time, op *operations.Operation) {
	if p := w.partOf(op.ID); p != nil {
		p.AwaitRestart(now)
	}
}

// OperationEnded gives the part of an operation its outcome, unless a firmware job does that.
func (w Work) OperationEnded(now time.Time, op *operations.Operation) {
	switch p := w.partOf(op.ID); {
	case p == nil, w.jobOf(p) != nil:
	case op.Status == operations.Successful:
		p.Succeed(now)
		if p.Progress.Has(campaign.Told) && changesDevice(op) {
			p.AwaitReturn(now)
		}
	default:
		p.Fail(causeOfFailure(op, p.InstallationLine()), op.Failure)
	}
}

// changesDevice reports whether an operation does more than read.
func changesDevice(op *operations.Operation) bool {
	lines, _ := command.ParseBlanked(op.Text) // it was parsed before it was sent
	return slices.ContainsFunc(lines, func(l command.Line) bool {
		return l.Verb != command.Read && l.Verb != command.ReadComposite && l.Verb != command.Discover
	})
}

// causeOfFailure derives the cause from the first line that has failed, starting at the line with the index from.
func causeOfFailure(op *operations.Operation, from int) campaign.Cause {
	var results []struct {
		Code, Error string
		ErrorCode   msgcode.Code
	}
	_ = json.Unmarshal([]byte(op.Results), &results) // there may be no results
	for _, r := range results[min(from, len(results)):] {
		if msgcode.OfFailure(r.ErrorCode, r.Error) == msgcode.AnswerUnknown {
			break
		}
		if r.Error != "" {
			return campaign.OfCode(r.Code)
		}
	}
	return campaign.Unverified
}

// OperationWithdrawn tells the part of an operation that a user cancels or deletes the operation. A firmware job that is
// installing continues until it has its outcome.
func (w Work) OperationWithdrawn(op *operations.Operation) {
	if p := w.partOf(op.ID); p != nil && w.jobOf(p) == nil {
		p.Withdraw()
	}
}

// followOperation handles the cases in which the operation of an open part gets no outcome from the endpoint: the
// operation has disappeared, or the device does not respond to it.
func (w Work) followOperation(now time.Time, p *Part, fx *agenda.Effects) {
	queue := w.host.Operations()
	if w.jobOf(p) != nil || !queue.Load() {
		return
	}
	op := queue.Find(p.Progress.Operation)
	if op == nil {
		w.followLostOperation(now, p)
		return
	}
	request := w.host.InProgress()
	isUnheard := p.Progress.Has(campaign.Unheard)
	isAsking := request.Operation == op
	mayRespond := isAsking && request.IsAcknowledged
	hasRestarted := op.Attempt.Count != w.host.Registration().Count
	switch {
	case p.Dismissed() && p.Installs(op.Line) && (!isUnheard && !isAsking || p.IsBack() && !mayRespond):
		p.GiveUp(campaign.Unverified, "The device did not respond, and the request was not sent again.")
		w.cancelOperation(now, op, p.Progress.Reason, fx)
	case p.IgnoresLine(now) && !isAsking && !hasRestarted: // restarts have a limit of their own
		reason := fmt.Sprintf("The device checks in, but does not respond to line %d of the operation.", op.Line+1)
		p.Fail(campaign.Unverified, reason)
		w.cancelOperation(now, op, p.Progress.Reason, fx)
	case op.Status == operations.Executing && op.Updated.Equal(now):
		p.Moved(now)
	}
}

// followLostOperation handles an open part whose operation is no longer in the queue.
func (w Work) followLostOperation(now time.Time, p *Part) {
	if p.Progress.Has(campaign.Unheard) && p.Terms.Kind == campaign.Firmware {
		// An update outside any campaign has replaced the part's overdue job.
		if w.host.Contact(now).LastHeard.Equal(now) {
			p.Dismiss(Taken)
			p.Withdraw()
		}
		return
	}
	// The restore of a backup has ended the operation.
	op, err := w.host.Operations().Stored(p.Progress.Operation)
	if err == nil {
		w.OperationEnded(now, op)
	} else if errors.Is(err, agenda.ErrNotFound) {
		p.Withdraw()
	}
}
