package firmware

import (
	"fmt"

	"dormouse/codec/coap"
)

const (
	maxBlocks = 1 << 20 // RFC 7959 section 2.2
	// maxAhead is the maximum number of consecutive blocks that may be presumed received without
	// confirmation.
	maxAhead = 8
)

// blockRange returns the byte range [from, to) of the image that the next block carries.
func (j *Job) blockRange() (from, to int64) {
	from = j.bytes + int64(j.ahead*j.blockSize)
	return from, min(from+int64(j.blockSize), j.Image.Size)
}

func (j *Job) block() coap.Block {
	from, to := j.blockRange()
	return coap.Block{Num: uint32(from / int64(j.blockSize)), More: to < j.Image.Size, SZX: coap.SZXFor(j.blockSize)}
}

func (m machine) nextBlock() {
	if m.Image.Size > maxBlocks*int64(m.blockSize) {
		m.fail("The package is too large to be pushed in blocks of %d bytes.", m.blockSize)
		return
	}
	m.plan(WriteBlock, 0)
}

// blockSent records that the current block has been sent. Its token is reused for all later blocks,
// because some clients identify a transfer by the token.
func (m machine) blockSent(token string) {
	_, to := m.blockRange()
	m.token = token
	m.repeated = to <= m.offered
	m.offered = max(m.offered, to)
}

// blockAnswered handles the device's response to one block of a firmware image. It normally schedules the next block.
// If it is unclear what the device has received, it reads the device's state instead.
func (m machine) blockAnswered(a Answer) {
	sent := m.block()
	repeated := a.Repeated || m.repeated
	busy := a.Code == coap.ServiceUnavailable
	early := sent.More && a.Code.IsSuccess() && a.Code != coap.Continue && a.Block == nil
	switch {
	case repeated && sent.More && m.ahead < maxAhead && (busy || early && m.bytes > 0):
		// The rejection of a retransmitted block is ambiguous, because a client that does not cache responses may have
		// accepted the original. (Anjay then responds with 5.03, and older Zephyr versions with 2.04 and no Block1
		// option.) Send the next block to find out, since both clients reject a block that follows a missing one.
		m.ahead++
		m.nextBlock()
	case early:
		m.staleTransfer()
	case a.Code.IsSuccess() && a.Block != nil && !sent.AnsweredBy(*a.Block):
		m.retry(fmt.Sprintf("The server sent block %d, but the device acknowledged block %d.", sent.Num, a.Block.Num), 0)
	case a.Code.IsSuccess():
		m.blockTaken(a, repeated)
	default:
		m.blockRefused(a, repeated)
	}
}

// blockTaken records that the device has accepted a block of the pushed image, and schedules the next block.
// It schedules a Read instead if the image is complete, or if the device may have lost its position in the
// image.
func (m machine) blockTaken(a Answer, repeated bool) {
	doubted := m.updateDoubt(repeated)
	m.tookLate = m.bytes > 0 && (repeated || m.errors > 0)
	_, to := m.blockRange()
	m.rate.add(m.now, to-m.bytes)
	m.bytes = to
	m.ahead = 0
	m.errors = 0
	m.progress()
	if m.delivered() {
		m.enter(checkPhase)
		m.read(0)
		return
	}
	if a.Block != nil {
		m.blockSize = min(m.blockSize, a.Block.Size())
	}
	if doubted {
		m.read(0)
		return
	}
	m.nextBlock()
}

// blockRefused handles an error response to a block of the firmware image. A busy device normally gets the block again
// later. A request for smaller blocks restarts the transfer. After any other error, the job reads the device's state.
func (m machine) blockRefused(a Answer, repeated bool) {
	if !repeated {
		m.offered, _ = m.blockRange() // the device certainly does not have this block
	}
	m.ahead = 0
	busy := a.Code == coap.ServiceUnavailable || a.Code == coap.TooManyRequests
	switch size := a.wantedSize(); {
	case busy && m.doubt != noDoubt && !m.started:
		m.retry(lostPlaceText, 0)
	case a.Code == coap.ServiceUnavailable && m.tookLate && m.bytes > 0 && m.offered < m.Image.Size:
		m.doubtPosition()
	case busy && m.errors < len(errorPauses) && m.offered < m.Image.Size:
		m.plan(WriteBlock, errorPauses[m.errors])
		m.errors++
		m.waitFor("The device is busy: it responded to a block with %s.", a.Code)
	case a.Code == coap.RequestEntityTooLarge && size < m.blockSize:
		m.blockSize = size
		m.beginAgain(fmt.Sprintf("The device asked for blocks of %d bytes.", size), 0)
	default:
		m.refusal = a.Code
		m.errors = 0
		m.read(0)
	}
}

// wantedSize returns the block size that a 4.13 response asks for (RFC 7959 section 2.9.3), or 1024 if
// it names no size.
func (a Answer) wantedSize() int {
	size := 1024
	if a.Block != nil {
		size = a.Block.Size()
	}
	if a.Size1 >= 16 {
		size = min(size, 16<<coap.SZXFor(a.Size1))
	}
	return size
}

// staleTransfer reboots a device that confuses the current image transfer with an earlier, interrupted one. Only a
// reboot keeps the device from mixing the two images, so the job fails if no reboot is allowed.
func (m machine) staleTransfer() {
	m.lastFailure = failure{text: "The device responded to an intermediate block as if it were the last block. " +
		"Either it still holds an earlier transfer, or it does not support block-wise transfers."}
	if !m.reboot() {
		m.fail("%s Nothing was installed.", m.lastFailure.text)
	}
}

// watchPush continues writing the image to a device whose status r shows no error. It schedules the next block, or
// waits for the device to verify a complete image. If the device has lost the transfer, it starts over.
func (m machine) watchPush(r reading) {
	m.started = m.started || r.state == stateDownloading
	switch {
	case m.refusal != coap.Empty && r.state == stateDownloading && m.offered == m.Image.Size:
		// The device rejected a retransmission and is verifying the image.
		m.bytes = m.Image.Size
		m.refusal = coap.Empty
		m.poll()
	case m.refusal != coap.Empty:
		m.pushRefused(r)
	case r.state == stateIdle && m.registers > 0 && m.offered > 0:
		m.retry(restartedText, 0)
	case r.state == stateIdle && m.offered > 0 && !m.delivered():
		m.retry(lostPlaceText, 0)
	case !m.delivered():
		m.registers = 0
		m.nextBlock()
	case r.state == stateIdle && m.idle >= resultPatience, m.idle >= stallLimit:
		m.retry(fmt.Sprintf("The device accepted the whole package, but remains in state %d with result %d.", r.state, r.result), 0)
	default:
		m.poll()
	}
}

// pushRefused decides, from the error code with which the device rejected a block, whether to retry the
// push or to switch to another delivery method.
func (m machine) pushRefused(r reading) {
	switch code := m.refusal; {
	case code == coap.RequestEntityIncomplete, code == coap.NotFound && m.bytes > 0:
		m.retry(fmt.Sprintf("The device lost the beginning of the package (%s).", code), 0)
	case code.Class() == 5:
		m.retry(fmt.Sprintf("The device responded to a block of the package with %s.", code), m.retryPause())
	case m.kind == packageKind && r.state == stateDownloading && m.bytes == 0 && code == coap.MethodNotAllowed: // see restartPush
		m.retry("The device still holds part of an earlier package.", 0)
	case code == coap.RequestEntityTooLarge:
		m.otherDelivery(r, "The package is too large for the device (4.13).")
	default:
		m.otherDelivery(r, fmt.Sprintf("The device rejected the package with %s.", code))
	}
}
