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
	"dormouse/internal/util/timing"
)

const (
	// chunkSize is the number of bytes that an HTTP response sends at a time, which is also the size of
	// its only buffer.
	chunkSize = 4 << 10
	// maxChunkDelay is the longest time for which the rate limit delays a chunk. It is far below the 30
	// s of silence after which Anjay aborts a download.
	maxChunkDelay = 5 * time.Second
	// maxStall is how long a download may make no progress, because the client does not read or because
	// the image's shard is unavailable.
	maxStall   = 2 * time.Minute
	retryPause = 250 * time.Millisecond
)

// ServeHTTP serves GET and HEAD requests for /f/{token}, and supports at most one byte range (RFC 9110
// section 14). It sends few headers, because some modems have only 2 kB for headers and body together.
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
	case isPermanentError(err):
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

// retry calls f repeatedly until f succeeds or fails permanently, or until maxStall has passed or ctx
// is done. It returns the last error.
func retry(ctx context.Context, f func() error) error {
	for began := time.Now(); ; {
		err := f()
		if err == nil || isPermanentError(err) || time.Since(began) > maxStall || !timing.Sleep(ctx, retryPause) {
			return err
		}
	}
}

// response serves as both the source and the destination for http.ServeContent: it reads the firmware
// image, and writes the HTTP body at a limited rate.
type response struct {
	http.ResponseWriter
	server   *Server
	ctx      context.Context
	transfer *transfer
	end      int64 // offset of the end of the last read
}

// WriteHeader sends the response header. It changes Go's spelling Etag to the RFC's spelling ETag,
// because small clients compare header names byte by byte.
func (r *response) WriteHeader(status int) {
	if h := r.Header(); h["Etag"] != nil {
		h["ETag"] = h["Etag"]
		delete(h, "Etag")
	}
	r.ResponseWriter.WriteHeader(status)
}

// ReadAt reads a range that lies within the firmware image, and retries after temporary errors. It
// fails once the download token is no longer valid.
func (r *response) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		err = retry(r.ctx, func() error {
			if r.transfer.ended.Load() {
				return errNoToken
			}
			from, err := r.server.o.Images.Load(r.ctx, r.transfer.Image, offset+int64(n))
			n += copy(p[n:], from)
			return err
		})
		if err != nil {
			break
		}
	}
	r.end = offset + int64(n)
	return n, err
}

// ReadFrom sends the response body at the configured byte rate. Implementing this method also avoids
// the 32 KiB buffer of io.Copy.
func (r *response) ReadFrom(body io.Reader) (sent int64, err error) {
	chunk := make([]byte, chunkSize)
	control := http.NewResponseController(r.ResponseWriter)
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
