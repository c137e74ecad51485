package coaptcp

import (
	"errors"
	"io"
	"os"
	"time"
)

const (
	// maxUnwritten limits the bytes that wait to be written to one connection. It is also the size that is requested for
	// each of the socket's buffers in the kernel.
	maxUnwritten = 16 << 10
	// writeTimeout is how long a client may leave the socket's buffer full.
	writeTimeout = 30 * time.Second
	// lingerTime is how long a client gets to read the last frame before its socket is closed.
	lingerTime = time.Second

	whyNotReading = "the device does not read what the server sends"
)

// queueLocked has the frames of out written. If too much is waiting already, it closes the connection instead.
func (c *connection) queueLocked(now time.Time, out *output) {
	switch {
	case len(out.frames) == 0 || c.isBroken:
	case len(c.unwritten)+len(out.frames) > maxUnwritten:
		c.relay.reject(now, Stalled, whyNotReading, out)
		c.unwritten = nil
		c.isBroken = true
		_ = c.socket.SetWriteDeadline(now) // wakes the writer
	default:
		c.unwritten = append(c.unwritten, out.frames...)
		if !c.isWriting {
			c.isWriting = true
			go c.write() // finish waits for it
		}
	}
}

// write runs until there is nothing more to write.
func (c *connection) write() {
	for frames := c.takeUnwritten(); frames != nil; frames = c.takeUnwritten() {
		_, err := c.stream.Write(frames)
		if err == nil {
			continue
		}
		c.apply(func(r *relay, now time.Time, out *output) {
			c.unwritten = nil
			c.isBroken = true
			if errors.Is(err, os.ErrDeadlineExceeded) {
				r.reject(now, Stalled, whyNotReading, out)
			}
			// After any other error, the reader still takes what has arrived, and then meets the error itself.
		})
	}
}

// takeUnwritten returns the frames that are waiting. If there are none, the caller must stop writing.
func (c *connection) takeUnwritten() (frames []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	frames = c.unwritten
	c.unwritten = nil
	if frames == nil {
		if !c.isBroken { // TLS also writes while it reads, for example to answer a KeyUpdate
			_ = c.socket.SetWriteDeadline(time.Time{})
		}
		c.isWriting = false
		c.changed.Broadcast()
		return nil
	}
	_ = c.socket.SetWriteDeadline(time.Now().Add(writeTimeout))
	return frames
}

// maxDiscarded limits the bytes that are read from a connection that the server is about to close.
const maxDiscarded = 1 << 20

// linger ends the server's direction, and discards what the client still sends. Closing a socket with unread data would
// reset the connection, and the client could lose the Abort that explains it.
func (c *connection) linger() {
	stop := time.AfterFunc(lingerTime, c.interrupt)
	defer stop.Stop()
	if halfCloser, ok := c.stream.(interface{ CloseWrite() error }); ok {
		_ = halfCloser.CloseWrite()
	}
	_ = c.socket.SetReadDeadline(time.Time{})
	_, _ = io.CopyN(io.Discard, c.socket, maxDiscarded)
}
