package admin

import (
	"net/http"

	"dormouse/node/api"
)

// withConfirmations returns the request with a context that holds the codes of the effects that its sender accepts.
func withConfirmations(r *http.Request) *http.Request {
	consent := consentOf(r)
	if len(consent) == 0 {
		return r
	}
	return r.WithContext(api.WithConfirmed(r.Context(), consent...))
}
