package firmware

import (
	"strings"
	"time"
)

// This file handles software package updates that were interrupted after they had begun to change the device.

// activatedNote is the message shown for a software package that was already installed and only needed activating.
// While the update runs, it also marks the package as needing no download or installation.
const activatedNote = "The device has it already. It was told to activate it, because an earlier update did not finish."

// beginActivation schedules an Activate request for a software package that an interrupted update installed but may not
// have activated. n is the package's index in the job's list. It reports whether it scheduled the request.
func (m machine) beginActivation(n int, all readings) bool {
	i := &m.list.items[n]
	// The package is activated although the device shows it as active. Activation State (/9/x/12) is unreliable here,
	// because Zephyr leaves it true after an Uninstall.
	r, runs := all.find(i.runsAt)
	if !runs || i.remove || m.list.cut || m.device.WasInterrupted == nil || !m.device.WasInterrupted(i.Name, i.Version) {
		return false
	}
	m.switchToItem(n, target{packageKind, r.instance})
	i.note = activatedNote
	m.list.madeWay = false
	m.versionBefore = r.version
	m.versionNow = r.version
	m.lastRead = m.now
	m.plan(Activate, 0)
	return true
}

// onlyActivates reports whether the current software package is already installed and only needs to be activated.
func (j *Job) onlyActivates() bool {
	i := j.current()
	return i != nil && i.note == activatedNote
}

// watchActivation decides the next step for an installed software package that only needs to be activated,
// given its state r on the device.
func (m machine) watchActivation(r reading) {
	switch {
	case !r.installed || r.version != m.current().Version:
		m.fail("The package was installed, but the device no longer reports it after the Activate request.")
	case m.isActivated(r):
		m.end(Already, "%s", activatedNote)
	default:
		m.activate()
	}
}

// Aftermath returns a message that describes what an unfinished software update has already changed on the
// device, for use when the job is discarded. It returns "" if the job has ended or has changed nothing.
func (j *Job) Aftermath() string {
	remark := strings.TrimSpace(j.listRemark())
	if j.Ended() || remark == "" {
		return ""
	}
	if j.mayLackOldVersion() {
		return j.label() + remark
	}
	return remark
}

// UninstalledPackage returns the name of the software package that an unfinished upgrade may have left missing, or ""
// if there is none. The device was told to uninstall the old version, and the new one is not installed yet.
func (j *Job) UninstalledPackage() string {
	if !j.MadeWay() {
		return ""
	}
	if i := j.current(); i != nil {
		return i.Name
	}
	if n := j.list.next(packageKind); n >= 0 { // the job is between the removal and the installation
		return j.list.items[n].Name
	}
	return ""
}

// NewFollowUp returns a read-only job that watches the device finish installing or uninstalling a software package. It
// keeps the device's software list accurate when j is discarded midway. It returns nil if no such work is in progress.
func (j *Job) NewFollowUp(now time.Time) *Job {
	i := j.current()
	if i == nil || j.kind != packageKind || j.Dormant() || !j.MadeWay() && j.Stage != Install && !j.isFollowUp() {
		return nil
	}
	next := NewClearing(Holder{Endpoint: j.Endpoint}, now)
	next.target, next.versionBefore, next.leftover = j.target, j.versionBefore, j.HasLeftover()
	next.list = &list{items: []item{{Package: Package{Name: i.Name}, kind: packageKind}}, madeWay: j.MadeWay()}
	return next
}

func (j *Job) isFollowUp() bool { return j.Operation == 0 && j.list != nil }

// followUp polls a device that may still be installing or uninstalling a package for a discarded job. Polling stops
// when the reported status r shows that the work is done, or after a timeout.
func (m machine) followUp(r reading) {
	if (r.installed && r.version == m.versionBefore || r.state == stateDownloaded) && m.idle < stepPatience {
		m.poll()
	} else {
		m.plan(None, 0)
	}
}
