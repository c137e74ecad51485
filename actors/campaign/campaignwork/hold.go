package campaignwork

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
)

// Permits are checked in three places, so that no way of repeating a request can avoid them. HoldsOperation denies an
// operation its turn, TakeJobPermit denies a firmware job its next request, and AdmitDatagram examines each datagram.

// HoldsOperation reports whether an operation must wait for its campaign, and let newer operations pass.
func (w Work) HoldsOperation(now time.Time, op *operations.Operation) bool {
	p := w.partOf(op.ID)
	return p != nil && (w.waitsBehindOlder(p) || !p.Allows(now, w.stepOfOperation(now, p, op)))
}

// waitsBehindOlder reports whether an older campaign of the same kind has begun on the device, and has no outcome yet.
func (w Work) waitsBehindOlder(p *Part) bool {
	if p.Terms.Kind != campaign.Profile { // the firmware job itself keeps updates in order
		return w.awaitsOverdueJob(p)
	}
	return p != w.findPart(func(o *Part) bool { return o.Open() && o.Terms.Kind == campaign.Profile })
}

// stepOfOperation returns the step that an operation takes when its turn comes.
func (w Work) stepOfOperation(now time.Time, p *Part, op *operations.Operation) PartStep {
	if p.Terms.Kind == campaign.Firmware {
		// The turn of an operation without a job only creates the job, which needs no permit. But two operations
		// that are both held back must not replace each other's job forever.
		if w.jobOf(p) == nil && (p.Why == "" || !w.JobYieldsTo(op)) {
			return NoStep
		}
		return Begin
	}
	lines := w.host.Operations().Lines(op)
	if op.Line >= len(lines) || !p.Installs(op.Line) {
		return p.StepOfReads()
	}
	isOutcomeUnknown := !op.Attempt.Sent.IsZero() && !op.Attempt.Repeats(now, w.host.Registration().Count)
	if isOutcomeUnknown && !op.Retry && !lines[op.Line].Idempotent() {
		return NoStep // the line fails without a request
	}
	return Install
}

// JobStarts uses up the permit to begin, if a firmware job belongs to a campaign.
func (w Work) JobStarts(now time.Time, j *firmware.Job) {
	if p := w.partOf(j.Operation); p != nil {
		p.Take(now, Begin, 0)
	}
}

// TakeJobPermit reports whether a firmware job may take a step. If so, it uses up the permit that the step needs.
func (w Work) TakeJobPermit(now time.Time, j *firmware.Job, s firmware.Step) bool {
	p := w.partOf(j.Operation)
	return p == nil || p.Take(now, stepOfJob(j, s), 0)
}

// stepOfJob translates a step of a firmware job to the step for which a campaign gives permits.
func stepOfJob(j *firmware.Job, s firmware.Step) PartStep {
	switch {
	case j.MadeWay(): // the job has uninstalled a package, so a pause would leave the device without that package
	case s == firmware.WriteBlock, s == firmware.WriteURI:
		return Transfer
	case j.MakesWay(s):
		return MakeWay
	case s == firmware.Execute:
		return Install
	}
	return NoStep
}

// HoldsPush reports whether the push of a firmware job has lost its transfer slot, and gets no other slot for now.
func (w Work) HoldsPush(now time.Time, j *firmware.Job) bool {
	p := w.partOf(j.Operation)
	return p != nil && p.Why != "" && !p.Allows(now, Transfer)
}

// AdmitDatagram is called for each datagram of the request in progress, and reports whether the datagram may be sent. A
// datagram that tells the device to install needs a permit. Without one it is withheld, and is sent when the permit
// arrives.
func (w Work) AdmitDatagram(now time.Time, m *coap.Message) bool {
	if p, line := w.installingPart(); p != nil {
		isAllowed := w.takeInstallPermit(now, p, line, m)
		if !isAllowed {
			return false
		}
	}
	if r := w.host.InProgress(); r.IsLine {
		if p := w.partOf(r.Operation.ID); p != nil {
			p.Requested(now)
		}
	}
	return true
}

// takeInstallPermit uses up the permit for a datagram that tells the device to install, and reports whether the datagram
// may be sent. Once the device has begun to accept a request, its further blocks need no permit.
func (w Work) takeInstallPermit(now time.Time, p *Part, line int, m *coap.Message) bool {
	for _, option := range [...]coap.OptionID{coap.OptBlock1, coap.OptBlock2} {
		if b, _, _ := m.Block(option); b.Num > 0 {
			p.Moved(now)
			return true
		}
	}
	isAllowed := p.Take(now, Install, line)
	if !isAllowed {
		w.run().withheld = w.host.InProgress().Key
		return false
	}
	w.run().withheld = nil
	if p.Terms.Kind == campaign.Profile {
		w.endProfileMonitoring()
	}
	return true
}

// installingPart returns the part for which the request in progress tells the device to install, and the index of that
// request's line. The part is nil for any other request.
func (w Work) installingPart() (p *Part, line int) {
	switch r := w.host.InProgress(); {
	case r.Job != nil && stepOfJob(r.Job, r.Step) == Install:
		return w.partOf(r.Job.Operation), 0
	case r.IsLine:
		if p := w.partOf(r.Operation.ID); p != nil && p.Installs(r.Operation.Line) {
			return p, r.Operation.Line
		}
	}
	return nil, 0
}

// isWithheld reports whether the request in progress waits for a permit of p.
func (w Work) isWithheld(p *Part) bool {
	installing, _ := w.installingPart()
	r := w.host.InProgress()
	return p == installing && w.run().withheld == r.Key && !r.IsAcknowledged
}
