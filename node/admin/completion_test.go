package admin

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/node/client"
)

// writeRowAndEnd sends a row, and then ends its response in the way that the path names.
func writeRowAndEnd(begun chan<- struct{}) http.Handler {
	return withVisibleEnds(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "row\n")
		_ = http.NewResponseController(w).Flush()
		begun <- struct{}{}
		switch r.URL.Path {
		case "/shutdown":
			<-r.Context().Done()
			panic(http.ErrAbortHandler)
		case "/failure":
			panic(http.ErrAbortHandler)
		}
	}))
}

func TestOnlyACompleteResponseOfHTTP10EndsInAnOrderlyWay(t *testing.T) {
	example := httptest.NewTLSServer(nil) // it supplies a certificate
	example.Close()
	for _, secured := range []*tls.Config{nil, example.TLS} {
		for _, path := range []string{"/success", "/failure", "/shutdown"} {
			begun := make(chan struct{}, 1)
			o := Options{Address: "127.0.0.1:0", TLS: secured}.withDefaults()
			server, err := (&Server{done: make(chan struct{})}).listen(o, writeRowAndEnd(begun))
			if err != nil {
				t.Fatal(err)
			}
			c, err := net.Dial("tcp", server.Address().String())
			if err != nil {
				t.Fatal(err)
			}
			if secured != nil {
				c = tls.Client(c, &tls.Config{InsecureSkipVerify: true})
			}
			fmt.Fprintf(c, "GET %s HTTP/1.0\r\n\r\n", path)
			<-begun
			expired, cancel := context.WithCancel(t.Context())
			cancel()
			if path == "/shutdown" {
				_ = server.Shutdown(expired) // it reports the open request
			}
			text, err := io.ReadAll(c)
			if (err == nil) != (path == "/success") || err == nil && !strings.HasSuffix(string(text), "\r\n\r\nrow\n") {
				t.Errorf("%s, with TLS %t: %q, %v", path, secured != nil, text, err)
			}
			_ = c.Close()
			_ = server.Shutdown(expired)
		}
	}
}

func TestTheClientNoticesAFailureThatAProxyHides(t *testing.T) {
	node := writeRowAndEnd(make(chan struct{}, 2))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() { _ = recover() }()
		node.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	c, _ := client.New(client.Config{URL: proxy.URL})
	for path, want := range map[string]error{"/success": nil, "/failure": io.ErrUnexpectedEOF} {
		response, err := c.Send(t.Context(), http.MethodGet, path, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(response.Body)
		if string(text) != "row\n" || err != want {
			t.Errorf("%s: %q, %v", path, text, err)
		}
		_ = response.Body.Close()
	}
}
