package coaptcp

import (
	"container/list"
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"dormouse/codec/wire"
)

// connection runs the relay of one socket. This file passes events to the relay and carries out its output. The
// goroutines that read and write are in reader.go and writer.go.
type connection struct {
	server    *Server
	path      wire.ReturnPath
	socket    net.Conn
	accepted  time.Time
	anonymous *list.Element // its place in Server.anonymous, which Server.mu guards

	ctx    context.Context // ends a handshake that is still in progress
	cancel context.CancelFunc

	// stream is the socket, or the TLS connection on top of it. It does not change once there is a relay.
	stream net.Conn
	// shortFrame is the reader's buffer for the beginning of a frame, and holds a whole Ping.
	shortFrame [16]byte

	mu      sync.Mutex
	changed sync.Cond // signals any change of the fields below
	relay   *relay    // nil during the TLS handshake
	timer   *time.Timer
	fault   *Fault

	localFrames   localFrames
	isWaitingTurn bool // the reader must pause; see pace.go

	unwritten []byte
	isWriting bool
	isBroken  bool // nothing can be written any more
}

func newConnection(s *Server, socket net.Conn, path wire.ReturnPath) *connection {
	c := &connection{server: s, path: path, socket: socket, stream: socket, accepted: time.Now()}
	c.ctx, c.cancel = context.WithCancel(s.ctx)
	c.changed.L = &c.mu
	return c
}

// open makes the TLS handshake if there is one, and starts the relay.
func (c *connection) open() {
	var client authenticated
	if c.path.Secure() {
		var err error
		client, err = c.handshake()
		if err != nil {
			c.failHandshake(err)
			c.finish()
			return
		}
	}
	c.startRelay(client)
	// A handshake leaves a large stack behind, so a new goroutine does the reading, which may last for months.
	c.server.running.Go(func() {
		c.read()
		c.finish()
	})
}

func (c *connection) startRelay(client authenticated) {
	o := &c.server.o
	c.update(func(now time.Time, out *output) {
		c.relay = newRelay(now, o.Key, o.PingAfter, rand.Uint32(), out)
		if client.name != "" {
			c.relay.authenticate(o.Key.Endpoint(client.name), client.name)
		}
		switch {
		case client.rejection != nil:
			c.relay.abort(now, client.rejection.Error(), out)
		case c.ctx.Err() != nil:
			c.relay.release(now, out)
			c.relay.close(now, out)
		}
	})
	c.cancel() // the context has no further use
}

// apply passes an event to the relay. Events before the end of the TLS handshake are dropped.
func (c *connection) apply(event func(r *relay, now time.Time, out *output)) {
	c.update(func(now time.Time, out *output) {
		if c.relay != nil {
			event(c.relay, now, out)
		}
	})
}

// outputs holds empty outputs for reuse. With many connections, each garbage collection is long enough to delay devices,
// so a frame should leave little garbage.
var outputs = sync.Pool{New: func() any { return new(output) }}

// update calls change under the lock, and carries out the output.
func (c *connection) update(change func(now time.Time, out *output)) {
	out := outputs.Get().(*output)
	defer func() {
		*out = output{frames: out.frames[:0]}
		outputs.Put(out)
	}()
	now := time.Now()
	c.mu.Lock()
	wasAnonymous := c.relay == nil || c.relay.endpoint == 0
	wasClosed := c.relay != nil && c.relay.isClosed
	change(now, out)
	if c.relay == nil {
		c.mu.Unlock()
		return
	}
	c.queueLocked(now, out)
	if c.fault == nil {
		c.fault = out.fault
	}
	if c.relay.isClosed && !wasClosed {
		_ = c.socket.SetReadDeadline(now) // wakes the reader
	}
	c.setTimerLocked(now)
	isIdentified := wasAnonymous && c.relay.endpoint != 0
	c.changed.Broadcast()
	c.mu.Unlock()

	if isIdentified {
		c.server.identified(c)
	}
	if out.stopsReceiving {
		c.stopReceiving()
	}
	if out.dropped > 0 {
		c.server.dropped.Add(uint64(out.dropped))
	}
	for _, f := range out.forwards {
		c.server.o.Forward(c.path, f.to, f.datagram, f.age)
	}
	for _, r := range out.rejected {
		c.server.o.Rejected(c.path, r.message, r.fault)
	}
}

func (c *connection) setTimerLocked(now time.Time) {
	deadline := c.relay.deadline()
	switch {
	case deadline.IsZero() && c.timer != nil:
		c.timer.Stop()
	case deadline.IsZero():
	case c.timer == nil:
		c.timer = time.AfterFunc(deadline.Sub(now), func() { c.apply((*relay).tick) })
	default:
		c.timer.Reset(deadline.Sub(now))
	}
}

// interrupt closes the socket at once. The connection's goroutines then end by themselves.
func (c *connection) interrupt() {
	c.cancel()
	_ = c.socket.Close()
}

// stopReceiving makes the reader see the end of the stream behind the bytes that have already arrived.
func (c *connection) stopReceiving() {
	socket, canHalfClose := c.socket.(interface{ CloseRead() error })
	if !canHalfClose {
		c.apply((*relay).finishReceiving)
		return
	}
	_ = socket.CloseRead() // it fails only if the connection has ended, which the reader will notice too
}

// releaseTimeout is how long a stopping node tries to deliver the messages of a connection.
const releaseTimeout = 5 * time.Second

// release ends the connection because the node is stopping. Neither a client that keeps sending or does not read, nor a
// shard without a leader can delay that for long.
func (c *connection) release() {
	c.apply((*relay).release)
	time.AfterFunc(releaseTimeout, func() {
		c.apply((*relay).abandon)
		time.AfterFunc(lingerTime, c.interrupt)
	})
}

// finish closes the socket after the last frame has been written, and removes the connection once its relay is done.
func (c *connection) finish() {
	c.mu.Lock()
	for c.isWriting {
		c.changed.Wait()
	}
	shouldLinger := c.relay != nil && !c.isBroken
	fault := c.fault
	c.isBroken = true
	c.mu.Unlock()
	if fault != nil {
		c.server.o.Faulted(c.path, *fault)
	}
	if shouldLinger {
		c.linger()
	}
	c.interrupt()

	c.mu.Lock()
	for c.relay != nil && !c.relay.isDone {
		c.changed.Wait()
	}
	c.mu.Unlock()
	c.server.remove(c)
}
