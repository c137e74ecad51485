package campaignwork

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/internal/util/timing"
)

// PartStep is an action on a device that requires a permit, which is the campaign's short-lived permission
// to proceed.
type PartStep uint8

// The actions on a device that need the campaign's permission.
const (
	NoStep   PartStep = iota
	Begin             // a firmware job or a rollout sends its first request to the device
	Transfer          // the server sends a block of the package or a download address
	Install           // the server sends Execute, the first request of a command, or the first write of a rollout
	MakeWay           // a package is removed before its update; needs an open time window, and keeps the transfer slot
)

// permits tracks a device's requests for its campaign's permission to proceed, and whether the device
// occupies one of the campaign's slots for concurrent transfers.
type permits struct {
	asked      time.Time     // when the unanswered permit request was sent; zero if there is none
	askAt      time.Time     // the earliest time for the next permit request
	unanswered uint8         // the number of consecutive unanswered permit requests
	lastWait   time.Duration // the delay in the last response, if that denied the permit

	slot    bool
	cell    string
	movedAt time.Time // when the device took the slot, or its command last made progress

	// The current permit is not stored. If it is lost, the Part requests a new one.
	granted campaign.PermitRequest // the permissions in the permit that have not been used yet
	permit  campaign.Permit
	validAt time.Time
}

// maxBackoff limits the exponential backoff for repeating a request for a campaign's permission that got no
// response. The delay starts at campaign.PermitLifetime and doubles at most this many times.
const maxBackoff = 3

// needs returns the permissions that the device must obtain from the campaign before step s. The zero
// value means that no permit is needed.
func (p *Part) needs(s PartStep) (r campaign.PermitRequest) {
	switch s {
	case Begin:
		r.Start = true
		r.Slot = true
	case Transfer:
		r.Slot = !p.slot
	case MakeWay:
		r.Slot = !p.slot
		r.Install = true
	case Install:
		r.Start = p.phase == waiting
		r.Slot = p.phase == waiting
		// The device counts as an unconfirmed installation until a progress report clears the Unheard
		// flag, so until then it needs no new place.
		r.Install = true
		r.Place = !p.Progress.Has(campaign.Unheard) && !p.reported.Has(campaign.Unheard)
	}
	return r
}

// Allows reports whether the campaign allows step s on the device now. That is the case if the step needs no
// permission, or if the campaign has granted permission that has not expired.
func (p *Part) Allows(now time.Time, s PartStep) bool {
	need := p.needs(s)
	has := p.granted
	if need == (campaign.PermitRequest{}) {
		return true
	}
	valid := !now.Before(p.validAt) && now.Before(p.validAt.Add(campaign.PermitLifetime))
	return valid && !p.Dismissed() &&
		(has.Start || !need.Start) && (has.Slot || !need.Slot) && (has.Install || !need.Install) && (has.Place || !need.Place)
}

// AwaitsPermit reports whether the next step of the device's operation needs the campaign's permission,
// whether or not that permission has been requested yet.
func (p *Part) AwaitsPermit() bool {
	return p.Open() && !p.Dismissed() && (p.Why != "" || !p.slot && !p.Progress.Has(campaign.Told))
}

// Take records that step s is being performed on the device, which uses up the campaign's permission for it.
// If the step is not allowed, Take changes nothing and returns false. The argument line is the index of the
// operation's current command line. The caller must store the Part before it sends the request.
func (p *Part) Take(now time.Time, s PartStep, line int) (allowed bool) {
	need := p.needs(s)
	allowed = p.Allows(now, s)
	if !allowed || need == (campaign.PermitRequest{}) {
		return allowed
	}
	p.phase = underWay
	p.Progress.Flags |= campaign.Begun
	if p.permit.Number != 0 {
		p.Progress.Permit = p.permit.Number
	}
	if need.Slot {
		p.slot = true
		p.cell = p.permit.Cell
		p.movedAt = now
	}
	if s == MakeWay {
		p.noteTold(now)
	} else if need.Install {
		p.markToldToInstall(now)
		p.toldLine = line
	}
	p.granted = campaign.PermitRequest{Install: p.granted.Install} // the Install permission stays valid for retransmissions
	return true
}

// Installs reports whether the command line with the given index needs the campaign's permission to install,
// because it counts as applying the campaign's change. Lines after the one that applied the change need no
// permission.
func (p *Part) Installs(line int) bool {
	return !p.onlyReads() && (!p.Progress.Has(campaign.Told) || line <= p.toldLine)
}

// InstallsAgainAt records that the command line with the given index applies the campaign's change again, so
// that this later line also needs the campaign's permission.
func (p *Part) InstallsAgainAt(line int) { p.toldLine = line }

// InstallationLine returns the index of the command line that counted as applying the campaign's change to
// the device, or 0 if the change has not started.
func (p *Part) InstallationLine() int { return p.toldLine }

func (p *Part) onlyReads() bool { return p.Rollout != nil && !p.Rollout.HasWritten() }

// StepOfReads returns which campaign permission is needed for a command line that does not apply the
// campaign's change. The first Read of a profile rollout needs permission to start (Begin). Any other such
// line needs none (NoStep).
func (p *Part) StepOfReads() PartStep {
	if p.onlyReads() && p.phase == waiting {
		return Begin
	}
	return NoStep
}

// Moved records that the campaign's command made progress at the given time. This prevents the device from
// losing its slot among the campaign's concurrent transfers.
func (p *Part) Moved(at time.Time) { p.movedAt = at }

// Ask builds the request for the campaign's permission to perform step s. The result due is true if the
// caller should send that request now. The result again is the time at which to call Ask next, or zero if no
// further call is needed.
func (p *Part) Ask(now time.Time, s PartStep) (r campaign.PermitRequest, due bool, again time.Time) {
	switch {
	case p.Dismissed():
		return r, false, again
	case p.Allows(now, s):
		return r, false, earliest(now, p.validAt.Add(campaign.PermitLifetime))
	case now.Before(p.askAt):
		return r, false, p.remindAt()
	}
	if !p.asked.IsZero() {
		p.unanswered = min(p.unanswered+1, maxBackoff)
		p.Why = "The campaign has not yet responded to the request for permission to continue."
	}
	p.asked = now
	p.askAt = now.Add(campaign.PermitLifetime << p.unanswered)
	r = p.needs(s)
	r.Campaign = p.Terms.Campaign
	return r, true, p.remindAt()
}

// remindAt returns when a timer should trigger the device's next request for the campaign's permission. While
// a request is outstanding, the timer only guards against a lost response, which is rare. To save needless
// wake-ups, it is then set later if the campaign last told the device to wait a long time.
func (p *Part) remindAt() time.Time {
	if p.asked.IsZero() {
		return p.askAt
	}
	return timing.Max(p.askAt, p.asked.Add(2*p.lastWait))
}

// AskSoon lets the device ask its campaign for permission again immediately, by cancelling the delay that
// follows a denial. It does nothing while a request is outstanding.
func (p *Part) AskSoon() {
	if p.asked.IsZero() {
		p.askAt = time.Time{}
	}
}

// Answered processes the campaign's response to the permission request r, and reports whether permission was
// granted. The argument asked is the time at which r was sent. Responses to any request but the latest are
// ignored.
func (p *Part) Answered(now, asked time.Time, r campaign.PermitRequest, permit campaign.Permit) (granted bool) {
	if p.asked.IsZero() || asked.UnixMilli() != p.asked.UnixMilli() {
		return false
	}
	p.asked = time.Time{}
	p.unanswered = 0
	if !permit.Granted {
		p.lastWait = max(permit.Wait, time.Second)
		p.askAt = now.Add(p.lastWait)
		p.Why = campaign.ClipReason(permit.Why)
		return false
	}
	p.askAt = time.Time{}
	p.lastWait = 0
	p.Why = ""
	p.granted = r
	p.permit = permit
	p.validAt = asked
	return true
}
