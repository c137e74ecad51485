package images

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
	"dormouse/node/core/outbound"
)

const (
	maxRedirects = 5
	// maxSilence is how long a fetch waits for data from the package's server before it fails.
	maxSilence = time.Minute
)

var errSilent = errors.New("the host sent no data for one minute")

// newClient returns the HTTP client that fetches firmware packages. The client follows up to
// maxRedirects redirects, but never from https to http.
func newClient(targets decoder.Targets) *http.Client {
	return outbound.NewClient(&outbound.Guard{Targets: targets}, outbound.ClientOptions{
		MaxHeaderBytes: 64 << 10,
		CheckRedirect: func(r *http.Request, via []*http.Request) error {
			r.Header.Del("Referer") // the query of a signed URL is a secret
			from, to := via[len(via)-1].URL.Scheme, r.URL.Scheme
			switch {
			case len(via) > maxRedirects:
				return permanentFailure("The URL of the package redirects more than %d times.", maxRedirects)
			case to != "https" && to != from:
				return permanentFailure("The URL of the package redirects from %s to %.20s, but a redirect must keep its scheme or switch to https.", from, to)
			}
			return nil
		},
	})
}

// permanentFailure returns a api.ErrUnprocessable error with a formatted message, for a failure
// that a retry would not fix.
func permanentFailure(format string, args ...any) error {
	return api.Refuse(api.ErrUnprocessable, format, args...)
}

// openPackage requests a firmware package over HTTP or HTTPS, and returns the response body. Its errors
// mention only the host, because the rest of the URL may be secret.
func openPackage(ctx context.Context, client *http.Client, address string) (io.ReadCloser, error) {
	request, err := http.NewRequest(http.MethodGet, address, nil)
	if err != nil || request.URL.Hostname() == "" || request.URL.Scheme != "http" && request.URL.Scheme != "https" {
		return nil, noAccess{permanentFailure("The server must fetch the package for this device, but it can fetch only http and https URLs. " +
			"Upload the file instead.")}
	}
	request.Header.Set("Accept-Encoding", "identity")
	ctx, cancel := context.WithCancelCause(ctx)
	b := &body{host: request.URL.Host, cancel: cancel, silence: time.AfterFunc(maxSilence, func() { cancel(errSilent) })}
	response, err := client.Do(request.WithContext(ctx))
	b.silence.Stop()
	if err != nil {
		cancel(nil)
		return nil, classifyFailure(b.host, err)
	}
	b.from = response.Body
	if err := checkResponse(b.host, response); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// checkResponse returns an error if an HTTP response does not contain the package itself, because it
// has an error status, is a web page or has a content encoding. Temporary failures match
// api.ErrBusy.
func checkResponse(host string, r *http.Response) error {
	switch status, coding := r.StatusCode, r.Header.Get("Content-Encoding"); {
	case status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout:
		return api.Refuse(api.ErrBusy, "%s responded with %d %s to the request for the package.", host, status, http.StatusText(status))
	case status == http.StatusUnauthorized:
		return noAccess{permanentFailure("%s responded with %d %s to the request for the package.", host, status, http.StatusText(status))}
	case status != http.StatusOK:
		return permanentFailure("%s responded with %d %s to the request for the package.", host, status, http.StatusText(status))
	case strings.HasPrefix(strings.ToLower(r.Header.Get("Content-Type")), "text/html"):
		return permanentFailure("%s responded with a web page instead of a package. Use the direct link to the file.", host)
	case coding != "" && !strings.EqualFold(coding, "identity"):
		return permanentFailure("%s sends the package with Content-Encoding %.20q, so it is unclear which bytes the device needs. Upload the file instead.", host, coding)
	}
	return nil
}

// classifyFailure converts an error from requesting or reading a package into an error with a message
// for users. The result matches api.ErrBusy if a retry may succeed, and is a permanent failure
// otherwise.
func classifyFailure(host string, err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	if barred, ok := errors.AsType[*outbound.TargetError](err); ok {
		return noAccess{permanentFailure("The package is at %s, which is not a public address. The operator of the node can allow it with --firmware-targets.", barred.Addr)}
	}
	if untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return noAccess{permanentFailure("The certificate of %s is not accepted: %v.", host, untrusted.Err)}
	}
	if name, ok := errors.AsType[*net.DNSError](err); ok && name.IsNotFound {
		return permanentFailure("The host of the package, %s, does not exist.", name.Name)
	}
	if api.Refused(err) {
		return err
	}
	return api.Refuse(api.ErrBusy, "The package cannot be fetched from %s: %v.", host, err)
}

// body wraps the HTTP response body of a package. A read fails if the server sends nothing for
// maxSilence, or if the body turns out to be empty.
type body struct {
	from    io.ReadCloser
	host    string
	silence *time.Timer
	cancel  context.CancelCauseFunc
	length  int64
}

func (b *body) Read(p []byte) (int, error) {
	b.silence.Reset(maxSilence)
	n, err := b.from.Read(p)
	b.silence.Stop()
	b.length += int64(n)
	switch {
	case err == io.EOF && b.length == 0:
		err = permanentFailure("%s responded with an empty file to the request for the package.", b.host)
	case err != nil && err != io.EOF:
		err = classifyFailure(b.host, err)
	}
	return n, err
}

func (b *body) Close() error {
	defer b.cancel(nil)
	return b.from.Close()
}
