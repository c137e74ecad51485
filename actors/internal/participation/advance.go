package participation

import (
	"cmp"
	"time"

	"dormouse/actors/firmware"
	"dormouse/internal/participant"
	"dormouse/internal/timing"
)

// Device is what a part must know of its device after an event.
type Device struct {
	Listens    bool
	SleepsAt   time.Time // when it stops listening; zero: never, or it does not listen
	Asked      bool      // a request of the part is under way
	AlwaysOn   bool      // it can be asked at any time, as far as anybody says
	SignedOff  bool      // it is no sleeper, and has deregistered
	Suspended  bool
	Registered bool
	Cell       string // the last one that it has reported; "": not known
	LastHeard  time.Time
	MissedAt   time.Time // when it is late or lost, unless it says something; zero: never
	// Defer puts off a deadline by the time since from in which nobody could hear the device.
	Defer func(from, deadline time.Time) time.Time

	Job *firmware.Summary // of the part's own job, nil for none
}

func (d *Device) inProbation() bool { return d.Job != nil && d.Job.Stage == firmware.Probation }

// slotPatience is how long a transfer keeps its slot without progress.
const slotPatience = 2 * time.Minute

// Advance derives the progress.
func (p *Part) Advance(now time.Time, d *Device) {
	switch {
	case p.Open():
		p.advanceOperation(now, d)
	case p.phase == returning:
		p.advanceReturn(now, d)
		return
	case !p.Watching():
		return
	case p.escalation != "":
		p.Fail(participant.Alarm, p.escalation)
		return
	case p.checkedIn && !p.reread && !p.readsProfile() && !p.Progress.Has(participant.Unheard) && !d.inProbation() && p.hasReported(now, d):
		passed := p.check == nil || p.check.Proves()
		p.EndWatch()
		p.setFlag(participant.Passed, passed)
		return
	case d.Suspended && p.WatchIsOver(now) && !p.Progress.Has(participant.Unheard) && p.silentAt.IsZero(): // it cannot check in
		p.EndWatch()
		return
	default:
		p.set(participant.Succeeded, "", "")
	}
	if reason := p.whyStuck(d); reason != "" {
		p.set(participant.Failed, participant.Stuck, reason)
		return
	}
	p.judgeSilence(now, d)
	p.setFlag(participant.Watched, p.Progress.State == participant.Succeeded)
}

func (p *Part) advanceOperation(now time.Time, d *Device) {
	pulls := d.Job != nil && d.Job.Pulls
	switch {
	case d.Job != nil && d.Job.Delivered, !now.Before(p.slotEnd(d)):
		p.slot = false
	case pulls: // it cannot be held, so it is counted
		p.slot = true
	case !d.Listens && !d.Asked: // a block may keep a sleeper busy beyond its awake time
		p.slot = false
	}
	if p.Progress.Cell = ""; p.slot {
		p.Progress.Cell = cmp.Or(d.Cell, p.cell) // a transfer that moves is counted, not held: many clients would lose it
	}
	p.setFlag(participant.Transferring, p.slot)
	// A sleeper is Asleep until it begins, so that waking in vain costs no report and no timer.
	wakesInVain := p.phase == waiting && !d.SleepsAt.IsZero()
	if p.set(participant.Asleep, "", ""); d.Listens && !wakesInVain || p.slot {
		p.Progress.State = participant.Running
	}
	away := d.Suspended || reached(now, d.MissedAt) || !d.Registered && d.MissedAt.IsZero()
	p.setFlag(participant.Absent, away && p.Progress.State == participant.Asleep && !p.Progress.Has(participant.Begun))
}

func (p *Part) slotEnd(d *Device) time.Time {
	if d.Job != nil && d.Job.Progressed.After(p.movedAt) {
		return d.Job.Progressed.Add(slotPatience)
	}
	return p.movedAt.Add(slotPatience)
}

// whyStuck is the reason to fail a device that speaks, and is not through its installation in the
// time that a silent one has. Its job goes on, and the verdict corrects this.
func (p *Part) whyStuck(d *Device) string {
	if d.Job == nil || !p.Progress.Has(participant.Unheard) {
		return ""
	}
	switch late := d.Defer(p.unheardAt, p.unheardAt.Add(p.Terms.SilentAfter)); {
	case d.Job.Updating && reached(d.Job.LastRead, late):
		return "The device answers, but stays in state 3 (updating)."
	case d.Job.Unreadable && reached(d.LastHeard, late):
		return "The device is heard, but does not let the result of the installation be read."
	}
	return ""
}

func (p *Part) judgeSilence(now time.Time, d *Device) {
	silent, fails := p.silenceLimits(d)
	if !reached(now, silent) {
		return
	}
	reason := "The device has not come back since it was told to install."
	if !p.Progress.Has(participant.Unheard) {
		p.silentAt, reason = silent, "The device answered after the change, and then missed its check-in."
	}
	if p.set(participant.Silent, participant.Silence, reason); reached(now, fails) {
		p.Progress.State = participant.Failed
	}
}

// silenceLimits are when the device counts as Silent and as Failed, if it says nothing. They are
// zero where silence is no fault.
func (p *Part) silenceLimits(d *Device) (silent, fails time.Time) {
	after := func(from time.Time, wait time.Duration) time.Time { return d.Defer(from, from.Add(wait)) }
	// A sleeper may have missed a later line, or the probe. Then its next check-in decides.
	installs := p.Open() && (p.Terms.Kind == participant.Firmware || !p.unheardAt.After(p.toldAt) || d.MissedAt.IsZero())
	switch {
	case p.Open() && p.IsBack(): // it owes no answer
		silent = d.MissedAt
	case p.Progress.Has(participant.Unheard) && (installs || d.AlwaysOn || d.SignedOff || d.Suspended):
		from := p.unheardAt
		if d.Job != nil && d.Job.Lingers { // while it speaks, its job finds out why it does not install
			from = timing.Max(from, d.LastHeard)
		} else if d.Job != nil { // a Register alone shows nothing
			from = timing.Max(from, d.Job.LastRead)
		}
		return after(from, p.Terms.SilentAfter), after(from, p.Terms.FailAfter)
	case !p.silentAt.IsZero(): // only a message ends it
		silent = p.silentAt
	case d.Suspended, !p.Watching() && !p.Progress.Has(participant.Told):
	case p.Watching() && d.AlwaysOn: // it is asked at the end of the watch
		silent = earliest(time.Time{}, d.MissedAt, after(timing.Max(timing.Max(p.watchEnd, p.retryAt), d.LastHeard), p.Terms.SilentAfter))
	default:
		silent = d.MissedAt
	}
	if silent.IsZero() {
		return silent, fails
	}
	return silent, after(silent, p.Terms.FailAfter)
}

// Wake is when the time alone changes the part, zero for never.
func (p *Part) Wake(now time.Time, d *Device) time.Time {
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
		at(d.MissedAt, p.Progress.State == participant.Asleep && !p.Progress.Has(participant.Begun|participant.Absent)),
		at(p.watchEnd, p.Watching() && (d.AlwaysOn || d.Suspended || d.SleepsAt.After(p.watchEnd))))
}

func reached(now, t time.Time) bool { return !t.IsZero() && !now.Before(t) }

// earliest is the first of the times that lie after now, zero for none.
func earliest(now time.Time, times ...time.Time) (first time.Time) {
	for _, t := range times {
		if t.After(now) && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	return first
}
