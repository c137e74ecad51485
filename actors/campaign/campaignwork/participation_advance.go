package campaignwork

import (
	"cmp"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/firmware"
	"dormouse/internal/util/timing"
)

// PartDevice is a snapshot of a device's state, from which its progress in a campaign is computed. The device's
// endpoint passes it to [Part.Advance] after each event.
type PartDevice struct {
	Listens    bool
	SleepsAt   time.Time // when the device stops listening; zero if it never does, or is not listening
	Asked      bool      // a request for this campaign is in flight
	AlwaysOn   bool      // as far as is known, the device can be reached at any time
	SignedOff  bool      // the device has deregistered, and is not a queue-mode device
	Suspended  bool
	Registered bool
	Cell       string // the radio cell that the device last reported; "" if unknown
	LastHeard  time.Time
	MissedAt   time.Time // when the device becomes late or lost unless it sends a message; zero for never
	// Defer postpones deadline by the time since from during which the server could not receive the
	// device's messages.
	Defer func(from, deadline time.Time) time.Time

	Job *firmware.Summary // the firmware job of this campaign; nil if there is none
}

func (d *PartDevice) inProbation() bool { return d.Job != nil && d.Job.Stage == firmware.Probation }

// slotPatience is how long a transfer may go without progress before it loses its slot, which is its
// share of the campaign's limit on concurrent transfers.
const slotPatience = 2 * time.Minute

// Advance recomputes the device's progress in the campaign (p.Progress) from the current time and the
// device's state. The device's endpoint calls it after each event.
func (p *Part) Advance(now time.Time, d *PartDevice) {
	switch {
	case p.Open():
		p.advanceOperation(now, d)
	case p.phase == returning:
		p.advanceReturn(now, d)
		return
	case !p.Watching():
		return
	case p.escalation != "":
		p.Fail(campaign.Alarm, p.escalation)
		return
	case p.checkedIn && !p.reread && !p.readsProfile() && !p.Progress.Has(campaign.Unheard) && !d.inProbation() && p.hasReported(now, d):
		passed := p.check == nil || p.check.Proves()
		p.EndWatch()
		p.setFlag(campaign.Passed, passed)
		return
	case d.Suspended && p.WatchIsOver(now) && !p.Progress.Has(campaign.Unheard) && p.silentAt.IsZero(): // a suspended device cannot check in
		p.EndWatch()
		return
	default:
		p.set(campaign.Succeeded, "", "")
	}
	if reason := p.whyStuck(d); reason != "" {
		p.set(campaign.Failed, campaign.Stuck, reason)
		return
	}
	p.judgeSilence(now, d)
	p.setFlag(campaign.Watched, p.Progress.State == campaign.Succeeded)
}

// advanceOperation updates the campaign progress of a device whose operation has no outcome yet: its state,
// its flags, and whether it still counts against the campaign's limit on concurrent transfers.
func (p *Part) advanceOperation(now time.Time, d *PartDevice) {
	pulls := d.Job != nil && d.Job.Pulls
	switch {
	case d.Job != nil && d.Job.Delivered, !now.Before(p.slotEnd(d)):
		p.slot = false
	case pulls: // the server cannot pause a download, so it always occupies a slot
		p.slot = true
	case !d.Listens && !d.Asked: // a block transfer may keep a queue-mode device busy beyond its awake time
		p.slot = false
	}
	p.Progress.Cell = ""
	if p.slot {
		p.Progress.Cell = cmp.Or(d.Cell, p.cell) // count a moving transfer in its new cell; pausing would abort it on many clients
	}
	p.setFlag(campaign.Transferring, p.slot)
	// A queue-mode device stays Asleep until its operation begins, so that a wake-up without a permit
	// costs neither a progress report nor a timer.
	wakesInVain := p.phase == waiting && !d.SleepsAt.IsZero()
	p.set(campaign.Asleep, "", "")
	if d.Listens && !wakesInVain || p.slot {
		p.Progress.State = campaign.Running
	}
	away := d.Suspended || reached(now, d.MissedAt) || !d.Registered && d.MissedAt.IsZero()
	p.setFlag(campaign.Absent, away && p.Progress.State == campaign.Asleep && !p.Progress.Has(campaign.Begun))
}

func (p *Part) slotEnd(d *PartDevice) time.Time {
	if d.Job != nil && d.Job.Progressed.After(p.movedAt) {
		return d.Job.Progressed.Add(slotPatience)
	}
	return p.movedAt.Add(slotPatience)
}

// whyStuck returns a failure message if the device still communicates but has not finished the campaign's
// installation within the time limit Terms.SilentAfter. Otherwise it returns "". The failure is provisional:
// the firmware job continues, and its final outcome replaces the failure.
func (p *Part) whyStuck(d *PartDevice) string {
	if d.Job == nil || !p.Progress.Has(campaign.Unheard) {
		return ""
	}
	switch late := d.Defer(p.unheardAt, p.unheardAt.Add(p.Terms.SilentAfter)); {
	case d.Job.Updating && reached(d.Job.LastRead, late):
		return "The device responds, but is stuck in state 3 (updating)."
	case d.Job.Unreadable && reached(d.LastHeard, late):
		return "The device sends messages, but the result of the installation cannot be read from it."
	}
	return ""
}

// judgeSilence sets the device's state in the campaign to Silent, or later to Failed, if the device has sent
// nothing for too long. [Part.silenceLimits] gives the two deadlines.
func (p *Part) judgeSilence(now time.Time, d *PartDevice) {
	silent, fails := p.silenceLimits(d)
	if !reached(now, silent) {
		return
	}
	reason := "The device has not reconnected since it was told to install."
	if !p.Progress.Has(campaign.Unheard) {
		p.silentAt = silent
		reason = "The device responded after the change, but then missed its check-in."
	}
	p.set(campaign.Silent, campaign.Silence, reason)
	if reached(now, fails) {
		p.Progress.State = campaign.Failed
	}
}

// silenceLimits returns the times at which the campaign will count the device as Silent and as Failed if it
// sends no further message. Both times are zero if the device is allowed to be silent in its current phase.
func (p *Part) silenceLimits(d *PartDevice) (silent, fails time.Time) {
	after := func(from time.Time, wait time.Duration) time.Time { return d.Defer(from, from.Add(wait)) }
	// A queue-mode device may have slept through a later command line or the liveness probe. In that
	// case, the deadline is its next expected check-in.
	installs := p.Open() && (p.Terms.Kind == campaign.Firmware || !p.unheardAt.After(p.toldAt) || d.MissedAt.IsZero())
	switch {
	case p.Open() && p.IsBack(): // no response is outstanding
		silent = d.MissedAt
	case p.Progress.Has(campaign.Unheard) && (installs || d.AlwaysOn || d.SignedOff || d.Suspended):
		from := p.unheardAt
		if d.Job != nil && d.Job.Lingers { // while the device communicates, its job investigates the missing installation
			from = timing.Max(from, d.LastHeard)
		} else if d.Job != nil { // a Register alone does not prove that the installation has ended
			from = timing.Max(from, d.Job.LastRead)
		}
		return after(from, p.Terms.SilentAfter), after(from, p.Terms.FailAfter)
	case !p.silentAt.IsZero(): // only a message from the device ends the silence
		silent = p.silentAt
	case d.Suspended, !p.Watching() && !p.Progress.Has(campaign.Told):
	case p.Watching() && d.AlwaysOn: // the server polls the device at the end of the monitoring period
		silent = earliest(time.Time{}, d.MissedAt, after(timing.Max(timing.Max(p.watchEnd, p.retryAt), d.LastHeard), p.Terms.SilentAfter))
	default:
		silent = d.MissedAt
	}
	if silent.IsZero() {
		return silent, fails
	}
	return silent, after(silent, p.Terms.FailAfter)
}

// Wake returns the next time at which the device's campaign state changes through the passing of time alone,
// so that the caller can set a timer. It returns the zero time if no timer is needed.
func (p *Part) Wake(now time.Time, d *PartDevice) time.Time {
	switch p.phase {
	case ended:
		return time.Time{}
	case retrying:
		return p.retryAt
	}
	at := func(t time.Time, matters bool) time.Time {
		if !matters {
			return time.Time{}
		}
		return t
	}
	silent, fails := p.silenceLimits(d)
	return earliest(now, silent, fails, at(p.passAt, p.Watching()),
		at(d.SleepsAt, p.phase == underWay),
		at(p.slotEnd(d), p.slot),
		at(p.retryAt, p.reread),
		at(p.probeAt(), p.awaitsProbe()),
		at(d.MissedAt, p.Progress.State == campaign.Asleep && !p.Progress.Has(campaign.Begun|campaign.Absent)),
		at(p.watchEnd, p.Watching() && (d.AlwaysOn || d.Suspended || d.SleepsAt.After(p.watchEnd))))
}

func reached(now, t time.Time) bool { return !t.IsZero() && !now.Before(t) }

// earliest returns the earliest of the given times that is after now, or the zero time if there is no
// such time.
func earliest(now time.Time, times ...time.Time) (first time.Time) {
	for _, t := range times {
		if t.After(now) && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	return first
}
