package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
)

// An Error is an answer with an HTTP status of 300 or more.
type Error struct {
	Status int // such as 404
	// Kind is the API's area and kind of error, such as "inventory/Not Found". It is empty if the
	// answer is no error of the API, but for example the page of a proxy.
	Kind string
	// Message is the node's explanation. If there is none, it is the name of the status and the
	// beginning of the body.
	Message string
	// RetryAfter is how long the node asks the caller to wait, or 0.
	RetryAfter time.Duration
	// MaxPageSize is a page size that would fit, if the node refused a page as too large.
	MaxPageSize int
	// Body is the whole answer. Some routes list each fault of the request there.
	Body string
}

// Error returns the status and the message.
func (e *Error) Error() string { return fmt.Sprintf("client: status %d: %s", e.Status, e.Message) }

// StatusCode returns the HTTP status of the [*Error] in err, or 0 if err holds none.
func StatusCode(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Status
	}
	return 0
}

// readError builds the Error of a response. The caller closes the body.
func readError(response *http.Response) *Error {
	e := &Error{Status: response.StatusCode}
	seconds, _ := strconv.Atoi(response.Header.Get("Retry-After"))
	e.RetryAfter = time.Duration(seconds) * time.Second
	e.MaxPageSize, _ = strconv.Atoi(response.Header.Get("X-Max-Page-Size"))
	text, _ := io.ReadAll(io.LimitReader(response.Body, platform.MaxCollection)) // the status is enough if this fails
	e.Body = string(text)
	var fault struct{ Error, Message string }
	if json.Unmarshal(text, &fault) == nil && fault.Message != "" {
		e.Kind, e.Message = fault.Error, fault.Message
	} else {
		e.Message = strings.TrimSpace(fmt.Sprintf("%s. %.200s", http.StatusText(e.Status), text))
	}
	return e
}
