package participation

import (
	"strings"
	"time"

	"dormouse/internal/participant"
)

// A device is Unheard from the first request of a command, or the first write of a rollout, until a
// message comes well after the last line. Answers, ACKs and Deregisters come before the harm, so they
// do not end that. For firmware, the job knows when the device is back.

const (
	// probeAfter lets a command take effect before its device is asked whether it still answers.
	probeAfter = 2 * time.Second
	// maxMisses is how often a device may check in without answering the line that went out before.
	maxMisses = 3
)

func (p *Part) awaitsSignOfLife() bool {
	return p.Terms.Kind != participant.Firmware && p.Progress.Has(participant.Unheard)
}

// awaitsProbe reports a device that has a verdict, and must still show that it lives.
func (p *Part) awaitsProbe() bool { return !p.Open() && p.awaitsSignOfLife() }

func (p *Part) probeAt() time.Time { return p.unheardAt.Add(probeAfter) }

// Heard takes any message of the device. wokeUp says that it slept before, and deregisters that this is
// its last word.
func (p *Part) Heard(now time.Time, wokeUp, deregisters bool) {
	p.silentAt = time.Time{}
	if p.awaitsProbe() && !now.Before(p.probeAt()) && !deregisters {
		p.setFlag(participant.Unheard, false)
	} else if p.awaitsSignOfLife() && p.Open() {
		p.unheardAt = now
	}
	if wokeUp {
		p.slot = false
		p.AskSoon()
		p.CheckedIn()
	}
	p.back = p.back && !deregisters
	if p.WatchIsOver(now) && p.newVersion == "" && !deregisters {
		p.checkedIn = true
	}
}

// CheckedIn says that the message that was just heard is a Register or an Update.
func (p *Part) CheckedIn() {
	if p.Open() && p.awaitsSignOfLife() && !p.back {
		p.back = true
		p.misses++
	}
	if p.check != nil {
		p.failProfile(p.check.CheckedIn())
	}
}

// Requested says that a datagram of a line goes out.
func (p *Part) Requested(now time.Time) {
	if p.back { // it owed no answer until now
		p.back, p.unheardAt = false, now
	}
}

// LineEnded says that a line has its result.
func (p *Part) LineEnded() { p.misses = 0 }

// IsBack reports that the device has checked in since the last request of its command.
func (p *Part) IsBack() bool { return p.back }

// IgnoresLine reports a device that checks in again and again, and does not answer its line.
func (p *Part) IgnoresLine(now time.Time) bool {
	return p.misses >= maxMisses && reached(now, p.toldAt.Add(p.Terms.SilentAfter))
}

// GiveUp ends an open command or profile, because the campaign does not tell the device again. The
// lines so far may have changed it, so it fails, unless something newer takes it.
func (p *Part) GiveUp(cause participant.Cause, reason string) {
	if p.dismissal.Cause == participant.Taken {
		p.Withdraw()
		return
	}
	p.Fail(cause, strings.TrimSpace(reason+" "+p.dismissal.Reason))
}

// AwaitReturn keeps the place of a device that has answered a command which changes it.
func (p *Part) AwaitReturn(now time.Time) {
	if p.Watching() {
		p.tell(now)
	}
}

// advanceReturn names the silence of a device as its cause, for that is graver than any other verdict.
func (p *Part) advanceReturn(now time.Time, d *Device) {
	if !p.Progress.Has(participant.Unheard) {
		p.Withdraw()
	} else if silent, _ := p.silenceLimits(d); reached(now, silent) {
		p.set(participant.Failed, participant.Silence, "The device has not come back since its operation ended: "+p.dismissal.Reason)
	}
}
