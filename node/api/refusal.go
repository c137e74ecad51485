package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/errortext"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api/access"
)

// The kinds of errors with which a Backend rejects a request. Each kind maps to an HTTP status code.
var (
	ErrBadRequest    = errors.New("bad request")
	ErrNotFound      = errors.New("not found")
	ErrConflict      = errors.New("the request conflicts with the current state of the resource")
	ErrUnprocessable = errors.New("the content of the request cannot be processed")
	ErrKeyReused     = errors.New("the idempotency key was already used for a request with a different body")
	ErrLimit         = errors.New("the request was rejected because a limit has been reached")
	ErrBusy          = errors.New("the node is overloaded; try again later")
	// ErrUnknown means that the outcome of a request is unknown: the change may have been made, or may still
	// be made later.
	ErrUnknown = errors.New("it is unknown whether the requested change was applied")
	ErrFull    = errors.New("the disk is full")
	// ErrTooLarge means that a request body, or the file in it, exceeds its size limit.
	ErrTooLarge = errors.New("the request body is too large")
)

// The kinds of errors that the HTTP layer detects itself, without calling a Backend.
var (
	ErrForbidden     = errors.New("forbidden")
	ErrMethod        = errors.New("method not allowed")
	ErrNotAcceptable = errors.New("not acceptable")
	ErrMediaType     = errors.New("unsupported media type")
	ErrPrecondition  = errors.New("the resource does not match If-Match")
	ErrMisdirected   = errors.New("this node does not accept requests for that host name")
)

// refusal is the error for a rejected request. It combines an error kind, such as ErrNotFound, with a message
// for the API client.
type refusal struct {
	kind     error
	sentence string
	details  msgcode.Details
}

func (r *refusal) Error() string { return r.kind.Error() + ": " + r.sentence }
func (r *refusal) Unwrap() []error {
	return []error{r.kind, &platform.Message{Text: r.sentence, Code: r.details.Code, Mentions: r.details.Mentions}}
}

// Refuse returns an error that rejects an API request. The error wraps kind, such as ErrNotFound, which
// determines the HTTP status. The message is formatted by [platform.Messagef] and shown to the client. If the only
// argument is an error that names rejected fields, the result names them too (see [FaultOf]).
func Refuse(kind error, format string, args ...any) error {
	m := platform.Messagef(format, args...)
	r := &refusal{kind: kind, sentence: m.Text}
	if len(args) == 1 {
		cause, _ := args[0].(error)
		if rejection, ok := errors.AsType[*msgcode.Rejection](cause); ok && strings.HasPrefix(m.Text, rejection.Text) {
			r.details = rejection.Details
		}
	}
	r.details.Code, r.details.Mentions = m.Code, m.Mentions
	return r
}

// Refused reports whether err, or an error that it wraps, was created by [Refuse].
func Refused(err error) bool {
	var r *refusal
	return errors.As(err, &r)
}

// IsClientError reports whether err results in an HTTP status of the class 4xx.
func IsClientError(err error) bool {
	if err == nil {
		return false
	}
	v, _ := Judge(err)
	return v.Status < http.StatusInternalServerError
}

// Verdict describes the HTTP response for one kind of error: the status code, the default message and the
// Retry-After header. The field name identifies the kind in calls between nodes (docs/formats/calls.md), so
// its values must never change.
type Verdict struct {
	name     string
	Kind     error // nil: nobody's refusal, but a fault of the node
	Status   int
	sentence string // where the error brings none
	Retry    string // Retry-After in seconds, "" for none
}

// verdicts maps each kind of error to its HTTP response. An error gets the first entry whose kind it matches.
var verdicts = []Verdict{
	{"not found", ErrNotFound, http.StatusNotFound, "The requested resource was not found.", ""},
	{"conflict", ErrConflict, http.StatusConflict, "The request conflicts with the current state of the resource.", ""},
	{"key reused", ErrKeyReused, http.StatusUnprocessableEntity, "This Idempotency-Key was already used for a request with a different body.", ""},
	{"unprocessable", ErrUnprocessable, http.StatusUnprocessableEntity, "The request cannot be processed.", ""},
	{"limit", ErrLimit, http.StatusTooManyRequests, "The request was rejected because a limit has been reached. Try again later.", "60"},
	{"busy", ErrBusy, http.StatusServiceUnavailable, "The node is overloaded or still starting. Try again shortly.", "1"},
	{"unknown outcome", ErrUnknown, http.StatusServiceUnavailable, unknownOutcome, "1"},
	{"full", ErrFull, http.StatusInsufficientStorage, "The node's disk is full. New data is rejected until disk space is available.", "30"},
	{"unauthorized", access.ErrUnauthorized, http.StatusUnauthorized, "Authentication is required. Log in as tenant/user with a password, or use a token.", ""},
	{"permission", access.ErrForbidden, http.StatusForbidden, "", ""},
	{"throttled", access.ErrThrottled, http.StatusTooManyRequests, "", "1"},
	{"bad request", ErrBadRequest, http.StatusBadRequest, "The request is malformed.", ""},
	{"forbidden", ErrForbidden, http.StatusForbidden, "The request is forbidden.", ""},
	{"method", ErrMethod, http.StatusMethodNotAllowed, "The HTTP method is not allowed for this URL.", ""},
	{"not acceptable", ErrNotAcceptable, http.StatusNotAcceptable, "The response is available only as application/json, which the Accept header must allow.", ""},
	{"precondition", ErrPrecondition, http.StatusPreconditionFailed, "Nothing was changed, because the resource has been edited since you read it. Read it again, and repeat your change with the new ETag.", ""},
	{"too large", ErrTooLarge, http.StatusRequestEntityTooLarge, "The request body is too large.", ""},
	{"media type", ErrMediaType, http.StatusUnsupportedMediaType, "The request body must have the Content-Type application/json.", ""},
	{"misdirected", ErrMisdirected, http.StatusMisdirectedRequest, "This node does not accept requests for the requested host name.", ""},
	{"syntax", platform.ErrSyntax, http.StatusBadRequest, "", ""},
	{"bounds", platform.ErrBounds, http.StatusRequestEntityTooLarge, "", ""},
	{"shape", platform.ErrShape, http.StatusUnprocessableEntity, "", ""},
	{"query syntax", filter.ErrSyntax, http.StatusBadRequest, "", ""},
	{"query parameter", filter.ErrParameter, http.StatusBadRequest, "", ""},
	{"query bounds", filter.ErrBounds, http.StatusUnprocessableEntity, "", ""},
	{"search bounds", search.ErrBounds, http.StatusUnprocessableEntity, "", ""},
	{"query unsupported", filter.ErrUnsupported, http.StatusUnprocessableEntity, "", ""},
	{"deadline", context.DeadlineExceeded, http.StatusServiceUnavailable, "The node could not process the request in time. Try again.", "1"},
	{"canceled", context.Canceled, http.StatusServiceUnavailable, "The request was cancelled before it completed.", "1"},
}

// internalErrorVerdict is the HTTP response, with status 500, for every error that matches none of the known kinds.
var internalErrorVerdict = Verdict{"", nil, http.StatusInternalServerError, "An internal error occurred. See the node's log for details.", ""}

// Judge maps an error to its HTTP response. It returns the Verdict, which holds the status code, and the
// message to show to the client.
func Judge(err error) (Verdict, string) {
	if unfinished, ok := errors.AsType[*format.UpgradeError](err); ok {
		err = Refuse(ErrConflict, "%s", unfinished)
	}
	var r *refusal
	for _, v := range verdicts {
		if !errors.Is(err, v.Kind) {
			continue
		}
		switch {
		case errors.As(err, &r):
			return v, r.sentence
		case v.sentence == "":
			return v, SentenceOf(err).Text // a parser's, which speaks of the body or the query alone, or that of access
		}
		return v, v.sentence
	}
	return internalErrorVerdict, cmp.Or(errortext.PublicSentence(err), internalErrorVerdict.sentence)
}

// accessErrors are the kinds of errors whose text is a whole sentence, but lacks the capital letter and the full stop.
var accessErrors = []error{access.ErrUnauthorized, access.ErrForbidden, access.ErrThrottled, access.ErrInvalid, access.ErrRecord}

// SentenceOf returns the message of an error for display to a client.
func SentenceOf(err error) *platform.Message {
	m := platform.MessageOf(err)
	isAboutAccess := slices.ContainsFunc(accessErrors, func(kind error) bool { return errors.Is(err, kind) })
	if isAboutAccess && m.Text != "" {
		m.Text = strings.ToUpper(m.Text[:1]) + m.Text[1:] + "."
	}
	return m
}

// unknownOutcome is the message for a client whose request timed out and may or may not have been carried
// out.
const unknownOutcome = "The request got no answer in time, so it may or may not have been carried out. Check the result before " +
	"you try again. With an Idempotency-Key header, you can safely repeat a POST that creates an operation, " +
	"a bulk operation, a campaign, a device configuration or a managed object."

// Describe converts an error into two strings that can be sent to another node: the name of the error's kind,
// and the message for the API client. The kind is "" for an internal error. [Described] reverses the
// conversion.
func Describe(err error) (kind, sentence string) {
	v, sentence := Judge(err)
	return v.name, sentence
}

// Described rebuilds an error from the two strings that [Describe] returned, typically on another node. The
// rebuilt error produces the same HTTP response as the original. The result ok is false if kind is not a
// known name.
func Described(kind, sentence string) (err error, ok bool) {
	for _, v := range verdicts {
		if v.name == kind {
			return &refusal{kind: v.Kind, sentence: sentence}, true
		}
	}
	return nil, false
}

// Info returns the URL of the RFC section that explains the verdict's HTTP status code.
func (v Verdict) Info() string {
	if v.Status == http.StatusTooManyRequests {
		return "https://www.rfc-editor.org/rfc/rfc6585#section-4"
	}
	if v.Status == http.StatusInsufficientStorage {
		return "https://www.rfc-editor.org/rfc/rfc4918#section-11.5"
	}
	return fmt.Sprintf("https://www.rfc-editor.org/rfc/rfc9110#status.%d", v.Status)
}
