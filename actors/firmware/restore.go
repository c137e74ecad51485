package firmware

import (
	"cmp"

	"dormouse/actors/campaign"
	"dormouse/codec/coap"
	"dormouse/internal/util/msgcode"
)

// A job that is restored from a backup may be behind its device, because the old cluster continued
// after the backup was made. The job therefore reads the device's state before it writes again.

// Restored is the event that tells an update job that it was restored from a backup. The device may have
// received more of the image than the backup shows. This event can be handled without a [Device].
type Restored struct{}

func (Restored) apply(m machine) {
	if !m.isBeforeInstall() {
		return
	}
	if m.Stage != Push || !m.started {
		m.leftover = m.leftover || m.list == nil || m.list.next(firmwareKind) >= 0
	}
	switch {
	case m.Stage == Planned:
		return
	case m.Stage == Push && !m.started:
		m.beginAgain(msgcode.JobRestored.Text(), 0)
		m.lastFailure.code = msgcode.JobRestored
	case m.Stage == Reset:
		m.Stage = Check
	}
	if m.kind == firmwareKind {
		m.plan(ReadVersion, 0)
	} else {
		m.lastFailure = failureOf(msgcode.JobRestored)
		m.plan(ReadObject, 0)
	}
}

// CanDetectRepeat reports whether a job restored from a backup can avoid installing its update a second time. Only an
// unfinished job with a single firmware package can. The argument is the device's last known firmware version.
func (j *Job) CanDetectRepeat(version string) bool {
	if j.list != nil || j.Ended() {
		return false
	}
	// Either the backup must show that the device was already told to install, or an installation must be detectable by
	// a change of the value at Job.VersionPath.
	return !j.isBeforeInstall() || !j.Force && j.Package.Version != "" && cmp.Or(j.versionBefore, version) != ""
}

// MayHaveRun is the event that warns a job restored from a backup that its update may already be installed. The job
// then continues only if the device shows no sign of an installation since the backup.
//
// Deliver it after [Restored] if [Job.CanDetectRepeat] returns true. For a new job of a restored campaign, deliver it
// after [Created]. The event needs no [Device].
type MayHaveRun struct {
	Version string // the last known value of Job.VersionPath in the backup
}

func (ev MayHaveRun) apply(m machine) {
	if m.isBeforeInstall() {
		m.versionBefore = cmp.Or(m.versionBefore, ev.Version)
		m.lastFailure = failureOf(msgcode.MayHaveRun)
	}
}

// mayHaveRun reports whether the job was restored from a backup and has yet to check whether the device
// installed the update after the backup was made.
func (j *Job) mayHaveRun() bool {
	return j.lastFailure.code == msgcode.MayHaveRun && j.isBeforeInstall()
}

// endIfVersionChanged ends a job restored from a backup if the device's firmware version has changed since the backup.
// This avoids installing an update twice. It reports whether it ended the job.
func (m machine) endIfVersionChanged(a Answer) bool {
	// A 5.03 response is not a change: the device is still busy receiving the image, so it has installed nothing.
	if !m.mayHaveRun() || m.versionNow == m.versionBefore || a.Code == coap.ServiceUnavailable {
		return false
	}
	m.lastFailure = failure{}
	switch {
	case m.runsPackage():
		m.versionBefore = m.versionNow
		m.end(Already, "The device already runs %s.", m.versionNow)
	case m.versionBefore == "":
		m.versionBefore = m.versionNow
		m.failFor(campaign.Unverified, "The server was restored from a backup that shows no version for the device, which now runs %q. "+
			"The update may already have run, so it is not repeated.", m.versionNow)
	default:
		m.failFor(campaign.Unverified, "The server was restored from a backup, "+
			"and the device's version has changed from %q to %q since the backup. "+
			"The update may already have run, so it is not repeated.", m.versionBefore, m.versionNow)
	}
	return true
}

// endIfRunSinceBackup ends a job that was restored from a backup if the device's update state r suggests that
// the update has already run. It reports whether it ended the job.
func (m machine) endIfRunSinceBackup(r reading) bool {
	switch {
	case m.lastFailure.code == msgcode.JobRestored && m.isBeforeInstall() && m.kind != firmwareKind:
		m.lastFailure = failure{}
		if m.Force || m.removes() || !m.runsPackage() || r.inactive || m.kind == packageKind && !r.installed {
			return false
		}
		m.end(Already, "The device already runs %s.", m.versionNow)
	case !m.mayHaveRun(), r.state == stateUpdating:
		return false
	case r.state != stateDownloading && r.result == resultNotInstalled, r.state == stateIdle && r.result == resultInstalled && !m.versionShowsInstallation():
		m.lastFailure = failure{}
		m.failFor(campaign.Unverified, "The server was restored from a backup, and the device reports an installation result (%d). "+
			"The update may already have run, so it is not repeated.", r.result)
	default:
		m.lastFailure = failure{}
		return false
	}
	return true
}

// versionShowsInstallation reports whether an installation would have changed the version that the device
// reports.
func (m machine) versionShowsInstallation() bool { return m.versionNow != "" && m.mustShowVersion() }
