package metrics

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"
)

// These are the timeouts and limits for connections to the metrics server.
const (
	scrapeTimeout = 30 * time.Second
	idleTimeout   = 2 * time.Minute
	maxHeader     = 16 << 10 // bytes
)

// Server serves only GET /metrics, without TLS and without authentication, so that a scraper needs no
// administrator token. The metrics name no user or device, but some have the name of a tenant or
// subscription as a label.
type Server struct {
	listener net.Listener
	http     *http.Server
}

// Listen opens a TCP listener for the registry's metrics at address. The caller must call Serve, which
// eventually closes the listener.
func (r *Registry) Listen(address string) (*Server, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("cannot listen for metrics: %w", err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", r.Handler())
	return &Server{listener, &http.Server{
		Handler: mux, ReadTimeout: scrapeTimeout, WriteTimeout: scrapeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader,
	}}, nil
}

// Address returns the address on which the metrics server listens.
func (s *Server) Address() net.Addr { return s.listener.Addr() }

// Serve handles metrics requests until ctx is done, and then returns nil. It returns an error if the
// listener fails earlier.
func (s *Server) Serve(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { _ = s.http.Close() })()
	if err := s.http.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
