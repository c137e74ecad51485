package decoders

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/decoder"
	"dormouse/node/core/outbound"
)

// MaxAnswer is the maximum size of a decoder service's response body, in bytes.
const MaxAnswer = 256 << 10

// target is a decoder that is ready to be called. It holds either a service's URL and decrypted
// secrets, or a prepared script or built-in decoder.
type target struct {
	name          string
	url           string
	key           []byte // nil if requests are not signed
	authorization string // the Authorization header, or ""
	timeout       time.Duration

	revision uint64
	inside   *insideDecoder // the script or built-in decoder; nil for an HTTP service
}

// callResult is the outcome of one call to a decoder.
type callResult struct {
	status  int // the HTTP status, or 0 without a response
	took    time.Duration
	body    []byte
	answer  *decoder.Answer // nil if the call failed
	failure string          // the reason for the failure, as a sentence for users
	// badValue is true if the decoder is working and the failure concerns only this value.
	badValue bool
}

// rejectsContent reports whether an HTTP status indicates a problem with the request's content rather
// than with the decoder service.
func rejectsContent(status int) bool {
	return status == http.StatusBadRequest || status == http.StatusRequestEntityTooLarge || status == http.StatusUnprocessableEntity
}

// call sends a device's value to an HTTP decoder service and parses the response. The argument at is the time
// when the device reported the value. Failures are described in the result instead of being returned as an
// error.
func (s *target) call(ctx context.Context, client *http.Client, id string, q *decoder.Request, at time.Time) (r callResult) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	err := s.post(ctx, client, id, q, &r)
	if err == nil {
		err = r.parse(q.Device, at)
	}
	if err != nil {
		r.answer = nil
		r.failure = s.explainFailure(err)
	}
	r.took = time.Since(began)
	return r
}

// parse interprets the response of an HTTP decoder service. It stores the decoded data in r.answer, and sets
// r.badValue if the problem lies with the submitted value. Decoders built with the Cumulocity IoT SDK report
// a failure as "success":false. With status 400 this means that the value is rejected, and with status 500
// that a later attempt may succeed.
func (r *callResult) parse(device ids.Object, at time.Time) error {
	if r.status == http.StatusNoContent {
		r.answer = &decoder.Answer{}
		return nil
	}
	a, err := decoder.ParseAnswer(r.body, device, at)
	refused := err == nil && a.Refused
	if r.status/100 == 2 || refused && rejectsContent(r.status) {
		r.answer = &a
		r.badValue = err != nil && json.Valid(r.body) // a service that returns JSON is working, even if this response is unusable
		return err
	}
	r.badValue = rejectsContent(r.status) || refused && r.status == http.StatusInternalServerError
	status := strings.TrimSpace(strconv.Itoa(r.status) + " " + http.StatusText(r.status))
	if r.status == http.StatusUnauthorized {
		status += " (check the decoder's Authorization header and secret)"
	}
	return errors.New(strings.TrimSuffix("the decoder service responded with "+status+": "+r.excerpt(), ": "))
}

// post sends the signed HTTP request to the decoder service, and stores the response's status and body
// in r. It returns an error for a redirect and for a body longer than MaxAnswer.
func (s *target) post(ctx context.Context, client *http.Client, id string, q *decoder.Request, r *callResult) error {
	body := q.Append(nil)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	for name, value := range map[string]string{
		"Content-Type": "application/json", "Accept": "application/json", "User-Agent": "dormouse", "Idempotency-Key": id,
	} {
		request.Header.Set(name, value)
	}
	outbound.Sign(request.Header, s.key, id, time.Now(), body)
	if s.authorization != "" {
		request.Header.Set("Authorization", s.authorization)
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	r.status = response.StatusCode
	if r.body, err = io.ReadAll(io.LimitReader(response.Body, MaxAnswer+1)); err != nil {
		return err
	}
	switch {
	case len(r.body) > MaxAnswer:
		r.body = r.body[:MaxAnswer]
		r.badValue = r.status/100 == 2
		return fmt.Errorf("the response of the decoder service is longer than %d bytes", MaxAnswer)
	case r.status/100 == 3:
		return fmt.Errorf("the decoder service responded with %s and redirects to %.200q; redirects are not followed, "+
			"so set the decoder's URL to that address", response.Status, response.Header.Get("Location"))
	}
	return nil
}

// explainFailure converts the error from a call to a decoder service into a sentence for users.
func (s *target) explainFailure(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Sprintf("The decoder service did not send a complete response within %s.", s.timeout)
	}
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = fmt.Errorf("no response from the decoder service: %w", explainTarget(wrapped.Err))
	}
	return sentence(err.Error())
}

func sentence(text string) string {
	text = strings.TrimSuffix(text, ".")
	return strings.ToUpper(text[:1]) + text[1:] + "."
}

// excerptBytes is the maximum number of bytes of a decoder's response that are shown to users.
const excerptBytes = 200

func (r *callResult) excerpt() string {
	text := strings.TrimSpace(string(bytes.ToValidUTF8(r.body[:min(len(r.body), excerptBytes)], nil)))
	if len(r.body) > excerptBytes {
		text += "…"
	}
	return text
}
