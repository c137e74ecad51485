package admin

import (
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"dormouse/node/api"
)

// admit stands before every resource. A web page can reach through a browser to where
// the browser's owner is. A login is what keeps it out; but a browser remembers one, and
// sends it along with what a page of another origin asks for: Sec-Fetch-Site and Origin
// give such requests away. And a page can guess passwords from behind the fence of a
// loopback interface, by a name of its own that it makes resolve to 127.0.0.1: there no
// names are answered but those of this machine. Beyond loopback guessing needs no such
// detour, and with TLS the certificate has no such name. Which pages are let in, see allowsOrigin.
func (s *site) admit(next http.Handler, served func(Served)) http.Handler {
	origin := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		rec := &recorder{ResponseWriter: w, status: http.StatusOK}
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		r, err := applyMethodOverride(r)
		from := r.Header.Get("Origin")
		shared := from != "" && s.allowsOrigin(from)
		switch {
		case !s.AnyHost && !isLoopbackName(r.Host):
			s.refuse(rec, r, "general", api.Refuse(api.ErrMisdirected, "This node accepts only requests addressed to localhost or a loopback address, not to the host %q.", r.Host))
		case err != nil:
			s.refuse(rec, r, "general", err)
		case origin.Check(r) != nil && (!shared || isSimpleRequest(r)):
			s.refuse(rec, r, "general", api.Refuse(api.ErrForbidden, "The request was rejected because it comes from a web page of another origin that is not allowed to use this API."))
		default:
			if shared {
				s.allowOrigin(rec, from)
			}
			if !shared || !answerPreflight(rec, r) {
				next.ServeHTTP(rec, r)
			}
		}
		if served != nil {
			served(Served{Method: methodLabel(r.Method), Route: r.Pattern, Status: rec.status, Duration: time.Since(start)})
		}
	})
}

// isLoopbackName reports a Host header that only this machine can have meant.
func isLoopbackName(hostport string) bool {
	host, _, err := net.SplitHostPort(hostport)
	if err != nil {
		host = strings.TrimSuffix(strings.TrimPrefix(hostport, "["), "]")
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}

// methodLabel bounds the methods that a listener sees.
func methodLabel(method string) string {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodOptions:
		return method
	}
	return "other"
}

// recorder remembers the status. Unwrap lets http.ResponseController through.
type recorder struct {
	http.ResponseWriter
	status int
	sent   bool
}

func (r *recorder) WriteHeader(status int) {
	if !r.sent {
		r.status, r.sent = status, true
	}
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(b []byte) (int, error) {
	r.sent = true
	return r.ResponseWriter.Write(b)
}

func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }
