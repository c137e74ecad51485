package target

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/decoder"
	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/feed"
)

const (
	maxConnections = 8
	maxBatch       = 500     // messages in one request
	maxBatchBytes  = 1 << 20 // bytes in a request that has more than one message
	maxHeaders     = 16
	maxHeaderValue = 4096     // bytes in the value of a custom header
	maxResponse    = 16 << 10 // bytes to read of a response's header, and again of its body
	minKey         = 16       // bytes in a decoded signing secret
	maxRetryAfter  = time.Hour
)

func init() {
	targetTypes["webhook"] = &targetType{
		fields:  "url secret previousSecret headers format batch connections tls ca certificate key",
		schemes: []scheme{{"https", "443", true}, {"http", "80", false}},
		example: "https://example.com/hook",
		check:   checkWebhook, open: openWebhook,
	}
}

// headerName matches a valid HTTP header name, which is a token as defined in RFC 9110 section 5.6.2.
// ownHeader matches the header names that users cannot configure, because the node or the HTTP protocol
// sets them.
var (
	headerName = regexp.MustCompile("^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$")
	ownHeader  = regexp.MustCompile(`(?i)^((webhook|ce|content|proxy)[-_].*|host|connection|keep-alive|transfer-encoding|te|trailer|upgrade|expect)$`)
)

// checkWebhook validates the signing secrets, the batch and connection limits, and the custom headers
// of a webhook target.
func checkWebhook(c *Config) error {
	const form = "must be whsec_ followed by at least %d bytes in base64; to generate a secret, run: echo whsec_$(openssl rand -base64 32)"
	switch {
	case c.Secret != "" && signingKey(c.Secret) == nil:
		return fieldError("secret", form, minKey)
	case c.PreviousSecret != "" && signingKey(c.PreviousSecret) == nil:
		return fieldError("previousSecret", form, minKey)
	case c.PreviousSecret != "" && c.Secret == "":
		return fieldError("secret", "is required when %s is set", platform.Field("previousSecret"))
	case c.Batch < 0 || c.Batch > maxBatch:
		return fieldError("batch", "must be from 1 to %d", maxBatch)
	case c.Batch > 0 && c.Format == formatData:
		return fieldError("batch", "cannot be combined with the format \"data\", because the batched messages would have no ID or type")
	case c.Connections < 0 || c.Connections > maxConnections:
		return fieldError("connections", "must be from 1 to %d", maxConnections)
	case len(c.Headers) > maxHeaders:
		return fieldError("headers", "must not have more than %d headers", maxHeaders)
	}
	seen := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(c.Headers)) {
		switch value := c.Headers[name]; {
		case !headerName.MatchString(name):
			return fieldError("headers", "a header name is empty, is too long, or contains an invalid character such as a space or a colon")
		case ownHeader.MatchString(name):
			return fieldError("headers", "the header %s cannot be specified, because dormouse sets it automatically", name)
		case seen[strings.ToLower(name)]:
			return fieldError("headers", "the header %s is listed twice", name)
		case len(value) > maxHeaderValue || !isPlainText(value):
			return fieldError("headers", "the value of %s must not contain control characters or be longer than %d bytes", name, maxHeaderValue)
		}
		seen[strings.ToLower(name)] = true
	}
	return nil
}

// signingKey decodes a webhook secret, which is "whsec_" followed by base64, into its key bytes. It
// returns nil if the secret is malformed or too short.
func signingKey(secret string) []byte {
	encoded, prefixed := strings.CutPrefix(secret, "whsec_")
	key, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
	if !prefixed || err != nil || len(key) < minKey {
		return nil
	}
	return key
}

// webhook is a Target that posts messages over HTTP according to Standard Webhooks 1.0. It does not
// follow redirects.
type webhook struct {
	*Config
	client           *http.Client
	key, previousKey []byte
	header           http.Header
	slots            chan struct{} // semaphore that holds one element per request in progress
}

func openWebhook(c *Config, env Env) Target {
	connections := cmp.Or(c.Connections, maxConnections)
	w := &webhook{
		Config: c, key: signingKey(c.Secret), previousKey: signingKey(c.PreviousSecret),
		client: outbound.NewClient(env.Guard, outbound.ClientOptions{
			MaxIdle: connections, MaxIdlePerHost: connections, MaxHeaderBytes: maxResponse, TLS: c.tlsConfig(),
		}),
		header: http.Header{"User-Agent": {"dormouse"}, "Content-Type": {c.contentType()}},
		slots:  make(chan struct{}, connections),
	}
	w.client.Transport.(*http.Transport).MaxConnsPerHost = connections
	if c.Batch > 0 {
		w.header.Set("Content-Type", "application/cloudevents-batch+json")
	}
	for name, value := range c.Headers {
		w.header.Set(name, value)
	}
	return w
}

func (w *webhook) Close() { w.client.CloseIdleConnections() }

func (w *webhook) Send(ctx context.Context, batch []feed.Message) (n int, err error) {
	if w.Batch == 0 {
		return sendInLanes(batch, cap(w.slots), func(m *feed.Message) error {
			header := w.header.Clone()
			for name, value := range w.attributes(m) {
				header.Set("ce-"+name, value)
			}
			return w.post(ctx, header, m.ID, w.payload(m), 1)
		})
	}
	for n < len(batch) {
		id, body, count := w.encodeArray(batch[n:min(n+w.Batch, len(batch))])
		if err := w.post(ctx, w.header.Clone(), id, body, count); err != nil {
			return n, err
		}
		n += count
	}
	return n, nil
}

// encodeArray encodes messages as a JSON array, taking as many as fit into one request body. It returns the
// request's webhook ID, the body and the number of messages encoded.
//
// The ID is a hash of the IDs of all encoded messages. A retry that includes additional messages therefore
// gets a new ID, and the receiver does not discard it as a duplicate.
func (w *webhook) encodeArray(messages []feed.Message) (id string, body []byte, count int) {
	hash := sha256.New()
	for ; count < len(messages); count++ {
		m := &messages[count]
		longer := w.appendPayload(append(body, ','), m)
		if count > 0 && len(longer) >= maxBatchBytes {
			break
		}
		body = longer
		io.WriteString(hash, m.Source+" "+m.ID+" ")
	}
	body[0] = '['
	return hex.EncodeToString(hash.Sum(nil)[:16]), append(body, ']'), count
}

// post waits for a free connection slot, and then signs and sends one webhook request whose body
// contains count messages. It returns nil if the response has a 2xx status.
func (w *webhook) post(ctx context.Context, header http.Header, id string, body []byte, count int) error {
	select {
	case w.slots <- struct{}{}:
		defer func() { <-w.slots }()
	case <-ctx.Done():
		return w.explain(ctx.Err())
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, w.URL, bytes.NewReader(body))
	if err != nil {
		return w.explain(err)
	}
	now := time.Now()
	outbound.Sign(header, w.key, id, now, body)
	if w.previousKey != nil {
		header.Set(decoder.HeaderSignature, header.Get(decoder.HeaderSignature)+" "+decoder.Sign(w.previousKey, id, now, body))
	}
	// The presence of this header makes net/http retry a request if the server has just closed the idle
	// connection. Because the header has no value, it is not sent.
	if _, set := header["Idempotency-Key"]; !set {
		header["Idempotency-Key"] = nil
	}
	request.Header = header
	response, err := w.client.Do(request)
	if err != nil {
		return w.explain(err)
	}
	defer response.Body.Close()
	words, _ := io.ReadAll(io.LimitReader(response.Body, maxResponse)) // a read error does not matter, because only the status decides the result
	if response.StatusCode/100 == 2 {
		return nil
	}
	return w.statusError(response, string(words), count)
}

// statusError converts an unsuccessful webhook response into an error whose type tells the sender how to
// react. The argument words is the response body, and count is the number of messages in the request.
func (w *webhook) statusError(response *http.Response, words string, count int) error {
	status := response.StatusCode
	reason := strings.TrimSpace(fmt.Sprintf("the webhook responded with %d %s", status, http.StatusText(status)))
	if status/100 == 3 {
		return errors.New(reason + ", but redirects are not followed: enter the final URL")
	}
	reason = w.withExcerpt(reason, words)
	switch status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return &RefusedError{reason, count}
	case http.StatusGone:
		return &GoneError{reason}
	}
	if wait := parseRetryAfter(response.Header.Get("Retry-After"), time.Now()); wait > 0 {
		return &BusyError{reason, wait}
	}
	if status == http.StatusInternalServerError {
		return &CrashError{reason}
	}
	return errors.New(reason)
}

// parseRetryAfter returns the delay that a Retry-After header requests as seconds or as a date (RFC
// 9110 section 10.2.3), limited to maxRetryAfter. It returns 0 if the value is invalid or in the past.
func parseRetryAfter(value string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	if at, err := http.ParseTime(value); err == nil {
		return min(max(at.Sub(now), 0), maxRetryAfter)
	}
	return 0
}
