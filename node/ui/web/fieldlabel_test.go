package web

import (
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

func TestErrorsNameFieldsByTheirLabels(t *testing.T) {
	type field = platform.Field
	_, emptyName := platform.ParseNewUser([]byte(`{"userName":"","password":"long enough"}`))
	for want, err := range map[string]error{
		"“User name” is missing.":                                     emptyName,
		"“Address”: userName is no address.":                          api.RefuseField(api.ErrUnprocessable, "url", "%s is no address.", "userName"),
		"1m is less than “Silent after”.":                             InvalidInput("1m is less than %s", field("silentAfter")),
		"The field “Password” is required.":                           api.Refuse(api.ErrUnprocessable, "The field %q is required.", field("password")),
		"other has no label":                                          InvalidInput("%s has no label", field("other")),
		"userName came without mentions":                              &Error{Message: "userName came without mentions"},
		"An internal error occurred. See the node's log for details.": platform.Messagef("%s is secret", field("url")),
	} {
		if got := WithLabels(AsError(err).Wording(), map[string]string{"silentAfter": "Silent after"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
