package login

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"slices"

	"github.com/go-jose/go-jose/v4"
)

// keySetFilter is an HTTP transport that removes keys from the identity provider's JWK Set if this server
// cannot verify signatures with them. RFC 7517 section 5 says to ignore such keys, but go-oidc rejects the
// whole set for some of them, such as a key on the curve secp256k1. Other responses pass unchanged.
type keySetFilter struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t keySetFilter) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	if err != nil || response.StatusCode != http.StatusOK {
		return response, err
	}
	body, err := io.ReadAll(response.Body)
	response.Body.Close()
	if err != nil {
		return nil, err
	}
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if json.Unmarshal(body, &set) == nil && set.Keys != nil {
		set.Keys = slices.DeleteFunc(set.Keys, func(raw json.RawMessage) bool {
			var key jose.JSONWebKey
			return key.UnmarshalJSON(raw) != nil || !key.IsPublic() || key.Use == "enc"
		})
		if body, err = json.Marshal(set); err != nil {
			return nil, err
		}
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	response.ContentLength = int64(len(body))
	return response, nil
}
