package firmware

import (
	"time"

	"dormouse/actors/campaign"
)

const (
	batteryPause = 15 * time.Minute
	rebootTime   = 2 * time.Minute // unless the device registers sooner
)

// allowed reports whether the job may continue. It fails the job if the device's settings disable
// updates or are malformed.
func (m machine) allowed() bool {
	switch {
	case m.device.disabled:
		m.failFor(campaign.Unfit, "Firmware updates are disabled for this device by the setting disableFirmwareStateMachine.")
	case m.device.fault != "":
		m.failFor(campaign.BadSetting, "%s", m.device.fault)
	}
	return !m.Ended()
}

// checkVersion records the device's version before the update. If the device already runs the requested version and the
// update is not forced, the update ends successfully.
func (m machine) checkVersion() {
	// Versions are compared as whole strings, so 1.1.1 does not match 1.1.10.
	m.versionBefore = m.versionNow
	switch {
	case !m.allowed():
	case m.runsPackage() && !m.Force && !m.isOtherPackage(m.device):
		m.end(Already, "The device already runs %s.", m.versionNow)
	case m.device.minBattery > 0:
		m.plan(ReadBattery, 0)
	}
}

func (j *Job) runsPackage() bool { return j.versionNow != "" && j.versionNow == j.Package.Version }

// batteryRead handles the response to a Read of the battery level. If the level is below the configured
// minimum, the job waits for batteryPause and checks again.
func (m machine) batteryRead(a Answer) {
	m.plan(ReadObject, 0)
	if len(a.Nodes) == 0 {
		return
	}
	if level, ok := number(a.Nodes[0].Value); ok && level < m.device.minBattery {
		m.read(batteryPause)
		m.waitFor("The battery level is %d %%, but the setting fwUpdateMinBattery requires at least %d %%.", level, m.device.minBattery)
	}
}

// check starts the transfer of the package if the device's update status r shows that it is ready. Otherwise it first
// clears what an earlier update left on the device, or waits for a running installation.
func (m machine) check(r reading) {
	switch {
	case m.kind == componentKind && (m.clearObstacle(r) || m.adoptSharedFile(r)):
	case r.installed:
		m.uninstallOldVersion(r)
	case r.state == stateIdle && m.mayHoldPartialImage():
		// An idle device is reset only after an interrupted push. A reset writes a single zero byte, which Zephyr
		// mistakes for an image.
		m.Stage = Reset
		m.touched = true
		m.reset(r)
	case r.state == stateIdle:
		m.beginTransfer(r)
	case r.state == stateUpdating && m.idle >= lateAfter:
		m.fail("The device has been installing another package (state 3) for %s.", formatRoughDuration(lateAfter))
	case r.state == stateUpdating:
		m.Stage = Check
		m.poll()
		m.waitFor("The device is installing another package (state 3).")
	case m.device.keepOlder && !m.touched:
		m.fail("The device holds a package from an earlier update (state %d). "+
			"The server did not clear it, because fwResetStateMachineOnStart is false.", r.state)
	default:
		m.Stage = Reset
		m.reset(r)
	}
}

// reset asks the device to discard its downloaded package and return to the idle state. Devices support different reset
// requests, so successive calls try different ones. The job fails if none works.
func (m machine) reset(r reading) {
	first, second := m.resetSteps(r)
	// Older Zephyr versions need the first method repeated after the second. In state 1 (downloading) they ignore the
	// first method, and mistake the zero byte that a reset writes for the end of the image.
	ways := [...]Step{first, second, first, ResetByCancel}
	switch {
	case m.mayBeWorking(resetPatience):
		m.poll()
	case m.resets < len(ways):
		m.plan(ways[m.resets], 0)
	case m.restartPush(r):
	case r.state != stateIdle && m.idle < resultPatience: // erasing flash takes time
		m.poll()
	case m.switchToEmptyInstance(r):
	case m.reboot():
	case r.state == stateIdle:
		m.fail("The device may still hold a partly transferred package, and it rejected every attempt to reset its update state.")
	default:
		m.fail("The device holds a package from an earlier update (state %d), and every attempt to clear it failed.", r.state)
	}
}

// restartPush sends a software package again from the start to a device that is stuck in an interrupted transfer. It
// reports whether it started the new transfer. This is tried at most once per package.
func (m machine) restartPush(r reading) bool {
	const tried = 1 << resultNone // no result code uses this bit of Job.retried
	pushes, _ := m.methods(r)
	if m.kind != packageKind || r.state != stateDownloading || !pushes || m.Ended() || m.Image.IsZero() || m.retried&tried != 0 {
		return false
	}
	// An interrupted push leaves the instance in state 1 (download started), where it cannot be reset. Pushing again is
	// safe: a new block 0 replaces the earlier blocks, and the device verifies the package before it reaches state 3
	// (delivered).
	m.retried |= tried
	m.startAttempt(r, byPush, "")
	return true
}

// resetSteps returns the preferred and the fallback request for making the device discard a downloaded package. The
// choice depends on the device's settings and the delivery methods that it supports.
func (m machine) resetSteps(r reading) (first, second Step) {
	pushes, pulls := m.methods(r)
	switch by := m.device.resetBy; {
	case m.kind == packageKind:
		return ResetByCancel, ResetByURI
	case by == "" && r.state == stateIdle && r.hasURI && !pulls:
		return ResetByURI, ResetByPackage // no client mistakes an empty URI for an image
	case by == "PACKAGE", by == "" && !pulls:
		return ResetByPackage, ResetByPackage
	case by == "PACKAGE_URI", !pushes:
		return ResetByURI, ResetByURI
	}
	return ResetByURI, ResetByPackage
}

// reboot schedules a reboot of the device and reports whether it did. A job reboots the device at most
// once, and only if the device's settings allow it.
func (m machine) reboot() bool {
	if m.rebooted || m.device.noReboot || m.Ended() {
		return false
	}
	m.Stage = Reset
	m.rebooted = true
	m.plan(Reboot, 0)
	return true
}

const rebootsText = "The device reboots to clear an older package." // stored, and compared by RestartsUntil

func (m machine) rebootAnswered(a Answer) {
	if !a.Code.IsSuccess() {
		m.read(0)
		return
	}
	m.noteCleared()
	m.read(rebootTime)
	m.waitFor(rebootsText)
}
