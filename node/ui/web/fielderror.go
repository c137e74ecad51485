package web

import (
	"net/http"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
)

// InvalidField returns a status 422 error about one field of a form, in the form in which the API reports such an
// error. The formatted text is the reason.
func InvalidField(field, format string, args ...any) *Error {
	reason := platform.Messagef(format, args...)
	m := platform.Messagef("%s: %v", platform.Field(field), reason)
	m.Code = string(msgcode.InvalidField)
	return InvalidFields(m, []platform.FieldError{{Field: field, Reason: strings.TrimSuffix(reason.Text, ".")}})
}

// InvalidFields returns a status 422 error about several fields of a form, each of which shows its reason.
func InvalidFields(m *platform.Message, fields []platform.FieldError) *Error {
	return &Error{Status: http.StatusUnprocessableEntity, Message: m.Text, Body: faultBody(m, fields)}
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
	e.Body = faultBody(e.Wording(), []platform.FieldError{{Field: field, Reason: e.Message}})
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

// faultBody returns a response body from which Error.Wording and Error.FieldErrors read their results.
func faultBody(m *platform.Message, fields []platform.FieldError) string {
	return string(platform.Encode(platform.Fault{Message: m.Text, Code: m.Code, Mentions: m.Mentions, FieldErrors: fields}))
}
