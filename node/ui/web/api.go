package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/client"
)

// Error is an error that a page shows to the user. It comes from the API or from the page
// itself.
type Error = client.Error

// AsError converts any error into one with an HTTP status and a message for the user.
func AsError(err error) *Error {
	if f, ok := errors.AsType[*Error](err); ok {
		return f
	}
	classified, message := api.Judge(err)
	seconds, _ := strconv.Atoi(classified.Retry)
	return &Error{
		Status: classified.Status, Message: message, RetryAfter: time.Duration(seconds) * time.Second,
		Body: string(platform.Encode(api.FaultOf(err))),
	}
}

// IsNotFound reports whether err has the status 404.
func IsNotFound(err error) bool { return client.StatusCode(err) == http.StatusNotFound }

// API returns a client that calls the API inside the process. Its calls need v.Context(), which
// carries the signed-in user.
func (v *Visit) API() *client.Client {
	c, err := client.New(client.Config{URL: "http://in-process", Transport: inProcessTransport{v.Site.API, v.Request, v.secrets, nil}})
	if err != nil {
		panic(err) // the URL is valid
	}
	return c
}

// Get decodes the API's response to a GET into result, which may be nil.
func (v *Visit) Get(path string, query url.Values, result any) error {
	return IgnoreWrongTypes(v.API().Get(v.Context(), path, query, result))
}

// Do sends body to the API as JSON, and decodes the response into result. Either may be nil.
func (v *Visit) Do(method, path string, body, result any) error {
	return IgnoreWrongTypes(v.API().Do(v.Context(), method, path, body, result))
}

// Post streams a body of the given content type to the API, and decodes the response into result.
func (v *Visit) Post(path, contentType string, body io.Reader, result any) error {
	response, err := v.API().Send(v.Context(), http.MethodPost, path, http.Header{"Content-Type": {contentType}}, body)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(result); err != nil {
		return fmt.Errorf("cannot decode the API response to POST %s: %w", path, err)
	}
	return nil
}

// GetListPage reads one page of a list from the API. The cursor leads to the next page, and is "" on
// the last one.
func GetListPage[T any](v *Visit, path, member string, query url.Values) (items []T, cursor string, err error) {
	page, err := client.GetPage[json.RawMessage](v.Context(), v.API(), path, member, query)
	if err != nil {
		return nil, "", err
	}
	items = make([]T, len(page.Items))
	for i, item := range page.Items {
		if err := IgnoreWrongTypes(json.Unmarshal(item, &items[i])); err != nil {
			return nil, "", fmt.Errorf("cannot decode an item of the list that the API returned for %s: %w",
				path, err)
		}
	}
	return items, page.Next.Get("cursor"), nil
}

// GetShortList reads a list that fits on the API's largest page.
func GetShortList[T any](v *Visit, path string) ([]T, error) {
	var list platform.Page[T]
	err := v.Get(path, url.Values{"pageSize": {"2000"}}, &list)
	return list.Items, err
}

// IgnoreWrongTypes drops the error about a JSON field of an unexpected type; encoding/json has
// decoded the other fields by then. Users can store anything in a fragment such as c8y_Hardware,
// and that must not break a page.
func IgnoreWrongTypes(err error) error {
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrong.Field != "" {
		return nil
	}
	return err
}

// inProcessTransport hands requests directly to the API's handler. They appear to come over the
// browser's connection, so links and audit entries get the right addresses.
type inProcessTransport struct {
	api     http.Handler
	browser *http.Request
	secrets *secretVersions

	visitLine func([]byte) // see PostForLines
}

// RoundTrip implements http.RoundTripper.
func (t inProcessTransport) RoundTrip(sent *http.Request) (*http.Response, error) {
	r := sent.Clone(sent.Context())
	r.URL.Scheme, r.URL.Host, r.RequestURI = "", "", r.URL.RequestURI()
	r.Host = t.browser.Host
	r.RemoteAddr = t.browser.RemoteAddr
	r.TLS = t.browser.TLS
	w := &responseBuffer{header: http.Header{}, status: http.StatusOK, visitLine: t.visitLine}
	tags := entityTagsOf(r)
	if tags != nil {
		tags.addCondition(r)
	}
	t.api.ServeHTTP(w, r)
	t.secrets.note(r.URL.Path, w.header)
	if tags != nil {
		tags.note(r, w)
	}
	if r.Method != http.MethodDelete { // the page that confirms a deletion has described its effects
		collectWarnings(r.Context(), w.header)
	}
	if sent.Body != nil {
		sent.Body.Close()
	}
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.body)}, nil
}

// responseBuffer is an http.ResponseWriter that keeps the response in memory.
type responseBuffer struct {
	header http.Header
	status int
	body   bytes.Buffer

	visitLine func([]byte) // see PostForLines
}

func (w *responseBuffer) Header() http.Header { return w.header }

func (w *responseBuffer) Write(b []byte) (int, error) {
	n, err := w.body.Write(b)
	w.passLines()
	return n, err
}

func (w *responseBuffer) WriteHeader(status int) { w.status = status }

// OptionalTime is a time in an API response that may be "", which decodes to the zero time.
type OptionalTime struct{ time.Time }

// UnmarshalJSON implements json.Unmarshaler.
func (i *OptionalTime) UnmarshalJSON(b []byte) error {
	if string(b) == `""` {
		i.Time = time.Time{}
		return nil
	}
	return i.Time.UnmarshalJSON(b)
}

// NewError returns an error that a page shows with the given HTTP status. The message consists of complete sentences.
func NewError(status int, message string) *Error {
	return &Error{Status: status, Message: message}
}

// InvalidInput returns a status 422 error about the user's input.
func InvalidInput(format string, args ...any) *Error {
	return InvalidFields(platform.Messagef(format, args...), nil)
}
