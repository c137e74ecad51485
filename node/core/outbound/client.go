package outbound

import (
	"crypto/tls"
	"net/http"
	"strconv"
	"time"

	"dormouse/internal/domain/decoder"
)

const (
	handshakeTimeout = 10 * time.Second
	idleTimeout      = time.Minute
)

// ClientOptions holds the settings for NewClient that differ between the services that make HTTP
// requests.
type ClientOptions struct {
	// MaxIdle and MaxIdlePerHost limit the number of idle connections that are kept open for reuse. If
	// MaxIdle is 0, each request uses a new HTTP/1.1 connection.
	MaxIdle, MaxIdlePerHost int
	// MaxHeaderBytes limits the size of a response's headers.
	MaxHeaderBytes int64
	// TLS is a configuration returned by NewTLS. If it is nil, the client trusts the system's CAs.
	TLS *tls.Config
	// CheckRedirect is used as http.Client.CheckRedirect. If it is nil, the client follows no redirects
	// and returns the redirect response to the caller.
	CheckRedirect func(next *http.Request, via []*http.Request) error
}

// NewClient returns an HTTP client that makes every connection through the guard, including those after
// a redirect. The client never uses a proxy, because the guard would then see only the proxy's address.
// It does not decompress responses, so limiting the bytes that the caller reads also limits memory use.
func NewClient(g *Guard, o ClientOptions) *http.Client {
	if o.CheckRedirect == nil {
		o.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	return &http.Client{
		Transport: &http.Transport{
			DialContext: g.DialContext, TLSClientConfig: o.TLS, TLSHandshakeTimeout: handshakeTimeout,
			DisableCompression: true, MaxResponseHeaderBytes: o.MaxHeaderBytes,
			DisableKeepAlives: o.MaxIdle == 0, ForceAttemptHTTP2: o.MaxIdle > 0,
			MaxIdleConns: o.MaxIdle, MaxIdleConnsPerHost: o.MaxIdlePerHost, IdleConnTimeout: idleTimeout,
		},
		CheckRedirect: o.CheckRedirect,
	}
}

// Sign sets the Standard Webhooks 1.0 headers (ID, timestamp and signature) for a request body. The
// caller must pass the same id each time that it sends the same message. If key is nil, Sign sets only
// the ID and the timestamp.
func Sign(h http.Header, key []byte, id string, now time.Time, body []byte) {
	h.Set(decoder.HeaderID, id)
	h.Set(decoder.HeaderTime, strconv.FormatInt(now.Unix(), 10))
	if key != nil {
		h.Set(decoder.HeaderSignature, decoder.Sign(key, id, now, body))
	}
}
