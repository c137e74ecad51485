package download

import (
	"context"
	"encoding/hex"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"dormouse/actors/firmware"
	"dormouse/internal/timing"
)

const (
	// chunkSize is how much a response sends in one turn, and all the buffer that it has.
	chunkSize = 4 << 10
	// maxChunkDelay is far below the 30 s of silence after which Anjay gives up.
	maxChunkDelay = 5 * time.Second
	// maxStall is how long a client may take no bytes, or a shard give none.
	maxStall   = 2 * time.Minute
	retryPause = 250 * time.Millisecond
)

// ServeHTTP answers GET and HEAD of /f/{token}, with one range at most (RFC 9110 section 14).
// Its headers are few: some modems have 2 kB for headers and body together.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	segment, under := strings.CutPrefix(r.URL.Path, pathPrefix)
	token, ok := firmware.ParseToken(segment)
	if !under || !ok {
		http.NotFound(w, r)
		return
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		w.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	from, _ := netip.ParseAddrPort(r.RemoteAddr)
	var t *transfer
	switch err := retry(r.Context(), func() (err error) { t, err = s.check(r.Context(), token, from.Addr()); return err }); {
	case gone(err):
		http.NotFound(w, r)
		return
	case err != nil:
		panic(http.ErrAbortHandler) // clients resume after a broken connection, but not after a 503
	}
	if ranges := r.Header.Get("Range"); strings.Contains(ranges, ",") || !strings.HasPrefix(ranges, "bytes=") {
		r.Header.Del("Range")
	}
	h := w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("ETag", `"`+hex.EncodeToString(etag(&t.Image))+`"`)
	body := &response{ResponseWriter: w, server: s, ctx: r.Context(), transfer: t}
	http.ServeContent(body, r, "", time.Time{}, io.NewSectionReader(body, 0, t.Image.Size))
}

// retry repeats f while its error may pass, for maxStall at most.
func retry(ctx context.Context, f func() error) error {
	for began := time.Now(); ; {
		err := f()
		if err == nil || gone(err) || time.Since(began) > maxStall || !timing.Sleep(ctx, retryPause) {
			return err
		}
	}
}

// response is both ends of the copy that http.ServeContent makes.
type response struct {
	http.ResponseWriter
	server   *Server
	ctx      context.Context
	transfer *transfer
	end      int64 // of what was read last
}

// WriteHeader spells ETag as the RFC does, for small clients that compare bytes.
func (r *response) WriteHeader(status int) {
	if h := r.Header(); h["Etag"] != nil {
		h["ETag"] = h["Etag"]
		delete(h, "Etag")
	}
	r.ResponseWriter.WriteHeader(status)
}

// ReadAt reads inside the image, as long as the token is valid.
func (r *response) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) && err == nil {
		err = retry(r.ctx, func() error {
			if r.transfer.ended.Load() {
				return errNoToken
			}
			from, err := r.server.o.Images.Load(r.ctx, r.transfer.Image, offset+int64(n))
			n += copy(p[n:], from)
			return err
		})
	}
	r.end = offset + int64(n)
	return n, err
}

// ReadFrom sends the body at the rate. It replaces the 32 KiB buffer of io.Copy, too.
func (r *response) ReadFrom(body io.Reader) (sent int64, err error) {
	chunk, control := make([]byte, chunkSize), http.NewResponseController(r.ResponseWriter)
	for {
		n, err := body.Read(chunk)
		if n > 0 {
			r.server.bytes.wait(r.ctx, n, maxChunkDelay)
			_ = control.SetWriteDeadline(time.Now().Add(maxStall)) // a closed connection fails below
			if _, err := r.Write(chunk[:n]); err != nil {
				return sent, err
			}
			sent += int64(n)
			r.transfer.served(r.end)
			r.server.httpBytes.Add(uint64(n))
		}
		switch {
		case err == io.EOF:
			return sent, nil
		case err != nil:
			return sent, err
		}
	}
}
