package admin

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"net"
	"net/http"
	"sync"

	"dormouse/internal/util/endmark"
)

// connections knows the TCP connections of a server whose current response ends only with the connection.
type connections struct{ openEnded sync.Map }

// connection is the TCP connection of a request.
type connection struct {
	*net.TCPConn
	all *connections
}

type connectionKey struct{}

// attach is http.Server.ConnContext.
func (all *connections) attach(ctx context.Context, c net.Conn) context.Context {
	if secured, isTLS := c.(*tls.Conn); isTLS {
		c = secured.NetConn()
	}
	if tcp, isTCP := c.(*net.TCPConn); isTCP {
		return context.WithValue(ctx, connectionKey{}, &connection{tcp, all})
	}
	return ctx
}

// resetOpenEnded resets the connections with unfinished responses. Package http would first end TLS in an orderly way.
func (all *connections) resetOpenEnded() {
	for c := range all.openEnded.Range {
		_ = c.(*connection).Close() // it may have been closed already
	}
}

// beginOpenEnded makes the kernel reset the connection when it is closed, which includes the death of the process.
func (c *connection) beginOpenEnded() {
	_ = c.SetLinger(0) // this fails only for a closed connection
	c.all.openEnded.Store(c, true)
}

func (c *connection) endOpenEnded(isComplete bool) {
	c.all.openEnded.Delete(c)
	if isComplete {
		_ = c.SetLinger(-1)
	} else {
		_ = c.Close()
	}
}

// withVisibleEnds lets every client tell a complete response from one that was cut off. A handler reports a failure
// after its first byte by panicking with http.ErrAbortHandler.
//
// A Content-Length, the chunks of HTTP/1.1 and the frames of HTTP/2 show a missing end by themselves. Without them, a
// response of HTTP/1.0, which proxies such as nginx speak, ends with its connection, so an incomplete one is reset. A proxy
// may still hide that reset. Clients can therefore also ask for the mark of package endmark.
func withVisibleEnds(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead || r.ProtoAtLeast(1, 1) && r.Header.Get(endmark.Header) == "" {
			next.ServeHTTP(w, r)
			return
		}
		response := &endedResponse{ResponseWriter: w, request: r}
		isComplete := false
		defer func() {
			if response.openEnded != nil {
				response.openEnded.endOpenEnded(isComplete)
			}
		}()
		next.ServeHTTP(response, r)
		isComplete = response.finish() == nil
	})
}

// endedResponse is the http.ResponseWriter of withVisibleEnds.
type endedResponse struct {
	http.ResponseWriter
	request *http.Request

	hasBegun  bool
	mark      []byte      // follows the body; nil if none was announced
	openEnded *connection // nil unless the body ends with this connection
}

func (e *endedResponse) WriteHeader(status int) {
	e.begin(status)
	e.ResponseWriter.WriteHeader(status)
}

func (e *endedResponse) Write(b []byte) (int, error) {
	e.begin(http.StatusOK)
	return e.ResponseWriter.Write(b)
}

// FlushError is called by http.ResponseController.
func (e *endedResponse) FlushError() error {
	e.begin(http.StatusOK)
	return http.NewResponseController(e.ResponseWriter).Flush()
}

func (e *endedResponse) Unwrap() http.ResponseWriter { return e.ResponseWriter }

// begin decides, before the headers are sent, how the client will recognize the end of the body.
func (e *endedResponse) begin(status int) {
	if e.hasBegun {
		return
	}
	e.hasBegun = true
	header := e.Header()
	if status != http.StatusOK || header.Get("Content-Length") != "" {
		return
	}
	if e.request.Header.Get(endmark.Header) != "" && header.Get("Content-Encoding") == "" { // gzip marks its own end
		token := rand.Text()
		header.Set(endmark.Header, token)
		e.mark = endmark.Of(token)
	}
	c, _ := e.request.Context().Value(connectionKey{}).(*connection)
	if c != nil && !e.request.ProtoAtLeast(1, 1) {
		c.beginOpenEnded()
		e.openEnded = c
	}
}

// finish sends the rest of a response whose handler has succeeded.
func (e *endedResponse) finish() (err error) {
	if e.mark != nil {
		_, err = e.Write(e.mark)
	}
	if err == nil && e.openEnded != nil {
		err = e.FlushError()
	}
	return err
}
