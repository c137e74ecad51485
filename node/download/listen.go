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
	// maxConnections bounds those of a listener. Further ones wait in the kernel's backlog.
	maxConnections = 4096
	// requestTime leaves room for a TLS handshake over a slow radio.
	requestTime = time.Minute
	// sendBuffer bounds what the kernel holds for a connection. Progress counts bytes when the
	// kernel takes them: with a buffer that grows, a slow download would seem done at once.
	sendBuffer = 32 << 10
)

// Listen serves HTTP/1.1 at an address until Close, with TLS unless secure is nil.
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

// serve returns when the last connection has ended.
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
		s.o.Logger.Error("firmware is served no more", "address", l.Addr().String(), "error", err)
	}
	open.Wait()
}

// smallBuffers gives each connection sendBuffer.
type smallBuffers struct{ *net.TCPListener }

func (l smallBuffers) Accept() (net.Conn, error) {
	c, err := l.AcceptTCP()
	if err != nil {
		return nil, err
	}
	_ = c.SetWriteBuffer(sendBuffer) // it works with any other size, too
	return c, nil
}
