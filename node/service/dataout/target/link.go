package target

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"
)

// cancelGrace is how long a Send may continue after its context is cancelled, before its connection is
// closed. Closing the connection is the only way to unblock a client library that is writing to a
// server that has stopped reading.
const cancelGrace = time.Second

// link represents the lifetime of one connection to a target server, from dialling until it is closed.
// The client libraries are never allowed to reconnect by themselves, because they would resend queued
// messages and thereby reorder them.
type link struct {
	life context.Context // ends with the link; its cause is a readable explanation
	end  context.CancelCauseFunc
}

// closeWithLink arranges for conn to be closed when l ends. The caller must use the returned wrapper in place of conn.
func (l *link) closeWithLink(conn net.Conn) net.Conn {
	return ownedConn{conn, context.AfterFunc(l.life, func() { conn.Close() })}
}

// ownedConn is a network connection that is closed automatically when its [link], the session with the target
// server, ends. Closing an ownedConn earlier unregisters it from the link. Otherwise closed connections would
// accumulate, because one Kafka session outlives many network connections.
type ownedConn struct {
	net.Conn
	forget func() bool
}

func (c ownedConn) Close() error {
	c.forget()
	return c.Conn.Close()
}

// startResponseTimer starts a timer that closes the connection to the target server after answerTimeout. The caller
// stops the timer when the server has responded.
func (l *link) startResponseTimer() *time.Timer {
	return time.AfterFunc(answerTimeout, func() { l.end(errSilent) })
}

// fail closes the connection to the target server for the given reason, and returns that reason. If the
// connection has already ended, fail returns the earlier reason instead.
func (l *link) fail(reason error) error {
	l.end(reason)
	return context.Cause(l.life)
}

// redialer maintains one connection to a target server, together with its library client of type C.
// When the connection has ended, the next call of use opens a new one.
type redialer[C any] struct {
	// connect creates a client on a new link. It must return errors that an operator can understand,
	// and must return soon after the link ends.
	connect func(*link) (C, error)
	// exclusive, if true, allows only one call of use to run at a time.
	exclusive bool
	life      context.Context
	close     context.CancelCauseFunc
	failures  atomic.Int64 // number of failed calls of connect

	turn    chan struct{} // a lock with a cancellable wait; guards the fields below
	link    *link
	client  C
	failure error // the most recent error from connect
}

func newRedialer[C any](exclusive bool, connect func(*link) (C, error)) *redialer[C] {
	r := &redialer[C]{connect: connect, exclusive: exclusive, turn: make(chan struct{}, 1)}
	r.life, r.close = context.WithCancelCause(context.Background())
	return r
}

// Close ends the current connection and prevents new connections.
func (r *redialer[C]) Close() { r.close(errClosed) }

// use connects to the server if necessary, calls the function send with the connected client, and returns its
// result. The context that the function receives is cancelled when ctx or the connection ends.
func (r *redialer[C]) use(ctx context.Context, send func(context.Context, *link, C) (int, error)) (int, error) {
	failures := r.failures.Load()
	select {
	case r.turn <- struct{}{}:
	case <-ctx.Done():
		return 0, explainEnd(ctx)
	}
	l, client, err := r.connectLocked(ctx, failures)
	if r.exclusive {
		defer func() { <-r.turn }()
	} else {
		<-r.turn
	}
	if err != nil {
		return 0, err
	}

	both, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.life, cancel)()
	returned := make(chan struct{})
	defer close(returned)
	defer context.AfterFunc(ctx, func() {
		select {
		case <-returned:
		case <-time.After(cancelGrace):
			l.end(errSilent)
		}
	})()

	n, err := send(both, l, client)
	switch _, refused := errors.AsType[*RefusedError](err); {
	case err == nil || refused:
	case ctx.Err() != nil:
		err = explainEnd(ctx)
	case l.life.Err() != nil:
		err = context.Cause(l.life)
	}
	return n, err
}

// connectLocked returns the current connection and its client, and connects first if none is open. The caller
// must hold the lock r.turn.
//
// The argument failuresBefore is the value that r.failures had before the caller began to wait for the lock.
// If another call has failed to connect since then, connectLocked returns that call's error without dialling.
// Callers that are queued behind an unresponsive server thus share one timeout.
func (r *redialer[C]) connectLocked(ctx context.Context, failuresBefore int64) (l *link, client C, err error) {
	switch {
	case r.life.Err() != nil:
		return nil, client, errClosed
	case ctx.Err() != nil:
		return nil, client, explainEnd(ctx)
	case r.link != nil && r.link.life.Err() == nil:
		return r.link, r.client, nil
	case r.failures.Load() != failuresBefore:
		return nil, client, r.failure
	}
	l = &link{}
	l.life, l.end = context.WithCancelCause(r.life)
	defer l.startResponseTimer().Stop()
	defer context.AfterFunc(ctx, func() { l.end(errHungUp) })()
	client, err = r.connect(l)
	if err == nil {
		r.link = l
		r.client = client
		return l, client, nil
	}
	r.failure = l.fail(err)
	if ctx.Err() != nil {
		return nil, client, explainEnd(ctx)
	}
	r.failures.Add(1)
	return nil, client, r.failure
}

// explainEnd returns the error to report for a context that has ended: errSilent if its deadline has
// passed, and context.Canceled otherwise.
func explainEnd(ctx context.Context) error {
	if ctx.Err() == context.DeadlineExceeded {
		return errSilent
	}
	return context.Canceled
}
