package images

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"dormouse/actors/firmware"
	"dormouse/internal/domain/decoder"
	"dormouse/node/core/owner"
)

var loopback = decoder.Targets{netip.MustParsePrefix("127.0.0.1/32")}

func TestFetchedOnce(t *testing.T) {
	var gets atomic.Int32
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Write(random(byte(gets.Add(1)), 200_000))
	}))
	defer origin.Close()
	r := newRig(t, loopback)
	if image, err := r.Resolve(t.Context(), firmware.ImageRequest{URL: origin.URL}); err != nil || !image.IsZero() {
		t.Fatalf("for a device that pulls: %+v, %v", image, err)
	}
	var images [20]firmware.Image
	var updates sync.WaitGroup
	for i := range images {
		updates.Go(func() { images[i], _ = r.resolve(origin.URL) })
	}
	updates.Wait()
	later, err := r.resolve(origin.URL)
	r.check(err)
	r.has(later, random(1, 200_000))
	for _, image := range images {
		if image != later || gets.Load() != 1 {
			t.Fatalf("%d fetches, images %x and %x", gets.Load(), image.Ref, later.Ref)
		}
	}

	r.job(0, &firmware.Job{Stage: firmware.Check, Package: firmware.Package{Version: "another one at the same URL"}})
	next, err := r.resolve(origin.URL)
	r.check(err)
	r.has(next, random(2, 200_000))
	if r.sweepLater(); r.records() != 0 {
		t.Errorf("%d records are left", r.records())
	}
}

func TestFetchFails(t *testing.T) {
	// A server of this test at an address that is not allowed.
	l, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		t.Skipf("this machine has one loopback address only: %v", err)
	}
	barred := &httptest.Server{Listener: l, Config: &http.Server{ConnState: func(net.Conn, http.ConnState) { t.Error("a barred address was dialled") }}}
	barred.Start()
	defer barred.Close()
	mux := http.NewServeMux()
	mux.Handle("/inward", http.RedirectHandler(barred.URL, http.StatusFound))
	mux.Handle("/loop", http.RedirectHandler("/loop", http.StatusFound))
	for path, serve := range map[string]func(w http.ResponseWriter){
		"/busy":  func(w http.ResponseWriter) { w.WriteHeader(http.StatusServiceUnavailable) },
		"/login": func(w http.ResponseWriter) { w.Write([]byte("<!doctype html><p>Sign in")) },
		"/empty": func(http.ResponseWriter) {},
		"/gzip":  func(w http.ResponseWriter) { w.Header().Set("Content-Encoding", "gzip") },
		"/huge":  func(w http.ResponseWriter) { w.Write(make([]byte, 1<<20+1)) },
		"/cut": func(w http.ResponseWriter) {
			w.Header().Set("Content-Length", "300000")
			w.Write(make([]byte, 200_000))
		},
	} {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { serve(w) })
	}
	origin, untrusted := httptest.NewServer(mux), httptest.NewTLSServer(mux)
	defer origin.Close()
	defer untrusted.Close()
	r := newRig(t, loopback)
	for _, c := range []struct {
		url, want string
		final     bool
	}{
		{barred.URL, "--firmware-targets", true},
		{origin.URL + "/inward", "--firmware-targets", true},
		{origin.URL + "/loop", "more than 5 times", true},
		{origin.URL + "/none", "404 Not Found", true},
		{origin.URL + "/login", "web page", true},
		{origin.URL + "/empty", "empty file", true},
		{origin.URL + "/gzip", "Content-Encoding", true},
		{origin.URL + "/huge", "the limit of 1048576 bytes", true},
		{untrusted.URL, "certificate", true},
		{"coap://" + origin.Listener.Addr().String(), "only http and https", true},
		{origin.URL + "/busy", "503 Service Unavailable", false},
		{origin.URL + "/cut", "unexpected EOF", false},
	} {
		_, err := r.resolve(c.url + "?signature=secret")
		_, final := errors.AsType[*firmware.ImageError](err)
		if err == nil || final != c.final || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") || r.records() != 0 {
			t.Errorf("%s: %v, final %t, %d records; want %s, final %t", c.url, err, final, r.records(), c.want, c.final)
		}
	}
}

// The arguments are a released format (docs/formats/calls.md).
func TestArgumentsAreGolden(t *testing.T) {
	if got, err := owner.Encode(nil, copyArgs{7, "u"}); err != nil || string(got) != `{"object":7,"url":"u"}`+"\n" {
		t.Errorf("%s, %v", got, err)
	}
}

func TestProbe(t *testing.T) {
	var gets atomic.Int32
	mux := http.NewServeMux()
	mux.HandleFunc("/file", func(w http.ResponseWriter, _ *http.Request) { gets.Add(1); w.Write(random(1, 2000)) })
	mux.HandleFunc("/empty", func(http.ResponseWriter, *http.Request) {})
	for path, status := range map[string]int{"/busy": http.StatusServiceUnavailable, "/login": http.StatusUnauthorized, "/expired": http.StatusForbidden} {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
	}
	origin, untrusted := httptest.NewServer(mux), httptest.NewTLSServer(mux)
	defer origin.Close()
	defer untrusted.Close()
	allowed, barred := newRig(t, loopback), newRig(t, nil)
	for _, c := range []struct {
		node      *rig
		url, want string // "" if the update goes on
		final     bool
	}{
		{allowed, origin.URL + "/file", "", false},
		{allowed, origin.URL + "/none", "404 Not Found", true},
		{allowed, origin.URL + "/expired", "403 Forbidden", true},
		{allowed, origin.URL + "/empty", "empty file", true},
		{allowed, origin.URL + "/busy", "503 Service Unavailable", false},
		// The device may have what the node lacks.
		{allowed, origin.URL + "/login", "", false},
		{allowed, untrusted.URL + "/none", "", false},
		{allowed, "coap://" + origin.Listener.Addr().String(), "", false},
		{barred, origin.URL + "/file", "", false},
	} {
		image, err := c.node.Resolve(t.Context(), firmware.ImageRequest{URL: c.url, Probe: true})
		_, final := errors.AsType[*firmware.ImageError](err)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) || final != c.final || !image.IsZero() || c.node.records() != 0 {
			t.Errorf("%s: %+v, %v, final %t; want %q, final %t", c.url, image, err, final, c.want, c.final)
		}
	}
	if gets.Load() != 1 {
		t.Errorf("the file was requested %d times; only the node that may reach it should do so", gets.Load())
	}
}
