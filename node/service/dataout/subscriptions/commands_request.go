package subscriptions

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"dormouse/node/api"
)

// answerError holds the HTTP status and the message of an error response from the API.
type answerError struct {
	status  int
	message string
}

func (e *answerError) Error() string { return e.message }

// answerOf returns the API error response that err contains. For any other error, it returns the status
// and message with which the API would respond.
func answerOf(err error) *answerError {
	if answer, ok := errors.AsType[*answerError](err); ok {
		return answer
	}
	verdict, sentence := api.Judge(err)
	return &answerError{verdict.Status, sentence}
}

// request calls the API handler in-process, as the principal that is stored in ctx. It returns the body
// of a successful response, or an error for any other status.
func (a *CommandAPI) request(ctx context.Context, method, path, idempotencyKey string, body []byte) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://localhost"+path, bytes.NewReader(body))
	if err != nil {
		return nil, api.ErrNotFound
	}
	r.Header.Set("Accept", "application/json")
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Idempotency-Key", idempotencyKey)
	}
	w := &response{header: http.Header{}, status: http.StatusOK}
	a.Handler.ServeHTTP(w, r)
	switch w.status / 100 {
	case 2:
		return w.Bytes(), nil
	case 3: // the router redirects to clean up a path with a segment such as ".."
		return nil, api.ErrNotFound
	}
	var fault struct{ Message string }
	_ = json.Unmarshal(w.Bytes(), &fault) // the status is sufficient if the body cannot be parsed
	return nil, &answerError{w.status, cmp.Or(fault.Message, http.StatusText(w.status))}
}

// response is an http.ResponseWriter that stores the response in memory.
type response struct {
	bytes.Buffer
	header http.Header
	status int
}

func (w *response) Header() http.Header    { return w.header }
func (w *response) WriteHeader(status int) { w.status = status }
