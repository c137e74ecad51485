package firmware

import (
	"time"

	"dormouse/codec/coap"
)

// A device may accept an Execute immediately and do the work afterwards, or respond that it is busy.
// The job then waits for the device. It neither repeats the request immediately nor treats the delay as
// a failure.

const (
	// stepPatience is how long a device may take to uninstall or activate a package after it has
	// accepted the request.
	stepPatience = rebootWithin
	// resetPatience is how long a device may take to discard a package that is not installed.
	resetPatience = time.Minute
)

func isBusy(code coap.Code) bool {
	return code == coap.ServiceUnavailable || code == coap.TooManyRequests
}

// maxTries returns how many times the current request may be sent. The argument is the normal limit, which may be
// raised if the device last responded that it is busy.
func (m machine) maxTries(usual int) int {
	if isBusy(m.refusal) {
		// Allow one retry for each delay in errorPauses.
		return max(usual, len(errorPauses)+1)
	}
	return usual
}

// pauseAfter returns how long to wait before reading a device's state after it answered a write with the given code. If
// the code means that the device is busy, the delay grows with the attempt number n, which starts at 1.
func pauseAfter(code coap.Code, n int) time.Duration {
	if isBusy(code) && n <= len(errorPauses) {
		return errorPauses[n-1]
	}
	return settleTime
}

// packageStepAnswered handles the response to a request that prepares or activates a software package. It records
// whether the device refused, and schedules a Read of the package's state. An error does not count as a refusal if the
// device may be carrying out an earlier copy of the request.
func (m machine) packageStepAnswered(a Answer) {
	pause := pauseAfter(a.Code, m.resets)
	isRepetition := !isBusy(a.Code) && (a.Repeated || m.resets > 1 && m.refusal == coap.Empty)
	switch {
	case a.Code == coap.Created, a.Code.IsSuccess() && m.step != Create:
		m.refusal = coap.Empty
	case isRepetition && (m.step == MakeWay || m.step == Activate && a.Code.Class() == 4): // the device may reject a repeat because it has already begun
		m.refusal = coap.Empty
	case m.step == MakeWay: // it may still be carrying out the Uninstall of a cancelled update
		m.refusal = a.Code
		pause = max(pause, errorPauses[0])
	default:
		m.refusal = a.Code
	}
	m.read(pause)
}

// mayBeWorking reports whether the device may still be carrying out a software management request that it accepted. The
// given time limit counts only the time that the device is awake.
func (m machine) mayBeWorking(limit time.Duration) bool {
	return m.kind == packageKind && m.resets > 0 && m.refusal == coap.Empty && m.idle < limit
}

// mayBeExecuting reports whether the device may still be carrying out an installation or removal that it accepted. The
// wait normally ends after the given duration, or when the device registers again.
func (m machine) mayBeExecuting(within time.Duration) bool {
	// A Register suggests that the device has restarted, but some devices register whenever they wake. After the last
	// permitted Execute of a software package, the job therefore waits a while despite a Register.
	isLastChance := m.kind == packageKind && m.executes >= maxExecutes && m.now.Sub(m.began[installPhase]) < stepPatience
	return m.accepted && (m.mayReboot(within) || isLastChance)
}
