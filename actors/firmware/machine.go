package firmware

import (
	"fmt"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/coap"
)

// machine combines a job with the current time and the device's information while the job handles one
// event.
type machine struct {
	*Job
	now    time.Time
	device *Device
}

const (
	// settleTime is how long a device is given to act on a write before its state is read back.
	settleTime = time.Second
	// pollEvery is the longest pause between two Reads of the device's state during a transfer. It also caps
	// how much one pause adds to the job's time without progress (Job.idle), so that a device's long sleep
	// does not use up the time limits.
	pollEvery = time.Minute
)

// errorPauses lists the delays before successive retries of a request to a busy device. The last delay outlasts the 300
// s for which the Anjay LwM2M client waits for an interrupted transfer to continue.
var errorPauses = [...]time.Duration{5 * time.Second, 15 * time.Second, time.Minute, 310 * time.Second}

// installErrorPauses lists the delays before successive retries of a failed Read while a device installs an update. The
// job may wait for a day, so the delays are long enough to allow at most five Reads per hour. That includes an extra
// Read when the device registers.
var installErrorPauses = [len(errorPauses)]time.Duration{10 * time.Second, time.Minute, 10 * time.Minute, 50 * time.Minute}

// plan schedules step s as the job's next request, to be sent once the given delay has passed.
func (m machine) plan(s Step, after time.Duration) {
	m.step = s
	m.sent = Sent{}
	m.due = time.Time{}
	m.waiting = ""
	if after > 0 {
		m.due = m.now.Add(after)
	}
}

// read schedules a Read of the device's update status after the given delay. If the firmware version may have changed,
// the version is read first.
func (m machine) read(after time.Duration) {
	transfers := m.Stage == Push || m.Stage == Pull
	switch {
	case m.mayHaveRun():
		m.plan(ReadVersion, after)
	case m.kind != firmwareKind && m.Stage == Check && !m.surveys() && m.device.minBattery > 0:
		m.plan(ReadBattery, after)
	case m.kind != firmwareKind, m.Stage == Reset, m.Stage == Cancelled, transfers && m.registers == 0:
		// Components and packages need no separate Read of the version, because their objects include it.
		m.plan(ReadObject, after)
	default:
		m.plan(ReadVersion, after)
	}
}

// poll schedules a Read for a device that might not send notifications. The delay grows with the time
// without progress, from settleTime to pollEvery.
func (m machine) poll() { m.read(min(max(m.idle, settleTime), pollEvery)) }

// readNow makes a scheduled Read due immediately, unless the Read was delayed because of an error.
func (m machine) readNow() {
	if !m.step.writes() && m.errors == 0 && m.resolved {
		m.due = time.Time{}
	}
}

// progress records that the update has made progress, which restarts the time limit for the current
// wait.
func (m machine) progress() {
	m.idle = 0
	m.lastRead = m.now
}

// waitFor sets the message that tells users why the job is pausing. Call it after scheduling the next request, because
// scheduling clears the message.
func (m machine) waitFor(format string, args ...any) { m.waiting = fmt.Sprintf(format, args...) }

// enter records the current time as the start of phase p, unless that phase has already begun.
func (m machine) enter(p phase) {
	if m.began[p].IsZero() {
		m.began[p] = m.now
	}
}

// end records the outcome s for the current package, with a formatted message for users. After a success, a
// multi-package update continues with its next package.
func (m machine) end(s Stage, format string, args ...any) {
	m.plan(None, 0)
	switch text := strings.TrimSpace(fmt.Sprintf(format, args...)); {
	case m.Stage == Cancelled:
		m.clearNext() // a cancelled job merely stops trying to clear this package
	case m.list != nil:
		m.endItem(s, text)
	default:
		m.conclude(s, text)
	}
}

// conclude ends the whole job with outcome s and the given message for users. Any remaining packages are skipped.
func (m machine) conclude(s Stage, verdict string) {
	m.plan(None, 0)
	m.Stage = s
	m.ended = m.now
	m.overdue = false
	m.Verdict = verdict
}

func (m machine) fail(format string, args ...any) { m.failFor(m.usualCause(), format, args...) }

func (m machine) failFor(cause campaign.Cause, format string, args ...any) {
	m.cause = cause
	m.end(Failed, format, args...)
}

// versionRead handles the response to a Read of the version resource. A device that reports no version
// is not an error.
func (m machine) versionRead(a Answer) {
	if a.Code == coap.ServiceUnavailable && !m.Exclusive() {
		m.readFailed("the device responded with 5.03")
		return
	}
	m.versionNow = ""
	if len(a.Nodes) > 0 {
		m.versionNow = text(a.Nodes[0].Value)
	}
	m.plan(ReadObject, 0)
	if !m.endIfVersionChanged(a) && m.Stage == Check {
		m.checkVersion()
	}
}

// objectRead parses the device's response to a Read of its update status, and decides the job's next step from it.
func (m machine) objectRead(a Answer) {
	all := parseReadings(m.kind, a.Nodes)
	whole := a.Fault == "" && a.Code.IsSuccess() || a.Code == coap.NotFound && m.mayHaveNoInstances()
	if whole && (!m.provesAbsence(a, all) || !m.followInstances(all)) {
		return
	}
	r, ok := all.of(m.instance)
	r.all = all
	switch {
	case whole && m.surveys():
		if m.showsStates(a.Nodes) {
			m.survey(all)
		}
	case ok, whole && m.removes(): // an instance may disappear together with its package
		m.decide(r)
	default:
		m.objectUnreadable(a)
	}
}

// decide records the update state r that was read from the device, and passes it to the handler of the job's
// current stage.
func (m machine) decide(r reading) {
	if !m.lastRead.IsZero() {
		m.idle += min(max(m.now.Sub(m.lastRead), 0), pollEvery)
	}
	r.settled = r.state == m.last.state && r.result == m.last.result
	if m.kind != firmwareKind {
		m.versionNow = r.version
		r.settled = true
	}
	m.last.state = r.state
	m.last.result = r.result
	m.lastRead = m.now
	m.errors = 0
	m.cutOffs = 0
	if r.state != stateIdle && (m.Stage != Push || r.state != stateDownloading) {
		m.noteCleared()
	}
	switch {
	case r.state > stateUpdating:
		m.fail("The device reports state %d, which is not defined for object %d.", r.state, m.layout().object)
	case m.isFollowUp():
		m.followUp(r)
	case m.onlyActivates() && m.Stage == Check:
		m.watchActivation(r)
	case m.endIfRunSinceBackup(r):
	case m.removes():
		m.watchRemoval(r)
	case m.Stage == Check, m.Stage == Reset:
		m.check(r)
	case m.Stage == Push, m.Stage == Pull:
		m.watchTransfer(r)
	case m.Stage == Ready:
		m.watchReady(r)
	case m.Stage == Install, m.overdue:
		m.verify(r)
	case m.Stage == Probation:
		m.watchProbation(r)
	case r.state == stateDownloading, r.state == stateDownloaded, m.mayHoldPartialImage():
		m.reset(r) // the job was cancelled, so clear the package
	default:
		m.clearNext()
	}
}

// objectUnreadable handles a response from which the device's update state cannot be determined. It retries if the
// device is busy, and otherwise ends the job.
func (m machine) objectUnreadable(a Answer) {
	switch {
	case a.Code == coap.ServiceUnavailable && m.Exclusive() && m.refusal == coap.Empty:
		m.busyDuringPush()
	case a.Code.Class() == 5, a.Code == coap.TooManyRequests:
		m.readFailed("the device responded with " + a.Code.String())
	case m.Stage >= Install && m.Stage != Cancelled && m.bootedOtherImage():
		m.failForOtherImage()
	case m.kind == firmwareKind && m.Stage >= Install && m.Stage != Cancelled && m.ChangedVersion():
		m.end(Done, "%s The new firmware does not expose /5/0.", m.successText(m.device))
	case a.Fault != "":
		m.fail("The device's response to a Read of %s cannot be decoded: %.200s.", m.readPath(), a.Fault)
	case a.Code.IsSuccess():
		m.fail("The device's firmware object does not report an update state (%s).", m.path(m.layout().state))
	case a.Code == coap.NotFound && m.kind != firmwareKind:
		m.fail("The device lists instances of %s, but responds with %s to a Read of that object.", m.readPath(), a.Code)
	default:
		m.fail("The device rejected a Read of %s with %s.", m.readPath(), a.Code)
	}
}

// maxCutOffs is how many times a device may register again instead of answering a Read before this counts as a failure.
// The limit is high because some sleeping devices register at every wake-up, and a poor link can cause several
// interruptions in a row.
const maxCutOffs = 15

// readCutOff records that a Register arrived instead of the response to a Read. After maxCutOffs such
// events, each further one counts as a failed Read.
func (m machine) readCutOff() {
	if m.cutOffs < maxCutOffs {
		m.cutOffs++
		return
	}
	m.readFailed("the device registered again instead of responding")
}

// readFailed schedules a retry of a failed Read, with a delay that grows on each failure. It fails the job when no
// retries are left.
func (m machine) readFailed(why string) {
	path := m.request().Path
	pauses := errorPauses
	if !m.silenceLimit().IsZero() {
		// After Execute, a deadline limits the retries instead of a count, because a device may take a long time to
		// install.
		pauses = installErrorPauses
	} else if m.errors >= len(pauses) {
		m.fail("The server could not read %s from the device: %s.", path, why)
		return
	}
	m.read(pauses[min(m.errors, len(pauses)-1)])
	m.errors++
	m.waitFor("The device is busy (%s). The Read of %s will be retried.", why, path)
}
