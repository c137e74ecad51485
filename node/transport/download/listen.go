package download

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/net/netutil"
)

const (
	// maxConnections is the maximum number of open connections per listener. Further connections wait
	// in the kernel's backlog.
	maxConnections = 4096
	// requestTime is the timeout for reading a request and for idle connections. It is long enough for
	// a TLS handshake over a slow radio link.
	requestTime = time.Minute
	// sendBuffer is the fixed size of each connection's send buffer in the kernel. Progress is counted
	// when the kernel accepts the bytes, so with a growing buffer, a slow download would appear to
	// finish immediately.
	sendBuffer = 32 << 10
)

// Listen starts serving downloads over HTTP/1.1 at address until Close is called, and returns the bound
// address. It uses TLS unless secure is nil.
func (s *Server) Listen(address string, secure *tls.Config) (netip.AddrPort, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	bound := l.Addr().(*net.TCPAddr).AddrPort()
	l = netutil.LimitListener(smallBuffers{l.(*net.TCPListener)}, maxConnections)
	if secure != nil {
		l = tls.NewListener(l, secure)
	}
	if !s.spawn(func() { s.serve(l) }) {
		l.Close()
		return netip.AddrPort{}, net.ErrClosed
	}
	return netip.AddrPortFrom(bound.Addr().Unmap(), bound.Port()), nil
}

// serve runs an HTTP server on l until the Server is closed, and returns after the last connection has
// ended.
func (s *Server) serve(l net.Listener) {
	var open sync.WaitGroup
	server := &http.Server{
		Handler: s, MaxHeaderBytes: 4 << 10, DisableGeneralOptionsHandler: true,
		ReadTimeout: requestTime, IdleTimeout: requestTime, WriteTimeout: maxStall,
		ErrorLog:    slog.NewLogLogger(s.o.Logger.Handler(), slog.LevelDebug),
		BaseContext: func(net.Listener) context.Context { return s.life },
		ConnState: func(_ net.Conn, state http.ConnState) {
			switch state {
			case http.StateNew:
				open.Add(1)
			case http.StateClosed:
				open.Done()
			}
		},
	}
	context.AfterFunc(s.life, func() { server.Close() })
	if err := server.Serve(l); s.life.Err() == nil {
		s.o.Logger.Error("the listener for firmware downloads has stopped", "address", l.Addr().String(), "error", err)
	}
	open.Wait()
}

// smallBuffers is a TCP listener that sets the send buffer of each accepted connection to sendBuffer
// bytes.
type smallBuffers struct{ *net.TCPListener }

func (l smallBuffers) Accept() (net.Conn, error) {
	c, err := l.AcceptTCP()
	if err != nil {
		return nil, err
	}
	_ = c.SetWriteBuffer(sendBuffer) // the download also works with any other buffer size
	return c, nil
}
