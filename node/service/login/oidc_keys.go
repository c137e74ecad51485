package login

import (
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
)

const (
	// fetchEvery is the minimum time between two fetches of the provider's signing keys, regardless of
	// which tokens arrive.
	fetchEvery = 10 * time.Second
	// refreshAfter is the age at which the signing keys are fetched again. A key that the provider has
	// withdrawn is accepted for at most this long while the provider is reachable.
	refreshAfter = 5 * time.Minute
	// maxAge is how long cached signing keys are used while the provider is unreachable.
	maxAge = time.Hour
	// maxKeySet is the maximum size in bytes of the provider's JWK Set document.
	maxKeySet = 1 << 20
)

// keySet is an immutable snapshot of the provider's signing keys from one fetch.
type keySet struct {
	keys       []crypto.PublicKey
	algorithms []string // the signature algorithms that the provider uses
	fetched    time.Time
}

// signed reports whether the token has a valid signature from one of the keys in the set.
func (s *keySet) signed(ctx context.Context, token string) bool {
	_, err := (&oidc.StaticKeySet{PublicKeys: s.keys}).VerifySignature(ctx, token)
	return err == nil
}

// currentKeys returns the provider's signing keys, and fetches them again if they are older than
// refreshAfter. While one request refreshes the keys, other requests continue with the old keys, unless
// those have reached maxAge.
func (v *OIDCVerifier) currentKeys(now time.Time) (*keySet, error) {
	set := v.keys.Load()
	if set == nil || now.Sub(set.fetched) >= maxAge {
		return v.refresh(now)
	}
	if now.Sub(set.fetched) >= refreshAfter && v.mu.TryLock() {
		defer v.mu.Unlock()
		v.refreshLocked(now)
	}
	return v.keys.Load(), nil
}

// refresh fetches the provider's signing keys, and returns the keys or the error. If the last fetch was
// less than fetchEvery ago, it returns the result of that fetch instead.
func (v *OIDCVerifier) refresh(now time.Time) (*keySet, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.refreshLocked(now)
	if v.failure != nil {
		return nil, fmt.Errorf("%w (oidc: fetching the signing keys of %s: %w)", unreachable(), v.o.Issuer, v.failure)
	}
	return v.keys.Load(), nil
}

func (v *OIDCVerifier) refreshLocked(now time.Time) {
	if now.Sub(v.tried).Abs() < fetchEvery {
		return
	}
	set, err := v.fetch(now)
	v.tried = now
	v.failure = err
	if err == nil {
		v.keys.Store(set)
	}
}

// fetch downloads the provider's OpenID configuration and then its signing keys. The result is shared
// by all requests, so the fetch does not use the context of any one request.
func (v *OIDCVerifier) fetch(now time.Time) (*keySet, error) {
	provider, err := oidc.NewProvider(oidc.ClientContext(context.Background(), v.client), v.o.Issuer)
	if err != nil {
		return nil, err
	}
	var config struct {
		Keys       string   `json:"jwks_uri"`
		Algorithms []string `json:"id_token_signing_alg_values_supported"`
	}
	if err := provider.Claims(&config); err != nil {
		return nil, err
	}
	response, err := v.client.Get(config.Keys)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, errors.New(response.Status)
	}
	keys, err := readKeys(io.LimitReader(response.Body, maxKeySet))
	return &keySet{keys, config.Algorithms, now}, err
}

// readKeys parses a JWK Set and returns its public signing keys. It skips keys that it cannot parse
// (RFC 7517 section 5).
func readKeys(r io.Reader) (keys []crypto.PublicKey, err error) {
	var set struct{ Keys []json.RawMessage }
	if err := json.NewDecoder(r).Decode(&set); err != nil {
		return nil, err
	}
	for _, raw := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(raw) == nil && key.IsPublic() && key.Use != "enc" {
			keys = append(keys, key.Key)
		}
	}
	return keys, nil
}
