package campaignwork

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/firmware"
)

// AskPermits asks for a permit for each part that waits for nothing else. The endpoint calls it after each event, when it
// has started every request that it could.
func (w Work) AskPermits(now time.Time, fx *agenda.Effects) {
	for _, p := range w.Parts() {
		step := w.waitingStep(now, p)
		if step == NoStep {
			continue
		}
		request, isDue, again := p.Ask(now, step)
		// A queue-mode device that is asleep by then needs no timer, because it asks when it wakes.
		if end := w.host.Contact(now).SleepsAt; end.IsZero() || again.Before(end) {
			w.setTimer(now, again, fx)
		}
		if isDue {
			w.askPermit(now, p, request, fx)
		}
	}
}

// waitingStep returns the step that a part could take at once if it had a permit.
func (w Work) waitingStep(now time.Time, p *Part) PartStep {
	j := w.jobOf(p)
	switch {
	case w.isWithheld(p):
		return Install
	case !p.Open(), w.host.InProgress().Key != nil, !w.host.MayAsk(now), j != nil && !j.Summary().Resolved:
		return NoStep
	case j != nil && j.Stage != firmware.Planned:
		return stepOfJob(j, j.DueStep(now))
	}
	op := w.host.Operations().Find(p.Progress.Operation)
	if op == nil || w.waitsBehindOlder(p) || !w.host.Operations().CouldStart(now, op) {
		return NoStep
	}
	return w.stepOfOperation(now, p, op)
}

// askPermit completes a part's request with what the campaign must know about the device, and sends it.
func (w Work) askPermit(now time.Time, p *Part, r campaign.PermitRequest, fx *agenda.Effects) {
	r.Tenant, r.Device = w.host.Registration().Tenant, w.host.ID().Object()
	switch j := w.jobOf(p); {
	case j == nil:
	case r.Start:
		r.Bytes = j.Image.Size
	case j.Summary().Lost: // outside the time window, the device would lose the package again and use up its retries
		r.Install = true
	}
	contact := w.host.Contact(now)
	if !contact.SleepsAt.IsZero() {
		r.Listens = max(contact.SleepsAt.Sub(now), time.Millisecond)
		r.Quiet = max(now.Sub(contact.LastHeard), 0)
	}
	w.host.AskPermit(now, r, fx)
}

// PermitAnswered takes a campaign's response to the request r, which was sent at the time asked.
func (w Work) PermitAnswered(now, asked time.Time, r campaign.PermitRequest, permit campaign.Permit,
	fx *agenda.Effects,
) {
	p := w.partIn(r.Campaign)
	if p == nil || r.Tenant != w.host.Registration().Tenant {
		return
	}
	isGranted := p.Answered(now, asked, r, permit)
	if permit.Dismissal != nil {
		w.dismiss(now, p, *permit.Dismissal, fx)
	}
	if !isGranted {
		return
	}
	if w.isWithheld(p) {
		w.host.Resend(now, fx)
	}
	if w.jobOf(p) != nil {
		w.host.Firmware().Tell(now, firmware.Permitted{}, fx)
	}
	w.host.AskAgain(now) // the attempt to reach the device that led to the request has ended meanwhile
}

// WaitsOnlyForPermit reports whether the device listens, and has nothing to do until a campaign lets it begin. The
// request for that permit has a timer of its own.
func (w Work) WaitsOnlyForPermit(now time.Time) bool {
	if !w.host.HasParts() || w.host.Contact(now).MissedRequest || w.host.Operations().Len() != 1 {
		return false
	}
	queue := w.host.Operations().Unfinished()
	if len(queue) != 1 {
		return false
	}
	p := w.partOf(queue[0].ID)
	return p != nil && p.Why != "" && !p.Progress.Has(campaign.Begun)
}

// NeedsBasics reports whether a part has not begun yet. Its permit depends on the device's model, radio cell and time
// zone, so the server must read these first, however many devices have just registered.
func (w Work) NeedsBasics() bool {
	return w.findPart(func(p *Part) bool { return p.Open() && !p.Progress.Has(campaign.Begun) }) != nil
}
