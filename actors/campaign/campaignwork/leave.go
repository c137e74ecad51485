package campaignwork

import (
	"cmp"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/internal/util/msgcode"
)

// Dismiss takes the device out of a campaign, and reports whether the device had a part in it.
func (w Work) Dismiss(now time.Time, campaign int64, d campaign.Dismissal, fx *agenda.Effects) (tookPart bool) {
	p := w.partIn(campaign)
	if p != nil {
		w.dismiss(now, p, d, fx)
	}
	return p != nil
}

func (w Work) dismiss(now time.Time, p *Part, d campaign.Dismissal, fx *agenda.Effects) {
	if d.Forget {
		d.UnlessBegun = false
	}
	stops := p.Dismiss(d)
	if stops {
		w.stopOperation(now, p, d, fx)
	}
	if d.Forget {
		p.Leave(campaign.Stopped)
		p.Report(now) // the report counts as written, so the campaign gets none
	}
}

// stopOperation cancels the operation of a dismissed part, unless the device may be installing. If the first request of
// a command is still open and the part stays, the operation is left to followOperation.
func (w Work) stopOperation(now time.Time, p *Part, d campaign.Dismissal, fx *agenda.Effects) {
	op := w.host.Operations().Find(p.Progress.Operation)
	j := w.jobOf(p)
	stops := !p.Open() || d.Forget && op != nil && p.Installs(op.Line)
	if j != nil {
		w.host.Firmware().Tell(now, firmware.Withdrawn{}, fx)
		stops = j.Stage == firmware.Cancelled
	}
	if stops && op != nil {
		w.cancelOperation(now, op, d.Reason, fx)
	}
}

func (w Work) cancelOperation(now time.Time, op *operations.Operation, reason string, fx *agenda.Effects) {
	failure := "cancelled: " + cmp.Or(reason, "the device was removed from the campaign")
	if !op.Attempt.Sent.IsZero() {
		failure = msgcode.AnswerUnknown.Text() + "; " + failure
		op.Failure = failure
		op.FailureCode = msgcode.AnswerUnknown
	}
	w.host.Operations().End(now, op, operations.Failed, failure, fx)
}

// LeaveTenant reports to the campaigns of the device's current tenant that the device is being deleted or moved, and
// deletes its parts and claims. The caller must end the operations.
func (w Work) LeaveTenant(now time.Time, cause campaign.Cause, fx *agenda.Effects) {
	w.deleteClaims(fx)
	for _, p := range w.Parts() {
		p.Leave(cause)
		w.reportProgress(now, p, fx)
	}
	w.storeParts(fx)
}
