package web

import (
	"fmt"
	"net/http"
	"strings"

	"dormouse/codec/platform"
)

// InvalidField returns a status 422 error about one field of a form, in the form in which the API reports such an
// error. The formatted text is the reason.
func InvalidField(field, format string, args ...any) *Error {
	reason := fmt.Sprintf(format, args...)
	e := InvalidInput("%s: %s", field, reason)
	e.Body = fieldErrorsBody([]platform.FieldError{{Field: field, Reason: strings.TrimSuffix(reason, ".")}})
	return e
}

// InvalidFields returns a status 422 error about several fields of a form, each of which shows its reason.
func InvalidFields(message string, fields []platform.FieldError) *Error {
	e := InvalidInput("%s", message)
	e.Body = fieldErrorsBody(fields)
	return e
}

// AtField makes an error about invalid input appear beside a field too, unless it names a field already. The message
// stays as it is. AtField returns any other error, and nil, unchanged.
func AtField(field string, err error) error {
	if err == nil {
		return nil
	}
	e := *AsError(err)
	isInvalid := e.Status == http.StatusBadRequest || e.Status == http.StatusUnprocessableEntity
	if !isInvalid || len(e.FieldErrors()) > 0 {
		return err
	}
	e.Body = fieldErrorsBody([]platform.FieldError{{Field: field, Reason: e.Message}})
	return &e
}

// FirstFieldError returns the first rejected field of an error. The result is empty if e is nil or names no field.
func FirstFieldError(e *Error) platform.FieldError {
	if e != nil {
		if list := e.FieldErrors(); len(list) > 0 {
			return list[0]
		}
	}
	return platform.FieldError{}
}

// fieldErrorsBody returns a response body from which Error.FieldErrors reads the list, or "" for an empty list.
func fieldErrorsBody(list []platform.FieldError) string {
	if len(list) == 0 {
		return ""
	}
	return string(platform.Encode(platform.Fault{FieldErrors: list}))
}
