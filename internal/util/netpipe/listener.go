// Package netpipe connects a client and a server inside one process, without a socket.
package netpipe

import (
	"context"
	"net"
	"sync"
)

// Listener is a net.Listener for connections inside the process. gRPC's bufconn is not used, because a deadline
// that has been reset can still fire there, which makes net/http cancel requests at random.
type Listener struct {
	connections chan net.Conn
	closed      chan struct{}
	closing     sync.Once
}

// NewListener returns a listener that accepts the connections of its method Dial.
func NewListener() *Listener {
	return &Listener{connections: make(chan net.Conn), closed: make(chan struct{})}
}

// Dial returns the client's end of a new connection.
func (l *Listener) Dial(ctx context.Context) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.connections <- server:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *Listener) Accept() (net.Conn, error) {
	select {
	case connection := <-l.connections:
		return connection, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *Listener) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return nil
}

func (l *Listener) Addr() net.Addr { return &net.UnixAddr{Net: "pipe", Name: "pipe"} }
