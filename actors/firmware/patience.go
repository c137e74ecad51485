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

// maxTries returns how many times the current request may be sent. The result is usual, unless the device's last
// response said that it is busy. The limit is then raised, if necessary, to allow one retry for each delay in
// errorPauses.
func (m machine) maxTries(usual int) int {
	if isBusy(m.refusal) {
		return max(usual, len(errorPauses)+1)
	}
	return usual
}

// pauseAfter returns the delay before the next Read after the device has responded to a write for the
// nth time with the given code. The delay grows if the device is busy.
func pauseAfter(code coap.Code, n int) time.Duration {
	if isBusy(code) && n <= len(errorPauses) {
		return errorPauses[n-1]
	}
	return settleTime
}

// packageStepAnswered handles the response to an auxiliary request to the Software Management object (9),
// that is, any request that does not transfer, install or remove a package. It records no rejection in
// Job.refusal if the device may still be carrying out the request.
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

// mayBeWorking reports whether the device may still be carrying out a request to object 9: it has
// accepted the request, and has since been awake for less than limit.
func (m machine) mayBeWorking(limit time.Duration) bool {
	return m.kind == packageKind && m.resets > 0 && m.refusal == coap.Empty && m.idle < limit
}

// mayBeExecuting reports whether the device may still be carrying out an installation or a removal that it
// has accepted. The argument within is the time allowed. A new Register normally ends the wait, because it
// suggests that the device has restarted. Some devices register whenever they wake, however, so after the
// last permitted Execute of a software package the job waits a while despite a Register.
func (m machine) mayBeExecuting(within time.Duration) bool {
	isLastChance := m.kind == packageKind && m.executes >= maxExecutes && m.now.Sub(m.began[installPhase]) < stepPatience
	return m.accepted && (m.mayReboot(within) || isLastChance)
}
