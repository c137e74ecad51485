package firmware

import (
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/participant"
)

// Summary is what a campaign must know of a job.
type Summary struct {
	Stage Stage
	// Cause says why the job failed or was cancelled. It is not stored: it is set only in the event
	// that brings the verdict.
	Cause   participant.Cause
	Verdict string

	Resolved   bool          // the size of the image is known, or cannot be known
	Delivered  bool          // the device needs no more bytes
	Pulls      bool          // the device has the address, and downloads by itself
	Progressed time.Time     // when the transfer last moved
	Installing bool          // the device may have begun to install, and has not shown the outcome
	Lingers    bool          // it was told to install, and has neither left states 2 and 3 nor registered, as far as is known
	Updating   bool          // it was told to install, and its last reading showed state 3
	Unreadable bool          // it was told to install, and has failed the last Read
	LastRead   time.Time     // when it last showed /5/0
	UsualGap   time.Duration // between its check-ins before the installation; 0: not known
	Lost       bool          // the device has had the package, and this attempt replaces it

	// NewVersion is what the version resource shows after an update if it did not show that before, else "".
	NewVersion string
}

// Summary tells where the job stands.
func (j *Job) Summary() Summary {
	s := Summary{
		Stage: j.Stage, Cause: j.cause, Verdict: j.Verdict, Resolved: j.resolved,
		Delivered:  j.Stage >= Ready || j.Stage != Pull && j.delivered(), // served bytes may wait in a socket
		Pulls:      j.Stage == Pull && (j.uriTaken || j.bytes > 0),
		Progressed: j.rate.at, Installing: j.Stage == Install || j.overdue,
		Lingers:  j.Stage == Install && j.last.state >= stateDownloaded && j.registers == 0,
		Updating: j.Stage == Install && j.last.state == stateUpdating, Unreadable: j.Stage == Install && j.errors > 0,
		LastRead: j.lastRead, UsualGap: j.usualGap,
		Lost: j.lastFailure == lostPackageText,
	}
	if j.delivery == byForeignURL && j.last.state == stateDownloading { // its bytes are not seen
		s.Progressed = j.lastRead
	}
	if j.versionNow != j.versionBefore {
		s.NewVersion = j.versionNow
	}
	if l := j.list; l != nil && j.Stage != Probation {
		s.NewVersion, s.UsualGap = l.newVersion, l.usualGap
	} else if l != nil && l.goesOn() {
		s.Stage = Check // the verdict of the list is still to come
	}
	return s
}

// WatchedPath is the resource that shows Summary.NewVersion.
func (j *Job) WatchedPath() lwm2m.Path {
	if j.list != nil && j.Stage != Probation {
		return j.list.watched
	}
	return j.VersionPath()
}

// DueStep is the step that waits to be sent, None if the job pauses.
func (j *Job) DueStep(now time.Time) Step {
	if now.Before(j.due) {
		return None
	}
	return j.step
}

// Permitted says that a job which was held before Execute or MakeWay may go on. After a long hold it reads
// first, because the device may have lost the package or installed it.
type Permitted struct{}

// freshReading is longer than a permit takes that is granted at once, so the job cannot read for ever.
const freshReading = 5 * time.Second

func (Permitted) apply(m machine) {
	if (m.Stage == Ready && m.step == Execute || m.step == MakeWay) && m.now.Sub(m.lastRead) > freshReading {
		m.read(0)
	}
}

// isOutOfTime reports that the campaign's time for the installation is over.
func (m machine) isOutOfTime() bool {
	return m.Stage == Install && m.device.InstallWithin > 0 && m.now.Sub(m.began[installPhase]) >= m.device.InstallWithin
}

// usualCause is that of a failure for which the job names no other.
func (j *Job) usualCause() participant.Cause {
	switch {
	case j.result > resultInstalled:
		return j.kind.causeOf(j.result)
	case j.removes():
		return participant.NotRemoved
	case j.Stage >= Ready:
		return participant.NotInstalled
	case j.attempts > 0:
		return participant.NotDelivered
	}
	return participant.NotReady
}
