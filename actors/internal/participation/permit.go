package participation

import (
	"time"

	"dormouse/internal/participant"
	"dormouse/internal/timing"
)

// Step is something that a device may do only with a permit.
type Step uint8

// Steps.
const (
	NoStep   Step = iota
	Begin         // a firmware job or a rollout asks the device for the first time
	Transfer      // a block or a download address goes out
	Install       // Execute goes out, the first request of a command, or the first write of a rollout
	MakeWay       // a package is dropped for its update. That needs the window, and keeps the slot for the transfer
)

// permits is what a part knows of its questions and its slot.
type permits struct {
	asked      time.Time     // of the question that has no answer, zero for none
	askAt      time.Time     // no question before
	unanswered uint8         // questions in a row
	lastWait   time.Duration // of the last answer, if that was a refusal

	slot    bool
	cell    string
	movedAt time.Time // when it took the slot, or its command last went on

	// The permit that it holds is not stored. Whoever loses it asks again.
	granted participant.PermitRequest // what is left of it
	permit  participant.Permit
	validAt time.Time
}

// A question without an answer is repeated when a permit would be void. The pause doubles maxBackoff times.
const maxBackoff = 3

// needs is what a step needs a permit for. It is zero for nothing.
func (p *Part) needs(s Step) (r participant.PermitRequest) {
	switch s {
	case Begin:
		r.Start, r.Slot = true, true
	case Transfer:
		r.Slot = !p.slot
	case MakeWay:
		r.Slot, r.Install = !p.slot, true
	case Install:
		r.Start, r.Slot = p.phase == waiting, p.phase == waiting
		// It keeps its place until a report gives that up.
		r.Install, r.Place = true, !p.Progress.Has(participant.Unheard) && !p.reported.Has(participant.Unheard)
	}
	return r
}

// Allows reports that a step may be taken now.
func (p *Part) Allows(now time.Time, s Step) bool {
	need, has := p.needs(s), p.granted
	if need == (participant.PermitRequest{}) {
		return true
	}
	valid := !now.Before(p.validAt) && now.Before(p.validAt.Add(participant.PermitLifetime))
	return valid && !p.Dismissed() &&
		(has.Start || !need.Start) && (has.Slot || !need.Slot) && (has.Install || !need.Install) && (has.Place || !need.Place)
}

// AwaitsPermit reports that the next step needs a permit, whether the device has asked for it or not.
func (p *Part) AwaitsPermit() bool {
	return p.Open() && !p.Dismissed() && (p.Why != "" || !p.slot && !p.Progress.Has(participant.Told))
}

// Take notes that a step is taken, if that is allowed. line is that of the operation. The caller
// stores the part before the request leaves.
func (p *Part) Take(now time.Time, s Step, line int) (allowed bool) {
	need := p.needs(s)
	if allowed = p.Allows(now, s); !allowed || need == (participant.PermitRequest{}) {
		return allowed
	}
	p.phase = underWay
	p.Progress.Flags |= participant.Begun
	if p.permit.Number != 0 {
		p.Progress.Permit = p.permit.Number
	}
	if need.Slot {
		p.slot, p.cell, p.movedAt = true, p.permit.Cell, now
	}
	if s == MakeWay {
		p.noteTold(now)
	} else if need.Install {
		p.tell(now)
		p.toldLine = line
	}
	p.granted = participant.PermitRequest{Install: p.granted.Install} // that is good for retransmissions
	return true
}

// Installs reports that a line of a command counts as the installation. Later ones need no permit.
func (p *Part) Installs(line int) bool {
	return !p.onlyReads() && (!p.Progress.Has(participant.Told) || line <= p.toldLine)
}

// InstallsAgainAt says that a later line repeats the installation, and needs a permit too.
func (p *Part) InstallsAgainAt(line int) { p.toldLine = line }

// InstallationLine is the line that has counted as the installation, 0 before that.
func (p *Part) InstallationLine() int { return p.toldLine }

func (p *Part) onlyReads() bool { return p.Rollout != nil && !p.Rollout.HasWritten() }

// StepOfReads is Begin for the first Read of a rollout, and NoStep for any other line.
func (p *Part) StepOfReads() Step {
	if p.onlyReads() && p.phase == waiting {
		return Begin
	}
	return NoStep
}

// Moved says that a command has gone on, so it keeps its slot.
func (p *Part) Moved(at time.Time) { p.movedAt = at }

// Ask returns the question for a step that waits, if one is due. again is when to call it next.
func (p *Part) Ask(now time.Time, s Step) (r participant.PermitRequest, due bool, again time.Time) {
	switch {
	case p.Dismissed():
		return r, false, again
	case p.Allows(now, s):
		return r, false, earliest(now, p.validAt.Add(participant.PermitLifetime))
	case now.Before(p.askAt):
		return r, false, p.remindAt()
	}
	if !p.asked.IsZero() {
		p.unanswered, p.Why = min(p.unanswered+1, maxBackoff), "The campaign has not answered the request for a permit."
	}
	p.asked, p.askAt = now, now.Add(participant.PermitLifetime<<p.unanswered)
	r = p.needs(s)
	r.Campaign = p.Terms.Campaign
	return r, true, p.remindAt()
}

// remindAt is when a timer should bring the next question. Most questions get their answer, so the
// timer of an open one mostly fires in vain. A device that was told to wait long spares that.
func (p *Part) remindAt() time.Time {
	if p.asked.IsZero() {
		return p.askAt
	}
	return timing.Max(p.askAt, p.asked.Add(2*p.lastWait))
}

// AskSoon ends the pause after a refusal.
func (p *Part) AskSoon() {
	if p.asked.IsZero() {
		p.askAt = time.Time{}
	}
}

// Answered takes the answer to a question, and reports that the part holds a permit now. It
// ignores the answer to any but the last question.
func (p *Part) Answered(now, asked time.Time, r participant.PermitRequest, permit participant.Permit) (granted bool) {
	if p.asked.IsZero() || asked.UnixMilli() != p.asked.UnixMilli() {
		return false
	}
	p.asked, p.unanswered = time.Time{}, 0
	if !permit.Granted {
		p.lastWait = max(permit.Wait, time.Second)
		p.askAt, p.Why = now.Add(p.lastWait), participant.ClipReason(permit.Why)
		return false
	}
	p.askAt, p.lastWait, p.Why = time.Time{}, 0, ""
	p.granted, p.permit, p.validAt = r, permit, asked
	return true
}
