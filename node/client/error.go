package client

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
)

// An Error describes an API response with an HTTP status of 300 or more.
type Error struct {
	Status int // such as 404
	// Kind is the API's area and kind of error, such as "inventory/Not Found". It is empty if the
	// response is not an API error, for example if it is the error page of a proxy.
	Kind string
	// Message is the node's explanation. If the response has no explanation, Message is the name of the
	// status followed by the beginning of the body.
	Message string
	// RetryAfter is how long the node asks the caller to wait, or 0.
	RetryAfter time.Duration
	// MaxPageSize is an acceptable page size, if the node rejected a page as too large.
	MaxPageSize int
	// Body is the complete response body. Some routes use it to list every error in the request.
	Body string
}

// Error returns the status and the message.
func (e *Error) Error() string { return fmt.Sprintf("status %d: %s", e.Status, e.Message) }

// FieldErrors returns the rejected fields that the response names, or nil if it names none.
func (e *Error) FieldErrors() []platform.FieldError {
	fault, _ := platform.ParseFault([]byte(e.Body)) // any other body names no fields
	return fault.FieldErrors
}

// Wording returns the message with its code, and with the places where it mentions fields.
func (e *Error) Wording() *platform.Message {
	fault, _ := platform.ParseFault([]byte(e.Body)) // any other body has neither
	sent := &platform.Message{Text: fault.Message, Code: fault.Code, Mentions: fault.Mentions}
	before, after, isExtended := strings.Cut(e.Message, sent.Text)
	if isExtended {
		return platform.Messagef("%s%v%s", before, sent, after)
	}
	return sent.Part(e.Message)
}

// Unconfirmed returns the harmful effects for which the node has rejected the request, or nil if the request failed for
// another reason.
func (e *Error) Unconfirmed() []platform.Effect { return platform.ParseUnconfirmed([]byte(e.Body)) }

// Plan returns the plan that the node asks the caller to confirm, or nil if the request failed for another reason. To
// accept it, repeat the request with the context Confirm(ctx, plan.Confirmation()).
func (e *Error) Plan() *platform.Plan { return platform.ParsePlan([]byte(e.Body)) }

// StatusCode returns the HTTP status of the [*Error] in err, or 0 if err holds none.
func StatusCode(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Status
	}
	return 0
}

// isTemporary reports whether a request failed because a node was unreachable or busy, so that a repetition can succeed.
func isTemporary(err error) bool {
	status := StatusCode(err)
	if status != 0 {
		return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
	}
	return !isUnusableResponse(err) && !isMisconfigured(err)
}

// isUnusableResponse reports whether a complete response has arrived, but is not one of the API.
func isUnusableResponse(err error) bool {
	return wraps[*json.SyntaxError](err) || wraps[*json.UnmarshalTypeError](err) || wraps[*http.MaxBytesError](err)
}

// isMisconfigured reports whether a request failed because of the client's address or TLS settings. An unknown host name
// does not count, because the name of a container can disappear while the container restarts.
func isMisconfigured(err error) bool {
	const internalError = tls.AlertError(80) // the only alert that says nothing about the client
	op, isNetwork := errors.AsType[*net.OpError](err)
	isRejected := isNetwork && op.Op == "remote error" && op.Err.Error() != internalError.Error()
	return isRejected || wraps[*tls.CertificateVerificationError](err) || wraps[tls.RecordHeaderError](err) ||
		wraps[*net.AddrError](err) || errors.Is(err, http.ErrSchemeMismatch)
}

// wraps reports whether err is or wraps an error of the type E.
func wraps[E error](err error) bool {
	_, found := errors.AsType[E](err)
	return found
}

// readError builds an Error from the status, headers and body of a response. The caller must close the
// body.
func readError(response *http.Response) *Error {
	e := &Error{Status: response.StatusCode}
	seconds, _ := strconv.Atoi(response.Header.Get("Retry-After"))
	e.RetryAfter = time.Duration(seconds) * time.Second
	e.MaxPageSize, _ = strconv.Atoi(response.Header.Get("X-Max-Page-Size"))
	text, _ := io.ReadAll(io.LimitReader(response.Body, platform.MaxCollection)) // the status is enough if this fails
	e.Body = string(text)
	fault, _ := platform.ParseFault(text) // a proxy may have sent any other body
	if fault.Message != "" {
		e.Kind = fault.Error
		e.Message = fault.Message
	} else {
		e.Message = strings.TrimSpace(fmt.Sprintf("%s. %.200s", http.StatusText(e.Status), text))
	}
	return e
}
