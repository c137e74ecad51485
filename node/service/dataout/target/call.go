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
	// Confidential lists the texts that errors must not quote.
	Confidential []string
}

// UnknownOutcomeError reports that the server may have carried out a Call, although it has not said so.
type UnknownOutcomeError struct{ error }

// Send makes the call on a connection of its own, because net/http would repeat a request on a reused connection. It
// returns nil if the response has a 2xx status.
func (c *Call) Send(ctx context.Context, guard *outbound.Guard) error {
	redactor := Config{Secrets: Secrets{Headers: map[string]string{}}}
	for i, text := range c.Confidential {
		redactor.Headers[strconv.Itoa(i)] = text
	}
	var isConnected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { isConnected.Store(true) }})
	request, err := http.NewRequestWithContext(ctx, c.Method, c.Server.URL, strings.NewReader(c.Body))
	if err != nil {
		return redactor.explain(err)
	}
	request.Header.Set("User-Agent", "dormouse")
	if c.ContentType != "" {
		request.Header.Set("Content-Type", c.ContentType)
	}
	for name, value := range c.Server.Headers {
		request.Header.Set(name, value)
	}
	client := outbound.NewClient(guard, outbound.ClientOptions{MaxHeaderBytes: maxResponse, TLS: c.Server.tlsConfig()})
	response, err := client.Do(request)
	if err != nil && isConnected.Load() {
		return &UnknownOutcomeError{redactor.explain(err)}
	}
	if err != nil {
		return redactor.explain(err)
	}
	defer response.Body.Close()
	status := response.StatusCode
	if status/100 == 2 {
		return nil
	}
	words, _ := io.ReadAll(io.LimitReader(response.Body, maxResponse)) // only the status decides the result
	err = (&webhook{Config: &redactor}).statusError(response, string(words), 1)
	if status == http.StatusBadGateway || status == http.StatusGatewayTimeout { // a proxy may have passed the request on
		return &UnknownOutcomeError{err}
	}
	return err
}
