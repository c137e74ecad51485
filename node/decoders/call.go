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

	"dormouse/codec/decoder"
	"dormouse/codec/ids"
	"dormouse/node/internal/outbound"
)

// MaxAnswer bounds what is read of an answer, in bytes.
const MaxAnswer = 256 << 10

// service is a decoder as it is called.
type service struct {
	name          string
	url           string
	key           []byte // nil: requests are not signed
	authorization string // the header; "": none
	timeout       time.Duration
}

// result is what a call brought.
type result struct {
	status  int // of HTTP, 0 for no answer
	took    time.Duration
	body    []byte
	answer  *decoder.Answer // nil: it failed
	failure string          // a sentence
	// badValue says that the decoder works, and that the failure concerns only this value.
	badValue bool
}

// rejectsContent says that an HTTP status blames what was sent.
func rejectsContent(status int) bool {
	return status == http.StatusBadRequest || status == http.StatusRequestEntityTooLarge || status == http.StatusUnprocessableEntity
}

// call sends a value, and reads what the service makes of it. at is when the device had it.
func (s *service) call(ctx context.Context, client *http.Client, id string, q *decoder.Request, at time.Time) (r result) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	err := s.exchange(ctx, client, id, q, &r)
	if err == nil {
		err = r.parse(q.Device, at)
	}
	if err != nil {
		r.answer, r.failure = nil, s.sentence(err)
	}
	r.took = time.Since(began)
	return r
}

// parse reads a complete response. A decoder that is made with the platform's SDK rejects a
// value with 400 and "success":false. With 500 and that member it reports an error of its own
// about the value, which may pass.
func (r *result) parse(device ids.Object, at time.Time) error {
	if r.status == http.StatusNoContent {
		r.answer = &decoder.Answer{}
		return nil
	}
	a, err := decoder.ParseAnswer(r.body, device, at)
	refused := err == nil && a.Refused
	if r.status/100 == 2 || refused && rejectsContent(r.status) {
		r.answer, r.badValue = &a, err != nil && json.Valid(r.body)
		return err
	}
	r.badValue = rejectsContent(r.status) || refused && r.status == http.StatusInternalServerError
	status := strings.TrimSpace(strconv.Itoa(r.status) + " " + http.StatusText(r.status))
	if r.status == http.StatusUnauthorized {
		status += " (check the decoder's Authorization header and secret)"
	}
	return errors.New(strings.TrimSuffix("the answer is "+status+": "+r.short(), ": "))
}

func (s *service) exchange(ctx context.Context, client *http.Client, id string, q *decoder.Request, r *result) error {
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
		r.body, r.badValue = r.body[:MaxAnswer], r.status/100 == 2
		return fmt.Errorf("the answer is longer than %d bytes", MaxAnswer)
	case r.status/100 == 3:
		return fmt.Errorf("the answer is %s to %.200q, which is not followed: give the decoder that address", response.Status, response.Header.Get("Location"))
	}
	return nil
}

// sentence tells people what went wrong.
func (s *service) sentence(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Sprintf("There is no whole answer within %s.", s.timeout)
	}
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = fmt.Errorf("there is no answer: %w", explainTarget(wrapped.Err))
	}
	text := strings.TrimSuffix(strings.ReplaceAll(strings.TrimPrefix(err.Error(), "decoder: "), "platform: ", ""), ".")
	return strings.ToUpper(text[:1]) + text[1:] + "."
}

// shortAnswer is how many bytes people are shown of an answer.
const shortAnswer = 200

func (r *result) short() string {
	text := strings.TrimSpace(string(bytes.ToValidUTF8(r.body[:min(len(r.body), shortAnswer)], nil)))
	if len(r.body) > shortAnswer {
		text += "…"
	}
	return text
}
