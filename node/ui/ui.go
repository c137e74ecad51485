package ui

import (
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"dormouse/node/backend"
)

// Root is where all pages lie.
const Root = "/ui/"

// Options is what the pages need. All but Now and Logger are mandatory.
type Options struct {
	// API answers what pages ask, in the name of backend.Caller.
	API http.Handler
	// Access signs people in.
	Access backend.Access
	// Node is the name of this one.
	Node string
	// Source is where a request comes from.
	Source func(*http.Request) netip.Addr
	// Devices are the addresses that devices are to be told by somebody who reaches the
	// node at a host.
	Devices func(host string) Addresses
	// NodeSettings are the node's defaults for fields of a registration, by their names.
	NodeSettings func() map[string]string
	// AcceptsUnknown reports that a device may register without being known.
	AcceptsUnknown func() bool
	Now            func() time.Time
	Logger         *slog.Logger
}

// Addresses is where devices speak to the node; "" where it does not listen.
type Addresses struct{ CoAP, CoAPS, Bootstrap, BootstrapS string }

// patience bounds what a page may take.
const patience = 10 * time.Second

// site serves the pages.
type site struct {
	Options
	mux     routes
	streams chan struct{} // a place for each
	ending  context.Context
}

// routes finds the page of an address. A ServeMux refuses devices/import/{operation} beside
// devices/{id}/alarms, since both match one path: what begins with filesOf has its own.
type routes struct {
	*http.ServeMux
	files *http.ServeMux
}

const filesOf = "devices/import/"

func (m routes) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, Root+filesOf) {
		m.files.ServeHTTP(w, r)
		return
	}
	m.ServeMux.ServeHTTP(w, r)
}

// New is all pages. Their streams end with ctx.
func New(ctx context.Context, o Options) http.Handler {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	s := &site{Options: o, mux: routes{http.NewServeMux(), http.NewServeMux()}, streams: make(chan struct{}, maxStreams), ending: ctx}
	for pattern, p := range pages {
		if strings.HasPrefix(pattern, filesOf) {
			s.mux.files.Handle(Root+pattern, s.serve(p))
			continue
		}
		s.mux.Handle(Root+pattern, s.serve(p))
	}
	s.mux.Handle(Root, s.serve(page{show: nowhere}))
	s.mux.HandleFunc(Root+"static/", static)
	s.mux.HandleFunc("GET "+Root+"events", s.stream)
	s.mux.HandleFunc(Root+"signin", s.signIn)
	s.mux.HandleFunc("POST "+Root+"signout", s.signOut)
	return guard(s.mux)
}

// policy is what the browser may load and run for a page: nothing of others, and nothing that
// stands in the page itself.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"

func guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("Referrer-Policy", "same-origin")
		next.ServeHTTP(w, r)
	})
}
