package firmware

import (
	"fmt"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/internal/util/msgcode"
)

// retryPauses lists the delays before the successive retries of a transfer after a lost connection. A
// contact from the device ends a delay early.
var retryPauses = [...]time.Duration{5 * time.Second, 30 * time.Second, 2 * time.Minute}

const (
	maxRetries = len(retryPauses)
	// resultPatience is how long a device may take to report the result of a step.
	resultPatience = 30 * time.Second

	restartedText = "The device restarted and lost the download."
)

// watchTransfer decides the job's next step from the update state r that the device reported during a push or
// a download.
func (m machine) watchTransfer(r reading) {
	if r.result == resultNone {
		m.resultBefore = resultNone
	}
	switch {
	case m.transferFailed(r):
		m.handleResult(r)
	case m.installsByItself(r) && (m.mayHoldPackage(r) || m.Stage == Push && m.offered == m.Image.Size):
		m.becomeInstall()
		m.verify(r)
	case r.state == stateUpdating:
		m.fail("The device reports that it is installing (state 3), although it has not received the whole package.")
	case r.state == stateDownloaded && m.mayHoldPackage(r):
		m.recordServedBytes(m.Image.Size) // the serving node's last progress report may still be on its way
		m.Stage = Ready
		m.bytes = m.Image.Size
		m.enter(checkPhase)
		m.execute(r)
	case r.state == stateDownloaded && m.Stage == Push && m.offered == m.Image.Size:
		m.retry(lostPlaceText, 0)
	case r.state == stateDownloaded:
		m.retry("The device reports a downloaded package (state 2) that is not the package that the server sent.", 0)
	case m.Stage == Push:
		m.watchPush(r)
	default:
		m.watchPull(r)
	}
}

// mayHoldPackage reports whether the complete package on the device can be assumed to be the one from the current
// transfer attempt.
func (m machine) mayHoldPackage(r reading) bool {
	if m.delivery == byPush {
		return m.pushIsIntact()
	}
	// Some devices report their URI truncated or not at all.
	return strings.HasPrefix(m.uri, r.uri)
}

// installsByItself reports whether the device's update state r shows that it has begun or finished installing the
// package without an Execute from the server. Devices may install automatically after a download (see /5/0/14).
func (m machine) installsByItself(r reading) bool {
	return r.state == stateUpdating || r.installed || r.state == stateIdle && m.ChangedVersion()
}

// transferFailed reports whether the result code in the device's status r means that the current transfer attempt has
// failed.
func (m machine) transferFailed(r reading) bool {
	switch {
	case r.result <= resultInstalled || r.result == resultDeferred:
		return false
	case r.result != m.resultBefore:
		return true
	case r.state != stateIdle || r.result == resultNotInstalled || r.result == resultCancelled:
		return false
	}
	// The device showed the same code before the attempt. It may be stale, so it counts only once the attempt is
	// clearly over.
	return m.refusal != coap.Empty || m.started || m.delivered() || m.uriTaken && m.idle >= resultPatience
}

// handleResult handles a failure code that the device reported during a transfer. It retries, possibly
// with another delivery method, if that may help, and otherwise fails the job.
func (m machine) handleResult(r reading) {
	if m.delivered() || m.refusal != coap.Empty && m.refusal != coap.ServiceUnavailable {
		m.noteCleared() // the device has ended the transfer itself
	}
	m.result = r.result
	why := m.resultText(r.result) + r.conflictRemark()
	switch r.result {
	case resultNoMemory:
		m.blockSize = min(m.blockSize, 256)
		m.excludePulls(r)
		m.retryOnce(why)
	case resultDamaged:
		m.retryOnce(why)
	case resultConnectionLost:
		m.avoidUnreachable(r)
		m.retry(why, m.retryPause())
	case resultBadURI:
		m.preferPush(r, why+m.uriRemark())
	case resultBadProtocol:
		m.otherDelivery(r, why)
	case resultConflict:
		if m.kind == componentKind && m.canClearConflict(r) {
			m.retryOnce(why)
		} else {
			m.fail("%s", why)
		}
	default:
		m.fail("%s", why)
	}
}

// avoidUnreachable rules out the current download protocol if none of the device's requests reached this server. It
// keeps the protocol if there is no other way to deliver the package.
func (m machine) avoidUnreachable(r reading) {
	if m.Stage != Pull || m.delivery == byForeignURL || m.bytes > 0 {
		return
	}
	m.excluded |= m.delivery.bit()
	if d, _ := m.chooseDelivery(r); d == noDelivery {
		m.excluded &^= m.delivery.bit()
	}
}

// retryOnce retries the transfer the first time that the device reports the failure code in m.result,
// and fails the job the second time.
func (m machine) retryOnce(why string) {
	if m.retried&(1<<m.result) != 0 {
		m.fail("%s This happened twice.", why)
		return
	}
	m.retried |= 1 << m.result
	m.retry(why, 0)
}

func (m machine) retryPause() time.Duration { return retryPauses[min(m.retries, maxRetries-1)] }

// retry restarts the transfer after the given delay, and records the given reason for the restart. It fails the job
// instead if no retries are left.
func (m machine) retry(why string, after time.Duration) {
	if m.retries == maxRetries {
		m.fail("%s The server gave up after %d attempts.", why, m.attempts)
		return
	}
	m.retries++
	m.beginAgain(why, after)
}

// retryLostPackage restarts the transfer at once, because the device has lost a package that it had received.
func (m machine) retryLostPackage() {
	m.retry(msgcode.PackageLost.Text(), 0)
	if m.Stage == Retry {
		m.lastFailure.code = msgcode.PackageLost
	}
}

// beginAgain restarts the transfer after the given delay, without counting the restart against
// maxRetries.
func (m machine) beginAgain(why string, after time.Duration) {
	m.Stage = Retry
	m.lastFailure = failure{text: why}
	m.deferred = time.Time{}
	m.errors = 0
	clear(m.began[checkPhase:])
	m.progress()
	m.read(after)
	if after > 0 {
		m.waiting = fmt.Sprintf("Waiting before retry %d of %d.", m.retries, maxRetries)
	}
}

// otherDelivery restarts the transfer with the next delivery method, for example CoAP instead of HTTP. If no method is
// left, it fails the job with the given message.
func (m machine) otherDelivery(r reading, why string) {
	m.excluded |= m.delivery.bit()
	if d, _ := m.chooseDelivery(r); d == noDelivery {
		m.fail("%s%s", why, m.plainRemark(r))
		return
	}
	m.beginAgain(why, 0)
}

// preferPush restarts a failed download as a push, in which the server writes the image to the device. It is for
// failures that would probably affect every download protocol. If the device accepts no push, the job tries the next
// protocol, or fails if none is left.
func (m machine) preferPush(r reading, why string) {
	m.excludePulls(r)
	m.otherDelivery(r, why)
}

// excludePulls rules out all download protocols for later attempts, provided that the package can be pushed to the
// device instead.
func (m machine) excludePulls(r reading) {
	if pushes, _ := m.methods(r); pushes {
		m.excluded |= byPush.bit() - 1
	}
}
