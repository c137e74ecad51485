package campaignwork

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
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
		p.setFlag(campaign.Unheard, false) // the device is back and still has the package, or was never told to install
	}
}

// jobFailed handles a campaign's firmware update that has failed or been cancelled on the device. After a
// network failure it schedules a retry, provided that attempts remain and the device has not been told to
// install. Otherwise it ends the device's participation in the campaign.
func (p *Part) jobFailed(now time.Time, cause campaign.Cause, verdict string) {
	switch mayRetry := cause == campaign.Network && p.Command.Text != "" && !p.Progress.Has(campaign.Told); {
	case cause == campaign.Withdrawn:
		p.Withdraw()
	case cause == campaign.Unfit:
		p.end(campaign.Skipped, cause, verdict)
	case mayRetry && p.superseded:
		p.Dismiss(Taken)
	case mayRetry:
		p.phase = retrying
		p.permits = permits{}
		p.Why = ""
		p.retryAt = now.Add(p.Terms.RetryAfter[p.Progress.Attempt-1])
		p.Progress.Flags = campaign.Begun | campaign.Retrying
		p.Progress.Cell = ""
		p.set(campaign.Planned, cause, verdict)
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
		p.end(campaign.Succeeded, "", "")
		p.Progress.Flags |= campaign.Passed
	case desired.Unfit:
		p.end(campaign.Skipped, campaign.Unfit, reason)
	default:
		p.failProfile(v, reason)
	}
}

// failProfile marks the device as failed in a profile campaign if the outcome v means that the device has
// lost some of the profile's values, or that they cannot be read. It ignores other outcomes.
func (p *Part) failProfile(v desired.Verdict, reason string) {
	switch v {
	case desired.Unreadable:
		p.Fail(campaign.Unverified, reason)
	case desired.NotKept:
		p.Fail(campaign.NotKept, reason)
	}
}

func (p *Part) noteTold(now time.Time) {
	if !p.Progress.Has(campaign.Told) {
		p.toldAt = now
	}
	p.Progress.Flags |= campaign.Told
}

// markToldToInstall records that the device has been told to install. It sets the Unheard flag, so that the device
// counts against the campaign's limit of unconfirmed installations.
func (p *Part) markToldToInstall(now time.Time) {
	p.noteTold(now)
	if !p.Progress.Has(campaign.Unheard) {
		p.unheardAt = now
	}
	p.Progress.Flags |= campaign.Begun | campaign.Unheard
}

// Succeed marks the open operation as successful and starts the monitoring period. If the campaign has
// no monitoring period, the device passes immediately.
func (p *Part) Succeed(now time.Time) {
	p.end(campaign.Succeeded, "", "")
	if p.Terms.Watch == 0 {
		p.Progress.Flags |= campaign.Passed
		return
	}
	if p.toldAt.IsZero() { // the command sent no request to the device
		p.toldAt = now
	}
	p.phase = watching
	p.watchEnd = now.Add(p.Terms.Watch)
	p.Progress.Flags |= campaign.Watched
}

// Withdraw ends the device's participation in the campaign after its operation has been stopped. The outcome
// is the one that was passed to [Part.Dismiss]. If Dismiss was not called, a user must have cancelled or
// deleted the operation, and the outcome is Cancelled.
func (p *Part) Withdraw() {
	if d := p.dismissal; d != nil {
		p.conclude(*d)
		return
	}
	p.conclude(campaign.Dismissal{State: campaign.Cancelled, Cause: campaign.Withdrawn, Reason: "A user cancelled or deleted the device's operation."})
}

// Taken is the outcome for a device that leaves a campaign because a newer campaign or update has taken the
// device over.
var Taken = campaign.Dismissal{State: campaign.Skipped, Cause: campaign.Taken, Reason: "A newer campaign or update has taken over the device."}

// Dismiss removes the device from the campaign, and reports whether the endpoint should stop the
// operation as far as that is still possible. A device that was already told to install continues until
// its outcome is known.
func (p *Part) Dismiss(d campaign.Dismissal) (stops bool) {
	switch open := p.Open(); {
	case d.UnlessBegun && p.Progress.Has(campaign.Begun), !open && p.phase != retrying:
		return false
	case p.Progress.Has(campaign.Told):
		if p.dismissal == nil {
			p.dismissal = &campaign.Dismissal{State: d.State, Cause: d.Cause, Reason: campaign.ClipReason(d.Reason)}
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
	return p.phase == waiting || p.phase == retrying || p.Rollout != nil && !p.Progress.Has(campaign.Told)
}

// Leave ends the device's participation in the campaign because the device is being deleted or moved to
// another tenant. A device that already has an outcome keeps it. Any other device gets the outcome Removed.
func (p *Part) Leave(cause campaign.Cause) {
	switch {
	case p.Ended():
	case p.phase == returning:
		p.end(p.dismissal.State, p.dismissal.Cause, p.dismissal.Reason)
	case p.Watching() && p.Progress.State == campaign.Succeeded:
		p.EndWatch()
	default:
		text, _ := cause.Text()
		p.end(campaign.Removed, cause, text+".")
	}
}
