package admin

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"

	"dormouse/node/api"
)

// minCompressed is the minimum size, in bytes, of a response body that is compressed. A shorter body
// fits into one packet anyway.
const minCompressed = 1400

var gzipWriters = sync.Pool{New: func() any {
	z, _ := gzip.NewWriterLevel(io.Discard, gzip.BestSpeed) // the level is valid
	return z
}}

// compressBody returns a response body compressed with gzip, and sets the corresponding headers. If the
// body is short or the client does not accept gzip, it returns the body unchanged.
func compressBody(w http.ResponseWriter, r *http.Request, body []byte) []byte {
	if len(body) < minCompressed {
		return body
	}
	w.Header().Add("Vary", "Accept-Encoding")
	if !acceptsGzip(r.Header.Values("Accept-Encoding")) {
		return body
	}
	var small bytes.Buffer
	z := gzipWriters.Get().(*gzip.Writer)
	defer gzipWriters.Put(z)
	z.Reset(&small)
	if _, err := z.Write(body); err != nil || z.Close() != nil { // writing to memory does not fail
		return body
	}
	w.Header().Set("Content-Encoding", "gzip")
	return small.Bytes()
}

// acceptsGzip reports whether the values of Accept-Encoding allow gzip.
func acceptsGzip(accepted []string) bool {
	for item := range strings.SplitSeq(strings.Join(accepted, ","), ",") {
		name, weight, _ := strings.Cut(strings.ToLower(item), ";")
		name = strings.TrimSpace(name)
		if name != "gzip" && name != "x-gzip" && name != "*" {
			continue
		}
		_, value, weighted := strings.Cut(weight, "q=")
		q, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
		return !weighted || err == nil && q > 0
	}
	return false
}

// decompressBody returns a reader that decodes a request body according to its Content-Encoding header. The
// argument most is the size limit in bytes. Decompression stops one byte past the limit, so that the caller
// can detect a body that is too large.
func decompressBody(r *http.Request, body io.Reader, most int) (io.Reader, error) {
	switch encoding := strings.ToLower(strings.TrimSpace(r.Header.Get("Content-Encoding"))); encoding {
	case "", "identity":
		return body, nil
	case "gzip", "x-gzip":
		z, err := gzip.NewReader(body)
		if err != nil {
			return nil, api.Refuse(api.ErrBadRequest, "The Content-Encoding header specifies gzip, but the request body is not valid gzip data.")
		}
		return io.LimitReader(z, int64(most)+1), nil
	default:
		return nil, api.Refuse(api.ErrMediaType, "The Content-Encoding %.40q is not supported. Send the request body uncompressed or compressed with gzip.", encoding)
	}
}
