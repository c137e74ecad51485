package participation

import (
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/desired"
	"dormouse/internal/domain/participant"
)

// FollowJob updates the Part after the campaign's firmware job on the device has changed. versionPath
// is the resource from which the job reads the firmware version.
func (p *Part) FollowJob(now time.Time, s *firmware.Summary, versionPath lwm2m.Path) {
	switch {
	case !p.Open() && !p.Watching():
	case s.Installing:
		p.markToldToInstall(now)
	case s.Stage == firmware.Already:
		p.endAsUpToDate()
	case s.Stage == firmware.Probation, s.Stage == firmware.Done:
		if p.Open() {
			p.markToldToInstall(now) // the device may have installed on its own between two reads of its state
			p.Succeed(now)
			p.versionPath = versionPath
			p.newVersion = s.NewVersion
			p.usualGap = s.UsualGap
		}
	case s.Stage == firmware.Failed, s.Stage == firmware.Cancelled:
		p.jobFailed(now, s.Cause, s.Verdict)
	default:
		p.setFlag(participant.Unheard, false) // the device is back and still has the package, or was never told to install
	}
}

// jobFailed handles a campaign's firmware update that has failed or been cancelled on the device. After a
// network failure it schedules a retry, provided that attempts remain and the device has not been told to
// install. Otherwise it ends the device's participation in the campaign.
func (p *Part) jobFailed(now time.Time, cause participant.Cause, verdict string) {
	switch mayRetry := cause == participant.Network && p.Command.Text != "" && !p.Progress.Has(participant.Told); {
	case cause == participant.Withdrawn:
		p.Withdraw()
	case cause == participant.Unfit:
		p.end(participant.Skipped, cause, verdict)
	case mayRetry && p.superseded:
		p.Dismiss(Taken)
	case mayRetry:
		p.phase = retrying
		p.permits = permits{}
		p.Why = ""
		p.retryAt = now.Add(p.Terms.RetryAfter[p.Progress.Attempt-1])
		p.Progress.Flags = participant.Begun | participant.Retrying
		p.Progress.Cell = ""
		p.set(participant.Planned, cause, verdict)
	default:
		p.Fail(cause, verdict)
	}
}

// EndRollout records the final outcome v of writing a campaign's profile (a set of settings) to the device.
// The argument reason explains an unsuccessful outcome.
func (p *Part) EndRollout(now time.Time, v desired.Verdict, reason string) {
	switch v {
	case desired.Had:
		p.endAsUpToDate()
	case desired.Changed:
		check := p.Rollout.Check()
		p.Succeed(now)
		if p.Watching() {
			p.check = check
		}
		p.AwaitReturn(now)
	case desired.Reported: // nothing was changed, so there is nothing to monitor
		p.end(participant.Succeeded, "", "")
		p.Progress.Flags |= participant.Passed
	case desired.Unfit:
		p.end(participant.Skipped, participant.Unfit, reason)
	default:
		p.failProfile(v, reason)
	}
}

// failProfile marks the device as failed in a profile campaign if the outcome v means that the device has
// lost some of the profile's values, or that they cannot be read. It ignores other outcomes.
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

// markToldToInstall records that the device has been told to install. It sets the Unheard flag, so that the device
// counts against the campaign's limit of unconfirmed installations.
func (p *Part) markToldToInstall(now time.Time) {
	p.noteTold(now)
	if !p.Progress.Has(participant.Unheard) {
		p.unheardAt = now
	}
	p.Progress.Flags |= participant.Begun | participant.Unheard
}

// Succeed marks the open operation as successful and starts the monitoring period. If the campaign has
// no monitoring period, the device passes immediately.
func (p *Part) Succeed(now time.Time) {
	p.end(participant.Succeeded, "", "")
	if p.Terms.Watch == 0 {
		p.Progress.Flags |= participant.Passed
		return
	}
	if p.toldAt.IsZero() { // the command sent no request to the device
		p.toldAt = now
	}
	p.phase = watching
	p.watchEnd = now.Add(p.Terms.Watch)
	p.Progress.Flags |= participant.Watched
}

// Withdraw ends the device's participation in the campaign after its operation has been stopped. The outcome
// is the one that was passed to [Part.Dismiss]. If Dismiss was not called, a user must have cancelled or
// deleted the operation, and the outcome is Cancelled.
func (p *Part) Withdraw() {
	if d := p.dismissal; d != nil {
		p.conclude(*d)
		return
	}
	p.conclude(participant.Dismissal{State: participant.Cancelled, Cause: participant.Withdrawn, Reason: "A user cancelled or deleted the device's operation."})
}

// Taken is the outcome for a device that leaves a campaign because a newer campaign or update has taken the
// device over.
var Taken = participant.Dismissal{State: participant.Skipped, Cause: participant.Taken, Reason: "A newer campaign or update has taken over the device."}

// Dismiss removes the device from the campaign, and reports whether the endpoint should stop the
// operation as far as that is still possible. A device that was already told to install continues until
// its outcome is known.
func (p *Part) Dismiss(d participant.Dismissal) (stops bool) {
	switch open := p.Open(); {
	case d.UnlessBegun && p.Progress.Has(participant.Begun), !open && p.phase != retrying:
		return false
	case p.Progress.Has(participant.Told):
		if p.dismissal == nil {
			p.dismissal = &participant.Dismissal{State: d.State, Cause: d.Cause, Reason: participant.ClipReason(d.Reason)}
		}
		p.Why = "The campaign will not send the request to the device again."
		return true
	default:
		p.end(d.State, d.Cause, d.Reason)
		return open
	}
}

// Dismissed reports whether the device is being removed from the campaign (see [Part.Dismiss]). Such a device
// must not be told to install again.
func (p *Part) Dismissed() bool { return p.dismissal != nil }

// Supersede records that a newer campaign or a single-device update is waiting for the device, and reports
// whether it can take over immediately. If so, the caller must remove the device from this campaign by
// calling [Part.Dismiss] with [Taken].
func (p *Part) Supersede() (taken bool) {
	p.superseded = true
	return p.phase == waiting || p.phase == retrying || p.Rollout != nil && !p.Progress.Has(participant.Told)
}

// Leave ends the device's participation in the campaign because the device is being deleted or moved to
// another tenant. A device that already has an outcome keeps it. Any other device gets the outcome Removed.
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
