package admin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"dormouse/node/api"
)

// Bounds of the listener. WriteTimeout leaves room for a CPU profile.
const (
	readHeaderTimeout = 5 * time.Second
	readTimeout       = 30 * time.Second
	writeTimeout      = 150 * time.Second
	idleTimeout       = 2 * time.Minute
	maxHeader         = 32 << 10 // bytes
)

// Server is the face on its listener. All methods may be called concurrently.
type Server struct {
	http        *http.Server
	listener    net.Listener
	stopping    atomic.Bool
	fresh       fresh
	connections connections
	done        chan struct{} // closed when serving has ended
	err         error         // of serving, read after done
}

// Start listens and serves until Shutdown.
func Start(o Options) (*Server, error) {
	o = o.withDefaults()
	s := &Server{done: make(chan struct{})}
	unlessStopping := func(conditions func() []api.Condition) func() []api.Condition {
		return func() []api.Condition { return s.conditions(conditions()) }
	}
	o.Ready, o.PartlyReady, o.Serving = unlessStopping(o.Ready), unlessStopping(o.PartlyReady), unlessStopping(o.Serving)
	return s.listen(o, NewHandler(o))
}

func (s *Server) listen(o Options, handler http.Handler) (*Server, error) {
	s.http = &http.Server{
		Handler:           handler,
		ReadHeaderTimeout: readHeaderTimeout, ReadTimeout: readTimeout,
		WriteTimeout: writeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader,
		ErrorLog:  slog.NewLogLogger(o.Logger.Handler(), slog.LevelWarn),
		ConnState: s.fresh.state, ConnContext: s.connections.attach, TLSConfig: o.TLS,
	}
	s.listener = o.Listener
	if s.listener == nil {
		var err error
		s.listener, err = net.Listen("tcp", o.Address)
		if err != nil {
			return nil, fmt.Errorf("cannot listen for HTTP connections: %w", err)
		}
	}
	go s.serve()
	return s, nil
}

func (s *Server) serve() {
	defer close(s.done)
	serve := s.http.Serve
	if s.http.TLSConfig != nil {
		serve = func(l net.Listener) error { return s.http.ServeTLS(l, "", "") }
	}
	if err := serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		s.err = fmt.Errorf("serving HTTP: %w", err)
	}
}

// conditions adds that a node which stops takes no new work.
func (s *Server) conditions(list []api.Condition) []api.Condition {
	if s.stopping.Load() {
		list = append(list, api.Condition{Name: "process", Detail: "The node is stopping."})
	}
	return list
}

// Address is where the server listens.
func (s *Server) Address() net.Addr { return s.listener.Addr() }

// Drain makes /readyz and /servez answer 503 while all else is served as before, so that
// whoever sends requests here looks for another node.
func (s *Server) Drain() { s.stopping.Store(true) }

// Done is closed when serving has ended, by Shutdown or by a fault.
func (s *Server) Done() <-chan struct{} { return s.done }

// Shutdown takes no more connections and waits for the requests at work; when
// ctx is done it cuts them off and returns its error. It may be called again.
// A fault that ended serving before is returned too.
func (s *Server) Shutdown(ctx context.Context) error {
	s.Drain()
	s.fresh.close()
	err := s.http.Shutdown(ctx)
	if err != nil {
		s.connections.resetOpenEnded()
		err = errors.Join(fmt.Errorf("the HTTP server could not finish its open requests before shutting down: %w", err), s.http.Close())
	}
	<-s.done
	return errors.Join(err, s.err)
}
