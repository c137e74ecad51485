package firmware

import (
	"fmt"
	"time"

	"dormouse/codec/coap"
)

// Time limits for a download. They count only the time during which the device is awake.
const (
	firstRequestLimit = 5 * time.Minute
	stallLimit        = 15 * time.Minute
	foreignLimit      = 6 * time.Hour // for an external host, where the server cannot see the progress
)

// uriAnswered handles the device's response to the request that gave it the download URI. It schedules a Read to check
// whether the download has started.
func (m machine) uriAnswered(a Answer) {
	m.uriTaken = true
	if !a.Code.IsSuccess() {
		m.refusal = a.Code
	}
	m.progress()
	// The response proves little. Some clients respond with 2.04 and do nothing, and others reject the retransmission
	// of a URI that they have accepted.
	m.read(settleTime)
}

// recordServedBytes records that a node has served the image to the device up to the given byte offset. While the
// download makes progress, the next Read of the device is postponed.
func (m machine) recordServedBytes(bytes int64) {
	bytes = min(bytes, m.Image.Size)
	if m.Stage != Pull || m.delivery == byForeignURL || bytes <= 0 || bytes == m.bytes {
		return
	}
	m.rate.add(m.now, max(bytes-m.bytes, 0))
	m.bytes = bytes
	if bytes > m.offered { // repeatedly restarting the download does not count as progress
		m.offered = bytes
		m.progress()
		if m.due.After(m.now) {
			m.due = m.now.Add(pollEvery)
		}
	}
	if m.delivered() {
		m.enter(checkPhase)
		m.readNow()
	}
}

// watchPull monitors a device that is downloading the image and has reported no error. It keeps polling the device, and
// abandons the attempt if the download never starts or stalls.
func (m machine) watchPull(r reading) {
	if r.state == stateIdle {
		m.watchIdlePull(r)
		return
	}
	m.started = true
	m.uriTaken = true
	m.refusal = coap.Empty
	switch foreign := m.delivery == byForeignURL; {
	case foreign && m.idle >= foreignLimit:
		m.preferPush(r, fmt.Sprintf("The device did not finish the download within %s.%s", formatRoughDuration(foreignLimit), m.uriRemark()))
	case !foreign && m.bytes == 0 && m.idle >= firstRequestLimit:
		m.neverFetched(r)
	case !foreign && m.idle >= stallLimit:
		m.retry(fmt.Sprintf("The download stalled at %d %% (state 1, result %d).", m.percent(), r.result), 0)
	default:
		m.poll()
	}
}

// watchIdlePull handles a device that should be downloading the image but reports that it is idle. Depending on the
// cause, it waits, retries the download or switches to another delivery method.
func (m machine) watchIdlePull(r reading) {
	switch began := m.started || m.bytes > 0; {
	case m.refusal.Class() == 5:
		m.retry(fmt.Sprintf("The device responded with %s when the server wrote the download URI.", m.refusal), m.retryPause())
	case m.refusal != coap.Empty:
		m.otherDelivery(r, fmt.Sprintf("The device rejected the download URI with %s.%s", m.refusal, m.uriRemark()))
	case !m.uriTaken && !began:
		m.registers = 0
		m.plan(WriteURI, 0)
	case m.registers > 0:
		m.retry(restartedText, 0)
	case began && m.idle >= resultPatience:
		// The job has waited before concluding this, because Zephyr briefly shows state 0 and result 0 before it
		// reports a failure.
		m.retry(fmt.Sprintf("The device aborted the download (state 0, result %d).", r.result), 0)
	case m.idle >= firstRequestLimit:
		m.neverFetched(r)
	default:
		m.poll()
	}
}

// neverFetched handles a device that has accepted the download URI but has not started the download. It switches to
// another delivery method, preferably a push, or fails the job if none is left.
func (m machine) neverFetched(r reading) {
	m.preferPush(r, fmt.Sprintf("The device accepted the %s download URI, but did not start the download.%s", m.deliveryName(), m.uriRemark()))
}

// uriRemark returns a warning to append to a message if the download URI is too long for some clients,
// and "" otherwise.
func (j *Job) uriRemark() string {
	if len(j.uri) <= safeURI {
		return ""
	}
	return fmt.Sprintf(" The URI is %d bytes long, and some devices accept only %d bytes.", len(j.uri), safeURI)
}
