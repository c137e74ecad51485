package participation

import (
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/internal/desired"
	"dormouse/internal/participant"
)

// FollowJob takes a change of the part's own firmware job. versionPath is where the job reads the
// version.
func (p *Part) FollowJob(now time.Time, s *firmware.Summary, versionPath lwm2m.Path) {
	switch {
	case !p.Open() && !p.Watching():
	case s.Installing:
		p.tell(now)
	case s.Stage == firmware.Already:
		p.already()
	case s.Stage == firmware.Probation, s.Stage == firmware.Done:
		if p.Open() {
			p.tell(now) // it may have installed by itself, between two readings
			p.Succeed(now)
			p.versionPath, p.newVersion, p.usualGap = versionPath, s.NewVersion, s.UsualGap
		}
	case s.Stage == firmware.Failed, s.Stage == firmware.Cancelled:
		p.jobFailed(now, s.Cause, s.Verdict)
	default:
		p.setFlag(participant.Unheard, false) // it is back with the package, or was never told
	}
}

func (p *Part) jobFailed(now time.Time, cause participant.Cause, verdict string) {
	switch mayRetry := cause == participant.Network && p.Command.Text != "" && !p.Progress.Has(participant.Told); {
	case cause == participant.Withdrawn:
		p.Withdraw()
	case cause == participant.Unfit:
		p.end(participant.Skipped, cause, verdict)
	case mayRetry && p.superseded:
		p.Dismiss(Taken)
	case mayRetry:
		p.phase, p.permits, p.Why = retrying, permits{}, ""
		p.retryAt = now.Add(p.Terms.RetryAfter[p.Progress.Attempt-1])
		p.Progress.Flags, p.Progress.Cell = participant.Begun|participant.Retrying, ""
		p.set(participant.Planned, cause, verdict)
	default:
		p.Fail(cause, verdict)
	}
}

// EndRollout takes the verdict of the part's rollout.
func (p *Part) EndRollout(now time.Time, v desired.Verdict, reason string) {
	switch v {
	case desired.Had:
		p.already()
	case desired.Changed:
		check := p.Rollout.Check()
		if p.Succeed(now); p.Watching() {
			p.check = check
		}
		p.AwaitReturn(now)
	case desired.Reported: // there is no change to watch
		p.end(participant.Succeeded, "", "")
		p.Progress.Flags |= participant.Passed
	case desired.Unfit:
		p.end(participant.Skipped, participant.Unfit, reason)
	default:
		p.failProfile(v, reason)
	}
}

// failProfile fails the part if a verdict says that the values are not there, or cannot be seen.
func (p *Part) failProfile(v desired.Verdict, reason string) {
	switch v {
	case desired.Unreadable:
		p.Fail(participant.Unverified, reason)
	case desired.NotKept:
		p.Fail(participant.NotKept, reason)
	}
}

func (p *Part) noteTold(now time.Time) {
	if !p.Progress.Has(participant.Told) {
		p.toldAt = now
	}
	p.Progress.Flags |= participant.Told
}

// tell notes that the device is told to install, and holds a place.
func (p *Part) tell(now time.Time) {
	p.noteTold(now)
	if !p.Progress.Has(participant.Unheard) {
		p.unheardAt = now
	}
	p.Progress.Flags |= participant.Begun | participant.Unheard
}

// Succeed begins the watch of an open part.
func (p *Part) Succeed(now time.Time) {
	p.end(participant.Succeeded, "", "")
	if p.Terms.Watch == 0 {
		p.Progress.Flags |= participant.Passed
		return
	}
	if p.toldAt.IsZero() { // the command asked nothing of the device
		p.toldAt = now
	}
	p.phase, p.watchEnd = watching, now.Add(p.Terms.Watch)
	p.Progress.Flags |= participant.Watched
}

// Withdraw ends a part as its dismissal says, or else as one whose operation was cancelled.
func (p *Part) Withdraw() {
	if d := p.dismissal; d != nil {
		p.conclude(*d)
		return
	}
	p.conclude(participant.Dismissal{State: participant.Cancelled, Cause: participant.Withdrawn, Reason: "Somebody cancelled or deleted its operation."})
}

// Taken is the dismissal by something newer.
var Taken = participant.Dismissal{State: participant.Skipped, Cause: participant.Taken, Reason: "A newer campaign or update has taken the device."}

// Dismiss takes the device out. It reports that the endpoint is to stop the operation, as far as
// that is still possible. A device that was told to install goes on to its verdict.
func (p *Part) Dismiss(d participant.Dismissal) (stops bool) {
	switch open := p.Open(); {
	case d.UnlessBegun && p.Progress.Has(participant.Begun), !open && p.phase != retrying:
		return false
	case p.Progress.Has(participant.Told):
		if p.dismissal == nil {
			p.dismissal = &participant.Dismissal{State: d.State, Cause: d.Cause, Reason: participant.ClipReason(d.Reason)}
		}
		p.Why = "The campaign does not tell the device again."
		return true
	default:
		p.end(d.State, d.Cause, d.Reason)
		return open
	}
}

// Dismissed reports that the device must not be told to install again.
func (p *Part) Dismissed() bool { return p.dismissal != nil }

// Supersede says that a newer campaign or a single update wants the device. It reports that this
// takes the device at once, so the caller dismisses the part as Taken.
func (p *Part) Supersede() (taken bool) {
	p.superseded = true
	return p.phase == waiting || p.phase == retrying || p.Rollout != nil && !p.Progress.Has(participant.Told)
}

// Leave ends the part of a device that is deleted or moved.
func (p *Part) Leave(cause participant.Cause) {
	switch {
	case p.Ended():
	case p.phase == returning:
		p.end(p.dismissal.State, p.dismissal.Cause, p.dismissal.Reason)
	case p.Watching() && p.Progress.State == participant.Succeeded:
		p.EndWatch()
	default:
		text, _ := cause.Text()
		p.end(participant.Removed, cause, text+".")
	}
}
