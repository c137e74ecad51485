package target

import (
	"context"
	"io"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"strings"
	"sync/atomic"

	"dormouse/node/core/outbound"
)

// Call is a single request to a webhook that must not arrive twice, such as one that sends an SMS.
type Call struct {
	// Server is a Config of the type "webhook", of which only the URL, the headers and the TLS settings are used.
	Server                    Config
	Method, ContentType, Body string
	// Confidential lists the texts that errors and excerpts must not quote.
	Confidential []string
}

// Response is a server's response to a Call.
type Response struct {
	Status    int
	Body      string // it may contain secrets; see Call.Excerpt
	IsPartial bool   // the body was cut off, or is too long to be read to its end
}

// UnknownOutcomeError reports that the server may have carried out a Call, although it has not said so.
type UnknownOutcomeError struct{ error }

// Send makes the call, and returns the response, whatever its status is.
func (c *Call) Send(ctx context.Context, guard *outbound.Guard) (Response, error) {
	var isConnected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { isConnected.Store(true) }})
	request, err := http.NewRequestWithContext(ctx, c.Method, c.Server.URL, strings.NewReader(c.Body))
	if err != nil {
		return Response{}, c.Explain(err)
	}
	request.Header.Set("User-Agent", "dormouse")
	if c.ContentType != "" {
		request.Header.Set("Content-Type", c.ContentType)
	}
	for name, value := range c.Server.Headers {
		request.Header.Set(name, value)
	}
	response, err := c.Client(guard).Do(request)
	if err != nil && isConnected.Load() {
		return Response{}, &UnknownOutcomeError{c.Explain(err)}
	}
	if err != nil {
		return Response{}, c.Explain(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponse+1))
	return Response{response.StatusCode, string(body), err != nil || len(body) > maxResponse}, nil
}

// Client returns an HTTP client for the call's server. Each request gets a connection of its own, because net/http would
// repeat a request on a reused connection.
func (c *Call) Client(guard *outbound.Guard) *http.Client {
	return outbound.NewClient(guard, outbound.ClientOptions{MaxHeaderBytes: maxResponse, TLS: c.Server.tlsConfig()})
}

// Explain converts an error of the HTTP client into one that an operator can understand, and that quotes nothing confidential.
func (c *Call) Explain(err error) error { return c.redactor().explain(err) }

// Excerpt reduces a text from the server to one short line that quotes nothing confidential.
func (c *Call) Excerpt(text string) string { return c.redactor().excerpt(text) }

func (c *Call) redactor() *Config {
	redactor := &Config{Secrets: Secrets{Headers: map[string]string{}}}
	for i, text := range c.Confidential {
		redactor.Headers[strconv.Itoa(i)] = text
	}
	return redactor
}
