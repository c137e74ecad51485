package outbound

import (
	"crypto/tls"
	"net/http"
	"strconv"
	"time"

	"dormouse/codec/decoder"
)

const (
	handshakeTimeout = 10 * time.Second
	idleTimeout      = time.Minute
)

// ClientOptions are what differs between the HTTP clients of services.
type ClientOptions struct {
	// MaxIdle and MaxIdlePerHost limit the connections that stay open for the next call.
	// With a MaxIdle of 0, each call has a connection of its own and uses HTTP/1.1.
	MaxIdle, MaxIdlePerHost int
	// MaxHeaderBytes limits the header of a response.
	MaxHeaderBytes int64
	// TLS comes from NewTLS. If it is nil, the system's CAs are trusted.
	TLS *tls.Config
	// CheckRedirect is that of http.Client. If it is nil, the caller gets the redirect itself.
	CheckRedirect func(next *http.Request, via []*http.Request) error
}

// NewClient returns a client that dials through the guard, also after a redirect. It uses no
// proxy, because the guard would see only the proxy's address. It decompresses nothing, so a
// limit on the bytes that the caller reads is a limit on memory too.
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

// Sign sets the headers of Standard Webhooks 1.0 for a body. The ID must be the same each time
// that a message is sent. With a nil key it sets only the ID and the time.
func Sign(h http.Header, key []byte, id string, now time.Time, body []byte) {
	h.Set(decoder.HeaderID, id)
	h.Set(decoder.HeaderTime, strconv.FormatInt(now.Unix(), 10))
	if key != nil {
		h.Set(decoder.HeaderSignature, decoder.Sign(key, id, now, body))
	}
}
