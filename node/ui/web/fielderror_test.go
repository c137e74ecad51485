package web

import (
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

func TestFirstFieldError(t *testing.T) {
	taken := platform.FieldError{Field: "name", Reason: "is taken"}
	for _, c := range []struct {
		name string
		err  *Error
		want platform.FieldError
	}{
		{"from the page", InvalidField("name", "is %s.", "taken"), taken},
		{"from a validator", AsError(api.Refuse(api.ErrUnprocessable, "%s: is taken.", platform.Field("name"))), taken},
		{"from the API", &Error{Body: `{"fieldErrors":[{"field":"name","reason":"is taken"},{"field":"b"}]}`}, taken},
		{"a message is not parsed", InvalidInput("name: is taken."), platform.FieldError{}},
		{"no error", nil, platform.FieldError{}},
	} {
		if got := FirstFieldError(c.err); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}
