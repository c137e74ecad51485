package firmware

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/coap"
	"dormouse/internal/util/msgcode"
)

const (
	// After Execute, a silent device counts as late after lateAfter, and the update fails after
	// silentAfter. Both are measured in wall-clock time.
	lateAfter    = 30 * time.Minute
	silentAfter  = 24 * time.Hour
	installPoll  = 10 * time.Second // first pause between Reads; later pauses grow up to lateAfter
	rebootWithin = 5 * time.Minute  // how long to wait for a Register before declaring a failure

	maxExecutes = 2

	deferPause   = time.Hour
	defaultDefer = 72 * time.Hour // limit on deferral if /5/0/13 does not set one

	// maxRegisters is the threshold for detecting a boot loop after an installation: this many Register
	// requests during the verification period, with no routine wake-up between them.
	maxRegisters = 3
)

// execute schedules the LwM2M Execute request that installs or removes the package. Firmware components are installed
// together, so their request is held back until all of them have been downloaded.
func (m machine) execute(r reading) {
	if m.kind == componentKind && m.Stage != Install && !m.gatherComponents(r) {
		return
	}
	m.Stage = Ready
	m.resultBefore = r.result
	m.refusal = coap.Empty
	m.plan(Execute, 0)
}

// watchReady checks that the device still has the downloaded package, and then schedules its installation. A lost
// package is sent again. If the device has begun installing on its own, the job checks the outcome instead.
func (m machine) watchReady(r reading) {
	nextTry := m.began[installPhase].Add(deferPause)
	switch {
	case m.installsByItself(r), r.result != m.resultBefore && r.result != resultNone:
		m.becomeInstall()
		m.verify(r)
	case r.state != stateDownloaded || !m.mayHoldPackage(r):
		m.retryLostPackage()
	case !m.deferred.IsZero() && m.now.Before(nextTry):
		m.read(nextTry.Sub(m.now))
		m.waitFor("%s", m.resultText(resultDeferred))
	default:
		m.execute(r)
	}
}

// becomeInstall moves the job to the Install stage and records when the installation began.
func (m machine) becomeInstall() {
	m.Stage = Install
	m.registers = 0
	m.bytes = m.Image.Size
	m.accepted = m.accepted && m.kind == packageKind // see executeAnswered
	if m.MakesWay(Execute) {
		m.list.madeWay = true
	}
	m.usualGap = m.device.UsualGap
	m.noteCleared()
	m.enter(checkPhase)
	m.began[installPhase] = m.now
}

// executeAnswered handles the device's response to the Execute request that installs or removes a package. It records
// whether the device accepted the request, and schedules a Read to learn the outcome.
func (m machine) executeAnswered(a Answer) {
	m.executes++
	// For a software package, the rejection of a repeated Execute may still count as acceptance. The device may be
	// carrying out the first Execute, and object 9 has no state that would show this.
	mayHaveBegun := m.kind == packageKind && (m.accepted || a.Repeated && !isBusy(a.Code))
	m.accepted = a.Code.IsSuccess() || mayHaveBegun
	switch {
	case !a.Code.IsSuccess():
		m.refusal = a.Code
		m.read(pauseAfter(a.Code, m.executes))
	case m.kind == packageKind: // a software package needs no restart
		m.read(settleTime)
	default:
		m.read(installPoll)
	}
}

// verify decides whether an installation has succeeded, has failed or is still running, and advances the job
// accordingly. It uses the device's version and its update status r.
func (m machine) verify(r reading) {
	// A result code that was already present before Execute is ignored.
	result := r.result
	if result == resultNone {
		m.resultBefore = resultNone
	} else if result == m.resultBefore && result != resultDeferred {
		result = resultNone
	}
	switch other, otherFailed := m.failedComponent(r); {
	case otherFailed:
		m.result = other.result
		m.failItem(other.name, m.usualCause(), m.resultText(other.result)+other.conflictRemark())
	case result > resultInstalled && result != resultDeferred:
		m.result = result
		m.fail("%s%s%s", m.resultText(result), r.conflictRemark(), m.versionRemark())
	case r.installed:
		m.installed(r)
	case r.state == stateUpdating:
		m.refusal = coap.Empty // the device only rejected a repeated Execute
		m.awaitInstallation()
	case m.bootedOtherImage():
		m.failForOtherImage()
	case m.ChangedVersion():
		m.installed(r)
	case result == resultInstalled:
		m.verifySameVersion(r)
	case r.state == stateDownloaded && m.overdue:
		m.fail("The device is back online, but has not installed the package.")
	case r.state == stateDownloaded && m.stopped && (result == resultDeferred || !m.accepted || !m.mayReboot(lateAfter)):
		m.failFor(campaign.Withdrawn, "Cancelled. The device has downloaded the package, but has not installed it.")
	case r.state == stateDownloaded && result == resultDeferred:
		m.handleDeferral(r)
	case r.state == stateDownloaded:
		m.notInstalled(r)
	case m.refusal.Class() == 4 && m.registers == 0 && !m.overdue:
		m.refusedWithoutPackage()
	default:
		m.verifyWithoutResult(r)
	}
}

// mayReboot reports whether the device may still be about to reboot for the installation. It returns true if the
// installation began less than the given duration ago and the device has not registered since.
func (m machine) mayReboot(within time.Duration) bool {
	return m.registers == 0 && m.now.Sub(m.began[installPhase]) < within
}

// RestartsUntil returns the time until which the device may be restarting because of this update. Other requests may be
// disrupted until then. It returns the zero time if no restart is expected.
func (j *Job) RestartsUntil() time.Time {
	if j.waiting == rebootsText {
		return j.due
	}
	// No restart is expected once the device has reported the outcome, registered again or rejected Execute.
	if j.Stage != Install || j.registers > 0 || j.refusal != coap.Empty {
		return time.Time{}
	}
	return j.began[installPhase].Add(rebootWithin)
}

// awaitInstallation schedules another check of a device that is still installing. The delay grows as the installation
// goes on. If the installation has already timed out, the job fails instead.
func (m machine) awaitInstallation() {
	if m.overdue {
		m.fail("The device is stuck in state 3 (updating).%s", m.versionRemark())
		return
	}
	m.read(min(max(m.now.Sub(m.began[installPhase])/2, installPoll), lateAfter))
}

// verifySameVersion decides the outcome when a device reports a successful installation but no new version. It first
// gives the device time to reboot. After that, the update succeeds unless the package's version is required as proof.
func (m machine) verifySameVersion(r reading) {
	// Some clients report success before they reboot, and some always report a fixed string as their version.
	mustChange := m.showsOtherVersion()
	hidden := m.mustShowVersion() && m.KnowsVersion() && m.versionNow == ""
	switch {
	case m.mayReboot(resultPatience), mustChange && m.mayReboot(rebootWithin), hidden && m.now.Sub(m.began[installPhase]) < rebootWithin:
		m.awaitInstallation()
	case (mustChange || hidden) && !r.settled:
		m.read(settleTime)
	case hidden:
		m.failFor(campaign.Unverified, "The device reports success, but its version (%s) can no longer be read.%s", m.VersionPath(), m.versionAdvice())
	case mustChange:
		m.failFor(campaign.OldVersion, "The device reports success, but still runs %s.%s", m.versionNow, m.versionAdvice())
	default:
		m.installed(r)
	}
}

// verifyWithoutResult decides the outcome of an installation after which the device reports no result and no new
// version. It first gives the device time to reboot. After that, the update succeeds only if the device runs the
// requested version.
func (m machine) verifyWithoutResult(r reading) {
	switch {
	case m.mayReboot(rebootWithin):
		m.awaitInstallation()
	case m.showsPackage() && !m.isOtherPackage(m.device):
		m.installed(r)
	case !r.settled:
		m.read(settleTime)
	case m.versionNow == "":
		m.failFor(campaign.Unverified, "The device reports neither a result nor a version (%s). It is not known whether it installed the package.", m.VersionPath())
	case m.isOtherPackage(m.device):
		m.failFor(campaign.Unverified, "The device reports no result, and /3/0/3 contains the version of %s. "+
			"It is not known whether the device installed the package.", m.device.firmwareName)
	default:
		m.failFor(campaign.OldVersion, "After the installation, the device still runs the old firmware %s.%s", m.versionNow, m.versionAdvice())
	}
}

// notInstalled handles a device that was told to install a package but still reports it as only downloaded. It waits if
// the device may still be working. Otherwise it repeats the request, or fails the job if no attempt or time is left.
func (m machine) notInstalled(r reading) {
	switch {
	case m.isOutOfTime():
		m.fail("The device has downloaded the package and responds to reads, but has not started the installation.")
	case m.mayBeExecuting(lateAfter):
		m.awaitInstallation()
	case !m.mayHoldPackage(r):
		m.fail("The device holds a different package, and has not installed the package of this update.")
	case m.executes < m.maxTries(maxExecutes):
		m.execute(r)
	case m.refusal != coap.Empty:
		m.fail("The device has downloaded the package, but rejected the installation: "+
			"it responded with %s to an Execute of %s.", m.refusal, m.path(m.layout().install))
	default:
		m.fail("The device has downloaded the package and accepted the Execute request twice, but has not installed the package.")
	}
}

// refusedWithoutPackage restarts the transfer after the device refused to install a package that it no longer has. If
// the job was cancelled, it ends the job instead.
func (m machine) refusedWithoutPackage() {
	if m.stopped {
		m.failFor(campaign.Withdrawn, "Cancelled. %s", msgcode.PackageLost.Text())
		return
	}
	m.retryLostPackage()
}

// handleDeferral handles a device that has deferred the installation. The job repeats Execute every hour, and
// fails once the maximum deferral period has passed.
func (m machine) handleDeferral(r reading) {
	if m.deferred.IsZero() {
		m.deferred = m.now
	}
	if limit := cmp.Or(r.maxDefer, defaultDefer); m.now.Sub(m.deferred) > limit {
		m.result = resultDeferred
		m.fail("%s The installation has been deferred for more than %s.", m.resultText(resultDeferred), formatRoughDuration(limit))
		return
	}
	m.Stage = Ready
	m.executes = 0
	m.resultBefore = resultDeferred
	m.watchReady(r)
}

// installed handles a device that reports a completed installation. For firmware and firmware components, it normally
// starts the period in which the job watches for a rollback. A software package succeeds as soon as it is active with
// the expected version.
func (m machine) installed(r reading) {
	if m.kind == componentKind && !m.componentsRun(r) || m.kind == packageKind && !m.packageRuns(r) {
		return
	}
	m.enter(reportPhase)
	if m.overdue || m.device.Probation == 0 || m.kind == packageKind {
		m.end(Done, "%s", m.successText(m.device))
		return
	}
	m.Stage, m.registers, m.resultBefore, m.versionInstalled = Probation, 0, m.last.result, m.versionNow
	m.progress()
	m.read(m.device.Probation)
}

// watchProbation checks that newly installed firmware keeps running during the verification period. The update fails if
// the device rolls back or keeps restarting. It succeeds when the period ends.
func (m machine) watchProbation(r reading) {
	left := m.began[reportPhase].Add(m.device.Probation).Sub(m.now)
	switch other, strays := m.componentWithWrongVersion(r); {
	case strays && other.version != "":
		m.failItem(other.name, campaign.Rollback, fmt.Sprintf("The device installed the component, but then rolled back to %s.", other.version))
	case m.hasRolledBack():
		m.failFor(campaign.Rollback, "The device installed %s, but then rolled back to %s.", cmp.Or(m.versionInstalled, m.Package.Version), m.versionNow)
	case r.result == resultNotInstalled && r.result != m.resultBefore:
		m.result = r.result
		m.fail("The device first reported success, but later reported a failure. %s%s", m.resultText(r.result), m.versionRemark())
	case m.registers >= maxRegisters:
		m.failFor(campaign.BootLoop, "The device installed the package, but keeps restarting: "+
			"it has registered %d times since the installation.", m.registers)
	case left <= 0 || m.idle >= m.device.Probation:
		m.end(Done, "%s", m.successText(m.device))
	default:
		m.read(left)
	}
}

// silenceLimit returns the time at which the job ends even if the device stays silent, or the zero time
// if the current stage has no such limit.
func (j *Job) silenceLimit() time.Time {
	switch j.Stage {
	case Install:
		return j.began[installPhase].Add(silentAfter)
	case Probation:
		return j.began[reportPhase].Add(silentAfter)
	}
	return time.Time{}
}

// FailureCode returns a machine-readable code for the job's failure. It returns msgcode.DeviceSilent if the job has
// failed because the device went silent during the installation, and "" in all other cases.
func (j *Job) FailureCode() msgcode.Code {
	if j.Stage == Failed && j.overdue {
		return msgcode.DeviceSilent
	}
	return ""
}

// IsOverdue reports whether an update's failure message says that the device went silent during the installation. Such
// a failure is provisional, and is corrected if the device returns. Callers that have the job should use
// [Job.FailureCode] instead.
func IsOverdue(failure string) bool {
	return msgcode.OfFailure("", failure) == msgcode.DeviceSilent || strings.HasPrefix(failure, msgcode.DeviceSilent.Text())
}

// endAfterSilence ends an update that has timed out waiting for the device. The update succeeds if the device had
// already confirmed the installation, and fails otherwise.
func (m machine) endAfterSilence() {
	if m.Stage == Probation {
		m.end(Done, "%s The device has not responded since then.", m.successText(m.device))
		return
	}
	if m.now.Sub(m.lastRead) <= 2*lateAfter {
		m.fail("The device did not finish the installation within %s (state %d).%s", formatRoughDuration(silentAfter), m.last.state, m.versionRemark())
		return
	}
	m.failFor(campaign.Silence, "%s at %s.", msgcode.DeviceSilent.Text(), formatTime(m.began[installPhase]))
	// Mark the job so that the outcome can be corrected when the silent device contacts the server again.
	m.overdue = true
	m.errors = 0
	m.read(0)
}
