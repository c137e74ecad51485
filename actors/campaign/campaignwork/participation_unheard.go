package campaignwork

import (
	"strings"
	"time"

	"dormouse/actors/campaign"
)

// A device has the Unheard flag, which marks an unconfirmed installation, from the first request of a
// command or the first write of a rollout until it sends a message sufficiently long after the last
// command line. Responses, ACKs and De-registers are sent before a harmful change takes effect, so they
// do not clear the flag. In a firmware campaign, the firmware job determines when the device is back.

const (
	// probeAfter is how long the server waits after a campaign's command before it checks that the device
	// still responds. The delay gives the command time to take effect.
	probeAfter = 2 * time.Second
	// maxMisses is how many times a device may wake up and contact the server while it leaves a campaign's
	// command line without a response.
	maxMisses = 3
)

func (p *Part) awaitsSignOfLife() bool {
	return p.Terms.Kind != campaign.Firmware && p.Progress.Has(campaign.Unheard)
}

// awaitsProbe reports whether the operation has an outcome, but the device has yet to prove that it is
// still alive.
func (p *Part) awaitsProbe() bool { return !p.Open() && p.awaitsSignOfLife() }

func (p *Part) probeAt() time.Time { return p.unheardAt.Add(probeAfter) }

// Heard records that a message of any kind arrived from the device. wokeUp is true if the device was
// asleep before, and deregisters is true if the message is a De-register.
func (p *Part) Heard(now time.Time, wokeUp, deregisters bool) {
	p.silentAt = time.Time{}
	if p.awaitsProbe() && !now.Before(p.probeAt()) && !deregisters {
		p.setFlag(campaign.Unheard, false)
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

// CheckedIn records that the device has sent a Register or an Update. Call it after [Part.Heard] for the same
// message.
func (p *Part) CheckedIn() {
	if p.Open() && p.awaitsSignOfLife() && !p.back {
		p.back = true
		p.misses++
	}
	if p.check != nil {
		p.failProfile(p.check.CheckedIn())
	}
}

// Requested records that a datagram for one of the operation's command lines is being sent to the
// device.
func (p *Part) Requested(now time.Time) {
	if p.back { // no response was outstanding until this request
		p.back = false
		p.unheardAt = now
	}
}

// LineEnded records that a command line has its result, and resets the count of check-ins without a
// response.
func (p *Part) LineEnded() { p.misses = 0 }

// AwaitRestart records that the device has accepted a request after which it must reconnect. Even a queue-mode device then
// counts as silent after Terms.SilentAfter.
func (p *Part) AwaitRestart(now time.Time) {
	p.misses = 0
	p.back = false
	p.toldAt = now
	p.unheardAt = now
}

// IsBack reports whether the device has checked in since the last request of the campaign's command was
// sent.
func (p *Part) IsBack() bool { return p.back }

// IgnoresLine reports whether the device keeps contacting the server but does not respond to the campaign's
// current command line. It returns true once the device has checked in maxMisses times, and the time limit
// Terms.SilentAfter has passed since the campaign's change was first sent.
func (p *Part) IgnoresLine(now time.Time) bool {
	return p.misses >= maxMisses && reached(now, p.toldAt.Add(p.Terms.SilentAfter))
}

// GiveUp ends the unfinished operation of a command or profile campaign when its request may not be sent
// again, because the device has been removed from the campaign. The device counts as failed, because the
// commands already sent may have changed it. It does not count as failed if a newer campaign or update is
// taking it over.
func (p *Part) GiveUp(cause campaign.Cause, reason string) {
	if p.dismissal.Cause == campaign.Taken {
		p.Withdraw()
		return
	}
	p.Fail(cause, strings.TrimSpace(reason+" "+p.dismissal.Reason))
}

// AwaitReturn makes the campaign wait for proof that the device is still alive after it has responded to a
// command that changes it. Until its next message, the device is flagged Unheard and counts against the
// campaign's limit on unconfirmed installations. AwaitReturn has an effect only during the monitoring period
// that follows a successful operation.
func (p *Part) AwaitReturn(now time.Time) {
	if p.Watching() {
		p.markToldToInstall(now)
	}
}

// advanceReturn handles a device whose campaign operation has failed or been cancelled, and that has not
// shown yet that it is still alive. Once the device sends a message, its participation ends with the
// postponed outcome. If it stays silent too long, the cause is changed to Silence, which is more severe than
// any other.
func (p *Part) advanceReturn(now time.Time, d *PartDevice) {
	if !p.Progress.Has(campaign.Unheard) {
		p.Withdraw()
	} else if silent, _ := p.silenceLimits(d); reached(now, silent) {
		p.set(campaign.Failed, campaign.Silence, "The device has not reconnected since its operation ended: "+p.dismissal.Reason)
	}
}
