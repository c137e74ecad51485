package admin

import (
	"net/http"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// withConfirmations returns the request with a context that holds the codes of the effects that its sender accepts.
func withConfirmations(r *http.Request) *http.Request {
	header := strings.Join(r.Header.Values(platform.ConfirmHeader), ",")
	if header == "" {
		return r
	}
	codes := strings.Fields(strings.ReplaceAll(header, ",", " "))
	return r.WithContext(api.WithConfirmed(r.Context(), codes...))
}
