package admin

import (
	"context"
	"io"
	"mime"
	"net/http"
	"time"

	"dormouse/node/api"
)

const (
	// maxFiles bounds the files of one tenant that come or go; beyond it the answer is 503. Each takes
	// about half a MiB.
	maxFiles = 32
	// fileTime bounds one.
	fileTime = time.Hour
	// filePause is how long a client may take for the next bytes.
	filePause = 30 * time.Second
)

// transfer serves a resource whose bodies are files: in their own places, so that slow
// clients keep nobody from the rest of the API, and as long as something moves.
func (s *site) transfer(res resource) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), fileTime)
		defer cancel()
		r = r.WithContext(ctx)
		p := &paced{ResponseWriter: w, body: r.Body, control: http.NewResponseController(w)}
		r.Body = p
		_ = p.control.SetReadDeadline(time.Time{}) // that of the listener would end the request
		s.serve(res, p, r)
	})
}

// paced gives the client filePause for each step in either direction.
type paced struct {
	http.ResponseWriter
	body    io.ReadCloser
	control *http.ResponseController

	extraWritePause time.Duration // is added to filePause for writes
}

// A listener that knows no deadlines has none to move: it is a test's.

func (p *paced) Read(b []byte) (int, error) {
	_ = p.control.SetReadDeadline(time.Now().Add(filePause))
	n, err := p.body.Read(b)
	if err != nil {
		_ = p.control.SetReadDeadline(time.Time{}) // what follows is ours
	}
	return n, err
}

func (p *paced) Close() error { return p.body.Close() }

func (p *paced) Write(b []byte) (int, error) {
	_ = p.control.SetWriteDeadline(time.Now().Add(filePause + p.extraWritePause))
	return p.ResponseWriter.Write(b)
}

func (p *paced) Unwrap() http.ResponseWriter { return p.ResponseWriter }

// sendBinary answers with the file, or the part of it that is asked for. It came from anybody
// with a login: a browser must neither show it nor run what is in it.
func sendBinary(w http.ResponseWriter, r *http.Request, b *api.Binary) {
	info, _ := b.Object.Binary()
	h := w.Header()
	h.Set("Content-Type", info.ContentType)
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": b.Object.Name}))
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
	h.Set("ETag", `"`+b.Version+`"`)
	http.ServeContent(w, r, "", time.Time{}, b.Bytes)
}
