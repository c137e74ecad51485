package coaptcp

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"dormouse/codec/coap"
)

// frameTimeout is how long a client may take from the first byte of a frame to its last.
const frameTimeout = 30 * time.Second

// frameError is a frame that the server does not accept. Its text is sent to the client.
type frameError string

func (e frameError) Error() string { return string(e) }

// read passes frames to the relay, and returns when the relay has closed the connection.
func (c *connection) read() {
	var err error
	for isFirst := true; c.awaitRoom(); isFirst = false {
		var frame []byte
		frame, err = c.readFrame(isFirst)
		if err != nil {
			break
		}
		c.takeFrame(frame)
	}
	c.apply(func(r *relay, now time.Time, out *output) {
		why, isBadFrame := errors.AsType[frameError](err)
		switch {
		case isBadFrame:
			r.reject(now, BadFrame, string(why), out)
		case errors.Is(err, os.ErrDeadlineExceeded):
			r.reject(now, Stalled, "a frame was not completed within 30 seconds", out)
		case errors.Is(err, io.EOF): // the client may have closed only its own direction
			r.finishReceiving(now, out)
		case err != nil:
			r.close(now, out)
		}
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.relay.isClosed {
		c.changed.Wait()
	}
}

// takeFrame passes a frame to the relay, and pauses the reader if the connection has used up its turn.
func (c *connection) takeFrame(frame []byte) {
	c.apply(func(r *relay, now time.Time, out *output) {
		queued := r.inbox.len()
		r.fromDevice(now, frame, out)
		if isLocal := r.inbox.len() <= queued; !isLocal || !c.localFrames.add(now) {
			return
		}
		var wait time.Duration
		if !r.isDraining() {
			wait = c.server.turns.reserve(now)
			c.isWaitingTurn = true
			time.AfterFunc(wait, c.beginTurn)
		}
		if r.endpoint != 0 {
			r.inbox.noteHeldBack(now.Add(wait))
		}
	})
}

func (c *connection) beginTurn() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isWaitingTurn = false
	c.changed.Broadcast()
}

// awaitRoom reports whether another frame may be read. It blocks until the connection's turn, while the inbox is full,
// and while much is waiting to be written. A client that sends many Pings at once could otherwise overflow the buffer
// although it reads the Pongs.
func (c *connection) awaitRoom() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.relay.isClosed && c.mustPauseLocked() {
		c.changed.Wait()
	}
	return !c.relay.isEnding()
}

func (c *connection) mustPauseLocked() bool {
	return c.isWaitingTurn && !c.relay.isDraining() || c.relay.inbox.isFull() || len(c.unwritten) > maxUnwritten/2
}

// setReadDeadline changes the deadline, unless it has been set to wake the reader of a closed connection.
func (c *connection) setReadDeadline(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.relay.isClosed {
		_ = c.socket.SetReadDeadline(t)
	}
}

// readFrame reads one frame, which is valid until the next call. It needs no large buffer while it waits for the frame to
// begin.
func (c *connection) readFrame(isFirst bool) ([]byte, error) {
	prefix := c.shortFrame[:1]
	if _, err := io.ReadFull(c.stream, prefix); err != nil {
		return nil, err
	}
	c.setReadDeadline(time.Now().Add(frameTimeout))
	defer c.setReadDeadline(time.Time{})

	prefix = prefix[:coap.FramePrefixLen(prefix[0])]
	if _, err := io.ReadFull(c.stream, prefix[1:]); err != nil {
		return nil, err
	}
	length, err := coap.FrameLen(prefix)
	switch {
	case err != nil:
		return nil, frameError(err.Error())
	case length > maxResponseFrame, length > maxFrame && !c.hasDevice():
		return nil, frameTooLong(length)
	case length > maxFrame:
		prefix = prefix[:len(prefix)+1]
		code := prefix[len(prefix)-1:]
		if _, err := io.ReadFull(c.stream, code); err != nil {
			return nil, err
		}
		if !coap.Code(code[0]).IsResponse() {
			return nil, frameTooLong(length)
		}
	}
	frame := slices.Grow(prefix, int(length)-len(prefix))[:length]
	if _, err := io.ReadFull(c.stream, frame[len(prefix):]); err != nil {
		return nil, err
	}
	if isFirst && !c.path.Secure() && looksLikeTLS(frame) {
		return nil, frameError("this port serves CoAP over TCP without TLS")
	}
	return frame, nil
}

func frameTooLong(length int64) frameError {
	return frameError(fmt.Sprintf("the frame has %d bytes, but the server accepts at most %d; use block-wise transfers", length, maxFrame))
}

func (c *connection) hasDevice() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.relay.endpoint != 0
}

// looksLikeTLS reports whether a frame is really the beginning of a TLS record with a ClientHello.
func looksLikeTLS(frame []byte) bool {
	const handshakeRecord, majorVersion, clientHello = 22, 3, 1
	return frame[0] == handshakeRecord && frame[1] == majorVersion && frame[5] == clientHello
}
