package firmware

import (
	"time"

	"dormouse/codec/coap"
)

// Anjay Lite stays in state 0 during a push, and appends each block to the bytes that it already has.
// After 50 s without a block it forgets the transfer, but keeps the bytes. It then treats any block as
// a first block, and responds with 5.03 to every following block except block 1. So state 0 does not
// mean that a device is empty, and a 2.31 response after a gap does not mean that the block was stored
// at the right position.
//
// A push therefore continues after a gap only if the device proves that it knows its position: it
// reports state 1, or it accepts two more consecutive blocks in less time than a gap.
//
// Other devices forget a transfer sooner. They reveal this by accepting a block late and responding
// with 5.03 to the next block.

// pushGap is the time without a confirmed block after which a device may have forgotten a push.
const pushGap = 45 * time.Second

const lostPlaceText = "The push was interrupted, and the device may have lost track of how much of the package it has received."

// doubt tracks whether a device may have lost its position in the firmware image after a pause in a push.
// Each value names the evidence that is still needed to trust the transfer again. The values are stored, so
// they must not change.
type doubt uint8

const (
	noDoubt        doubt = iota
	needsOneBlock        // the device has accepted one block promptly and must accept another
	needsTwoBlocks       // the device may have stored a block twice or missed a block
	needsState           // the device may have stored block 0 twice, which later blocks cannot reveal
)

// HasLeftover reports whether an interrupted transfer may have left a partial firmware image on the device that its
// reported state does not reveal. The next update must clear that image first.
func (j *Job) HasLeftover() bool { return j.leftover || j.kind == firmwareKind && j.pushBrokeOff() }

// pushBrokeOff reports whether the device may hold image blocks from the current transfer attempt even though it
// reports being idle.
func (j *Job) pushBrokeOff() bool {
	return j.delivery == byPush && j.offered > 0 && !j.started && !j.cleared
}

// mayHoldPartialImage reports whether a device that claims to be idle needs a reset, because it may hold part of an
// image from an interrupted transfer.
func (j *Job) mayHoldPartialImage() bool {
	// Software packages (object 9) are excluded, because they cannot be reset in state 0.
	return j.kind == firmwareKind && j.leftover || j.kind != packageKind && j.pushBrokeOff()
}

// noteCleared records that the device holds no hidden partial image from an interrupted transfer. From then on, the job
// trusts an idle device to be empty.
func (j *Job) noteCleared() {
	j.leftover = j.leftover && j.kind != firmwareKind
	j.cleared = true
}

// resetAnswered handles the response to a request that resets the device's update state or prepares a software package.
// It schedules a Read to check the effect.
func (m machine) resetAnswered(a Answer) {
	// A device that permanently rejects a reset through the Package resource is assumed never to keep a partial image
	// in state 0 (idle).
	clears := a.Code.IsSuccess() || m.step == ResetByPackage && a.Code.Class() == 4 && a.Code != coap.TooManyRequests
	if clears && m.resetTarget() == m.target {
		m.noteCleared()
	}
	m.resets++
	m.progress()
	// The state is always read back, because Zephyr mistakes the single zero byte that a reset writes for an image.
	if m.kind == packageKind {
		m.packageStepAnswered(a)
	} else {
		m.read(settleTime)
	}
}

// HasGap reports whether at least pushGap has passed since the device last confirmed a block of the pushed image. After
// such a pause, the device may have forgotten its position in the image.
func (j *Job) HasGap(now time.Time) bool { return now.Sub(j.rate.at) >= pushGap }

func (m machine) afterGap() bool { return m.HasGap(m.now) }

// maySkipBlock reports whether the device's copy of the image may be missing a block. This can happen when the job
// sends a block before the earlier ones are confirmed.
func (m machine) maySkipBlock() bool {
	return m.offered > m.bytes+int64(m.blockSize) && (m.bytes == 0 || m.afterGap())
}

// updateDoubt reassesses, after an accepted block, whether the device may have lost its position in the image. It
// reports whether there is a new reason to suspect this, such as a long pause. Call it before adding the block to
// m.bytes.
func (m machine) updateDoubt(repeated bool) (raised bool) {
	switch {
	case m.started:
	case m.bytes == 0 && (repeated && m.afterGap() || m.errors > 0): // a busy device may have received a stray block
		m.doubt = needsState
		raised = true
	case m.bytes > 0 && m.afterGap(), m.maySkipBlock():
		m.doubt = max(m.doubt, needsTwoBlocks)
		raised = true
	case m.doubt == noDoubt, m.doubt == needsState:
	case m.now.Sub(m.rate.at) < pushGap/2:
		m.doubt--
	default:
		m.doubt = needsTwoBlocks
	}
	return raised
}

// doubtPosition pauses an image transfer and schedules a Read to check that the device still knows its position in the
// image. It is used when a 5.03 response could mean either that the device is busy or that it has forgotten the
// transfer.
func (m machine) doubtPosition() {
	m.tookLate = false
	// An earlier report of state 1 (downloading) no longer counts, because the device may have forgotten the transfer
	// since.
	m.started = false
	m.doubt = needsTwoBlocks
	m.read(errorPauses[0])
	m.waitFor("The device responded to a block with 5.03. It is either busy or has lost track of the transfer.")
}

// FirstBlockAnswered is the event that reports a 2.31 (Continue) response to the first block of a firmware image. Late
// in a transfer, it reveals that a delayed duplicate of that block has reached the device.
//
// Such a duplicate corrupts the image on the Wakaama LwM2M client. That client keeps only the first block, although it
// acknowledges the rest.
type FirstBlockAnswered struct{}

func (FirstBlockAnswered) apply(m machine) {
	if m.Exclusive() && !m.started && m.bytes > int64(m.blockSize) {
		m.doubt = needsState
	}
}

// pushIsIntact reports whether the whole image has been sent and the device can be trusted to have
// stored each block exactly once.
func (m machine) pushIsIntact() bool {
	return m.offered == m.Image.Size && (m.started || m.doubt == noDoubt && !m.maySkipBlock())
}

// busyDuringPush handles a device that answers a Read with 5.03 (Service Unavailable) while it receives an image. The
// transfer continues, or restarts if the device may have lost its position in the image.
func (m machine) busyDuringPush() {
	if !m.started && (m.doubt == needsState || m.registers > 0) {
		m.retry(lostPlaceText, 0)
		return
	}
	// Both Anjay and Anjay Lite respond that way while they wait for a block.
	m.plan(WriteBlock, 0)
}
