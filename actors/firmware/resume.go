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

// HasLeftover reports whether the device's Firmware Update object (5) may hold part of an image from an interrupted
// push, although its State resource does not show that. The next update must then reset the object first.
func (j *Job) HasLeftover() bool { return j.leftover || j.kind == firmwareKind && j.pushBrokeOff() }

// pushBrokeOff reports whether the current attempt has pushed blocks that the device may hold without showing that in
// its update state.
func (j *Job) pushBrokeOff() bool {
	return j.delivery == byPush && j.offered > 0 && !j.started && !j.cleared
}

// mayHoldPartialImage reports whether the object instance being updated may hold part of an image from an interrupted
// push, even though it reports state 0 (idle). Such an instance needs a reset. The result is always false for
// software packages (object 9), because they cannot be reset in state 0.
func (j *Job) mayHoldPartialImage() bool {
	return j.kind == firmwareKind && j.leftover || j.kind != packageKind && j.pushBrokeOff()
}

// noteCleared records that the job no longer suspects a hidden partial image from an interrupted push. Either
// the device holds no image data, or its update state reveals the data that it holds.
func (j *Job) noteCleared() {
	j.leftover = j.leftover && j.kind != firmwareKind
	j.cleared = true
}

// resetAnswered handles the response to a request that resets the update object or prepares a software
// package. It reads the state back, because Zephyr mistakes the single zero byte that a reset writes for an
// image. If a device permanently rejects that write, the job assumes that the device never keeps a partial
// image in state 0 (idle).
func (m machine) resetAnswered(a Answer) {
	clears := a.Code.IsSuccess() || m.step == ResetByPackage && a.Code.Class() == 4 && a.Code != coap.TooManyRequests
	if clears && m.resetTarget() == m.target {
		m.noteCleared()
	}
	m.resets++
	m.progress()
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

// maySkipBlock reports whether the pushed image may have a hole. The job sometimes sends a block although
// earlier blocks are unconfirmed, and the device may have accepted this block without having received those.
func (m machine) maySkipBlock() bool {
	return m.offered > m.bytes+int64(m.blockSize) && (m.bytes == 0 || m.afterGap())
}

// updateDoubt is called when the device has accepted a block of a push. It updates m.doubt, the suspicion
// that the device has lost its position in the image, and reports whether a new suspicion has arisen. It must
// be called before the block is added to m.bytes.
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

// doubtPosition handles an ambiguous 5.03 response to a pushed block: the device may be busy, or may have lost
// its position in the image. The job requires new evidence that the device still has its position. An earlier
// report of state 1 (downloading) is disregarded, because the device may have forgotten the transfer since.
func (m machine) doubtPosition() {
	m.tookLate = false
	m.started = false
	m.doubt = needsTwoBlocks
	m.read(errorPauses[0])
	m.waitFor("The device responded to a block with 5.03. It is either busy or has lost track of the transfer.")
}

// FirstBlockAnswered is the event that reports a 2.31 (Continue) response to block 0 of a push. If later
// blocks have already been confirmed, the response means that a delayed duplicate of block 0 has reached the
// device. This corrupts the image on Wakaama, which restarts the transfer, acknowledges but discards all
// further blocks, and treats block 0 alone as the image.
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

// busyDuringPush handles a 5.03 response to a Read during a push. Both Anjay and Anjay Lite respond
// that way while they wait for a block, so the push continues unless the device may have lost its
// position.
func (m machine) busyDuringPush() {
	if !m.started && (m.doubt == needsState || m.registers > 0) {
		m.retry(lostPlaceText, 0)
		return
	}
	m.plan(WriteBlock, 0)
}
