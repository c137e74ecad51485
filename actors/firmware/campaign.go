package firmware

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/msgcode"
)

// Summary describes the progress of a firmware job, as far as a campaign needs to know it.
type Summary struct {
	Stage Stage
	// Cause is the reason why the job failed or was cancelled. It is not stored, so it is set only
	// during the event that ends the job.
	Cause   campaign.Cause
	Verdict string

	Resolved   bool          // the size of the image is known, or cannot be known
	Delivered  bool          // the device needs no more bytes
	Pulls      bool          // the device has the URI and is downloading the image itself
	Progressed time.Time     // when the transfer last made progress
	Installing bool          // the device may have begun to install and has not reported the outcome
	Lingers    bool          // after Execute, the device was last seen in state 2 or 3 and has not registered
	Updating   bool          // after Execute, the last Read showed state 3 (updating)
	Unreadable bool          // after Execute, the last Read failed
	LastRead   time.Time     // when /5/0 was last read successfully
	UsualGap   time.Duration // check-in interval before the installation; 0 if unknown
	Lost       bool          // the device lost a delivered package, so it is being sent again

	// NewVersion is the value of the version resource after the update, or "" if that value has not
	// changed.
	NewVersion string
}

// Summary returns the job's current progress for its campaign.
func (j *Job) Summary() Summary {
	s := Summary{
		Stage: j.Stage, Cause: j.cause, Verdict: j.Verdict, Resolved: j.resolved,
		Delivered:  j.Stage >= Ready || j.Stage != Pull && j.delivered(), // in a pull, served bytes may still be in a socket buffer
		Pulls:      j.Stage == Pull && (j.uriTaken || j.bytes > 0),
		Progressed: j.rate.at, Installing: j.Stage == Install || j.overdue,
		Lingers:  j.Stage == Install && j.last.state >= stateDownloaded && j.registers == 0,
		Updating: j.Stage == Install && j.last.state == stateUpdating, Unreadable: j.Stage == Install && j.errors > 0,
		LastRead: j.lastRead, UsualGap: j.usualGap,
		Lost: j.lastFailure.code == msgcode.PackageLost,
	}
	if j.delivery == byForeignURL && j.last.state == stateDownloading { // the server cannot see this download's progress
		s.Progressed = j.lastRead
	}
	if j.versionNow != j.versionBefore {
		s.NewVersion = j.versionNow
	}
	if l := j.list; l != nil && j.Stage != Probation {
		s.NewVersion = l.newVersion
		s.UsualGap = l.usualGap
	} else if l != nil && l.hasMoreWork() {
		s.Stage = Check // the list has further items, so its outcome is still open
	}
	return s
}

// WatchedPath returns the path of the version resource that a rollout campaign should monitor after the update.
func (j *Job) WatchedPath() lwm2m.Path {
	// Summary.NewVersion was read from this resource.
	if j.list != nil && j.Stage != Probation {
		return j.list.watched
	}
	return j.VersionPath()
}

// DueStep returns the kind of request that the update job wants to send to the device at the time now. It returns None
// if no request is scheduled, or if the scheduled one is not due yet. Unlike Next, it does not change the job.
func (j *Job) DueStep(now time.Time) Step {
	if now.Before(j.due) {
		return None
	}
	return j.step
}

// Permitted is the event that tells an update job that its rollout campaign allows it to proceed. The permission covers
// installing a package or uninstalling its old version.
//
// After a long wait, the job first reads the device's state again, because the device may have lost or installed the
// package in the meantime.
type Permitted struct{}

// maxReadingAge is how long a job trusts the state that it read from a device while it waits for permission to install.
// After a longer wait, it reads the state again.
//
// The value must exceed the time that a campaign normally takes to grant permission. Otherwise the job could alternate
// forever between reading and asking.
const maxReadingAge = 5 * time.Second

func (Permitted) apply(m machine) {
	if (m.Stage == Ready && m.step == Execute || m.step == MakeWay) && m.now.Sub(m.lastRead) > maxReadingAge {
		m.read(0)
	}
}

// isOutOfTime reports whether the installation has exceeded the time limit that the campaign set in
// Device.InstallWithin.
func (m machine) isOutOfTime() bool {
	return m.Stage == Install && m.device.InstallWithin > 0 && m.now.Sub(m.began[installPhase]) >= m.device.InstallWithin
}

// usualCause returns the cause to report when the update fails without a more specific one. It uses the device's error
// code if there is one, and otherwise the stage that the job has reached.
func (j *Job) usualCause() campaign.Cause {
	switch {
	case j.result > resultInstalled:
		return j.kind.causeOf(j.result)
	case j.removes():
		return campaign.NotRemoved
	case j.Stage >= Ready:
		return campaign.NotInstalled
	case j.attempts > 0:
		return campaign.NotDelivered
	}
	return campaign.NotReady
}
