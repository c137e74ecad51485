package oidc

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
	// fetchEvery is the least time between two fetches, whatever tokens come.
	fetchEvery = 10 * time.Second
	// refreshAfter is the age at which keys are fetched again. A key that the provider
	// withdrew is good for so long at most.
	refreshAfter = 5 * time.Minute
	// maxAge is how long keys are used while the provider does not answer.
	maxAge = time.Hour
	// maxKeySet bounds the document with the keys, in bytes.
	maxKeySet = 1 << 20
)

// keySet is what one fetch brought. It does not change.
type keySet struct {
	keys       []crypto.PublicKey
	algorithms []string // that the provider signs with
	fetched    time.Time
}

// signed reports that one of the keys signed the token.
func (s *keySet) signed(ctx context.Context, token string) bool {
	_, err := (&oidc.StaticKeySet{PublicKeys: s.keys}).VerifySignature(ctx, token)
	return err == nil
}

// currentKeys returns keys that are young enough. While one request refreshes them, the
// others go on with the old ones.
func (v *Verifier) currentKeys(now time.Time) (*keySet, error) {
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

// refresh returns the outcome of a fetch that is at most fetchEvery old.
func (v *Verifier) refresh(now time.Time) (*keySet, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.refreshLocked(now); v.failure != nil {
		return nil, fmt.Errorf("%w (oidc: asking %s: %w)", unreachable(), v.o.Issuer, v.failure)
	}
	return v.keys.Load(), nil
}

func (v *Verifier) refreshLocked(now time.Time) {
	if now.Sub(v.tried).Abs() < fetchEvery {
		return
	}
	set, err := v.fetch(now)
	if v.tried, v.failure = now, err; err == nil {
		v.keys.Store(set)
	}
}

// fetch reads the provider's configuration and then its keys. It serves all requests, so
// the context of none of them ends it.
func (v *Verifier) fetch(now time.Time) (*keySet, error) {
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

// readKeys returns the public signing keys of a JWK Set. It skips keys that it does not
// understand (RFC 7517 section 5).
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
