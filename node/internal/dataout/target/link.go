package target

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"
)

// cancelGrace is how long a cancelled Send may go on before its link is ended. Only that frees
// a library that writes to a server which no longer reads.
const cancelGrace = time.Second

// link is one connection to a server, from dialling to its end. The libraries never reconnect by
// themselves: they would send queued messages again, and so change their order.
type link struct {
	life context.Context // its cause says in a sentence why the link has ended
	end  context.CancelCauseFunc
}

// own closes conn when the link ends.
func (l *link) own(conn net.Conn) net.Conn {
	return ownedConn{conn, context.AfterFunc(l.life, func() { conn.Close() })}
}

// ownedConn lets its link forget it when it is closed: a link to Kafka outlasts many.
type ownedConn struct {
	net.Conn
	forget func() bool
}

func (c ownedConn) Close() error {
	c.forget()
	return c.Conn.Close()
}

// expectAnswer ends the link unless the timer is stopped within answerTimeout.
func (l *link) expectAnswer() *time.Timer {
	return time.AfterFunc(answerTimeout, func() { l.end(errSilent) })
}

// fail ends the link, and returns the first reason for which it ended.
func (l *link) fail(reason error) error {
	l.end(reason)
	return context.Cause(l.life)
}

// redialer keeps one link with the library's client C, and makes another when that has ended.
type redialer[C any] struct {
	// connect returns errors that are sentences. It must return soon after the link ends.
	connect func(*link) (C, error)
	// exclusive lets one call of use run at a time.
	exclusive bool
	life      context.Context
	close     context.CancelCauseFunc
	failures  atomic.Int64 // of connect

	turn    chan struct{} // a lock for which a call can stop waiting; guards the fields below
	link    *link
	client  C
	failure error // the last one
}

func newRedialer[C any](exclusive bool, connect func(*link) (C, error)) *redialer[C] {
	r := &redialer[C]{connect: connect, exclusive: exclusive, turn: make(chan struct{}, 1)}
	r.life, r.close = context.WithCancelCause(context.Background())
	return r
}

// Close ends the link, and refuses to make another.
func (r *redialer[C]) Close() { r.close(errClosed) }

// use calls send with a connected client, and a context that also ends with the link.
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

// connectLocked returns the link that is up, or makes one. A call that has waited while another
// failed to connect gets that failure, so a server that hangs costs all of them one time-out.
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
	defer l.expectAnswer().Stop()
	defer context.AfterFunc(ctx, func() { l.end(errHungUp) })()
	if client, err = r.connect(l); err == nil {
		r.link, r.client = l, client
		return l, client, nil
	}
	if r.failure = l.fail(err); ctx.Err() != nil {
		return nil, client, explainEnd(ctx)
	}
	r.failures.Add(1)
	return nil, client, r.failure
}

// explainEnd says why the caller's context has ended.
func explainEnd(ctx context.Context) error {
	if ctx.Err() == context.DeadlineExceeded {
		return errSilent
	}
	return context.Canceled
}
