package device

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"dormouse/codec/coap"
	"dormouse/internal/util/timing"
)

const (
	// StreamConnectTimeout limits the time from OpenStream until the server's CSM, including the TLS handshake.
	StreamConnectTimeout = time.Minute
	// MaxDatagram is the length of the longest datagram in a StreamEvent.
	MaxDatagram = 2048

	maxFrame      = MaxDatagram - 2 // the header of a datagram is at most two bytes longer than that of a frame
	maxUnwritten  = 64 << 10        // bytes that wait to be written; more end the connection
	receiveBuffer = 4 << 10         // the socket's buffer is as small as that of a constrained device
)

// StreamOptions configure a StreamConn.
type StreamOptions struct {
	Server netip.AddrPort
	// TLS returns the configuration for the handshake. It is nil for a connection without TLS.
	TLS func() (*tls.Config, error)
	// Listen receives the events of the connection. It is called from the connection's goroutines, and may block.
	Listen func(StreamEvent)
	// Goroutines counts the connection's goroutines, so that its owner can wait for them.
	Goroutines *sync.WaitGroup
}

// StreamEvent is something that has happened on a connection.
type StreamEvent struct {
	Conn     *StreamConn
	Kind     StreamEventKind
	Datagram []byte // with StreamReceived; it belongs to the listener
	Err      error  // with StreamClosed; it says why
}

// StreamEventKind tells events apart.
type StreamEventKind uint8

const (
	StreamConnected StreamEventKind = iota // the server's CSM has arrived
	StreamReceived                         // there is a datagram for the device
	StreamStalled                          // Stall has sent all of its Pings
	StreamClosed                           // the connection has ended, or could not be made
)

// StreamConn is one connection. Its methods are safe for concurrent use, and never block.
type StreamConn struct {
	options StreamOptions
	ctx     context.Context // ends with the connection, and has the reason as its cause
	end     context.CancelCauseFunc

	mu               sync.Mutex
	stream           net.Conn // nil until the connection has been made
	translator       translator
	unwritten        []byte
	acknowledgements [][]byte // of the notifications in unwritten
	isWriting        bool
	isStalled        bool
}

// OpenStream begins to connect, and returns at once. The connection lasts until it fails, Close is called or ctx ends.
func OpenStream(ctx context.Context, o StreamOptions) *StreamConn {
	capabilities := &coap.Message{Code: coap.CSM}
	capabilities.Add(coap.OptBlockWiseTransfer, nil)
	c := &StreamConn{options: o, unwritten: encodeFrame(capabilities)}
	c.translator.messageIDs.Last = uint16(rand.Uint32()) // the device remembers the IDs of its previous connection
	c.ctx, c.end = context.WithCancelCause(ctx)
	o.Goroutines.Go(func() {
		c.end(c.serve())
		c.tell(StreamEvent{Kind: StreamClosed, Err: context.Cause(c.ctx)})
	})
	return c
}

// Close ends the connection, and discards what has not been written.
func (c *StreamConn) Close() { c.end(net.ErrClosed) }

// Send queues a datagram of the device, and keeps no part of it. It may be called before the connection has been made.
func (c *StreamConn) Send(datagram []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	frame, acknowledgement := c.translator.fromDevice(datagram)
	if acknowledgement != nil {
		c.acknowledgements = append(c.acknowledgements, acknowledgement)
	}
	c.queueLocked(frame)
}

// Stall imitates a device that no longer reads. To give the server something to write, it sends as many Pings as cause
// about unread bytes of Pongs. A stalled connection notices its end only when it writes.
func (c *StreamConn) Stall(unread int) {
	const pingsPerBatch, pause = 100, 50 * time.Millisecond
	batch := bytes.Repeat(encodeFrame(&coap.Message{Code: coap.Ping, Token: make([]byte, 8)}), pingsPerBatch)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isStalled = true
	c.options.Goroutines.Go(func() {
		for ; unread > 0; unread -= len(batch) {
			c.queue(batch)
			if !timing.Sleep(c.ctx, pause) {
				return
			}
		}
		c.tell(StreamEvent{Kind: StreamStalled})
	})
}

func (c *StreamConn) tell(e StreamEvent) {
	e.Conn = c
	c.options.Listen(e)
}

// serve connects, and reads until the connection ends. It returns the reason.
func (c *StreamConn) serve() error {
	timeout := time.AfterFunc(StreamConnectTimeout, func() { c.end(errors.New("the server did not respond within a minute")) })
	defer timeout.Stop()
	stream, err := c.connect()
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.stream = stream
	c.queueLocked(nil)
	c.mu.Unlock()
	for {
		frame, err := readFrame(stream)
		if err != nil {
			return describeError(err)
		}
		if frame.Code == coap.CSM && timeout.Stop() {
			c.tell(StreamEvent{Kind: StreamConnected})
		}
		if err := c.takeFrame(frame); err != nil {
			return err
		}
	}
}

// connect returns a stream whose socket is closed when the connection ends.
func (c *StreamConn) connect() (net.Conn, error) {
	dialer := net.Dialer{KeepAlive: -1, Control: limitReceiveBuffer}
	socket, err := dialer.DialContext(c.ctx, "tcp", c.options.Server.String())
	if err != nil {
		return nil, describeError(err)
	}
	context.AfterFunc(c.ctx, func() { _ = socket.Close() })
	if c.options.TLS == nil {
		return socket, nil
	}
	config, err := c.options.TLS()
	if err != nil {
		return nil, err
	}
	secured := tls.Client(socket, config)
	if err := secured.Handshake(); err != nil {
		return nil, fmt.Errorf("the TLS handshake failed: %w", describeError(err))
	}
	return secured, nil
}

func limitReceiveBuffer(_, _ string, raw syscall.RawConn) error {
	var failed error
	err := raw.Control(func(fd uintptr) {
		failed = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, receiveBuffer)
	})
	return cmp.Or(err, failed)
}

// describeError removes the socket's addresses from an error, so that a report can count equal causes together.
func describeError(err error) error {
	if errors.Is(err, io.EOF) {
		return errors.New("the server closed the connection")
	}
	if operation, isOperation := errors.AsType[*net.OpError](err); isOperation {
		return operation.Err
	}
	return err
}

func readFrame(stream io.Reader) (coap.Frame, error) {
	prefix := make([]byte, 1, coap.MaxFramePrefix)
	if _, err := io.ReadFull(stream, prefix); err != nil {
		return coap.Frame{}, err
	}
	prefix = prefix[:coap.FramePrefixLen(prefix[0])]
	if _, err := io.ReadFull(stream, prefix[1:]); err != nil {
		return coap.Frame{}, err
	}
	length, err := coap.FrameLen(prefix)
	if err != nil {
		return coap.Frame{}, err
	}
	if length > maxFrame {
		return coap.Frame{}, fmt.Errorf("the server sent a frame of %d bytes, but at most %d are accepted", length, maxFrame)
	}
	frame := make([]byte, length)
	if _, err := io.ReadFull(stream, frame[copy(frame, prefix):]); err != nil {
		return coap.Frame{}, err
	}
	return coap.ParseFrame(frame)
}

// takeFrame handles one frame of the server. On a stalled connection, it blocks until the connection ends.
func (c *StreamConn) takeFrame(frame coap.Frame) error {
	c.mu.Lock()
	isStalled := c.isStalled
	datagram := c.translator.toDevice(frame)
	c.mu.Unlock()
	switch {
	case isStalled:
		<-c.ctx.Done()
		return context.Cause(c.ctx)
	case frame.Code.IsSignal():
		answer, err := answerSignal(frame)
		c.queue(answer)
		return err
	case frame.Code != coap.Empty:
		c.tell(StreamEvent{Kind: StreamReceived, Datagram: datagram})
	}
	return nil
}

func (c *StreamConn) queue(frames []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.queueLocked(frames)
}

// queueLocked has frames written by a goroutine that exists only while there is something to write.
func (c *StreamConn) queueLocked(frames []byte) {
	if len(c.unwritten)+len(frames) > maxUnwritten {
		c.end(errors.New("the server does not read what the device sends"))
		return
	}
	c.unwritten = append(c.unwritten, frames...)
	if c.stream != nil && !c.isWriting && len(c.unwritten) > 0 {
		c.isWriting = true
		c.options.Goroutines.Go(c.write)
	}
}

func (c *StreamConn) write() {
	for {
		c.mu.Lock()
		frames := c.unwritten
		acknowledgements := c.acknowledgements
		isStalled := c.isStalled
		c.unwritten = nil
		c.acknowledgements = nil
		c.isWriting = len(frames) > 0
		c.mu.Unlock()
		if len(frames) == 0 {
			return
		}
		if _, err := c.stream.Write(frames); err != nil {
			if isStalled { // otherwise the reader ends the connection, after it has read any Abort that explains the error
				c.end(describeError(err))
			}
			return
		}
		for _, datagram := range acknowledgements {
			c.tell(StreamEvent{Kind: StreamReceived, Datagram: datagram})
		}
	}
}
