package login

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// provider is an issuer of tokens on loopback.
type provider struct {
	*httptest.Server
	key       *rsa.PrivateKey
	down      atomic.Bool
	withdrawn atomic.Bool // the key is not listed
	fetches   atomic.Int64
}

func newProvider(t *testing.T) *provider {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	p := &provider{key: key}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p.down.Load() {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		if strings.HasSuffix(r.URL.Path, "/keys") {
			if p.fetches.Add(1); p.withdrawn.Load() {
				fmt.Fprint(w, `{"keys":[{"kty":"unknown"}]}`)
				return
			}
			fmt.Fprintf(w, `{"keys":[{"kty":"RSA","alg":"RS256","use":"sig","kid":"k","n":%q,"e":%q}]}`,
				encoded(key.N.Bytes()), encoded(big.NewInt(int64(key.E)).Bytes()))
			return
		}
		fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":%q,"id_token_signing_alg_values_supported":["RS256"]}`, p.URL, p.URL+"/keys")
	}))
	t.Cleanup(p.Close)
	return p
}

func encoded(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

// sign makes a token that is well, but for some claims.
func (p *provider) sign(t *testing.T, key *rsa.PrivateKey, change map[string]any) access.Secret {
	claims := map[string]any{"iss": p.URL, "aud": "dormouse", "exp": time.Now().Add(time.Hour).Unix(), "tenant": "Acme", "sub": "ann"}
	maps.Copy(claims, change)
	body, _ := json.Marshal(claims)
	text := encoded([]byte(`{"alg":"RS256","kid":"k"}`)) + "." + encoded(body)
	sum := sha256.Sum256([]byte(text))
	signature, err := rsa.SignPKCS1v15(rand.Reader, key, crypto.SHA256, sum[:])
	if err != nil {
		t.Fatal(err)
	}
	return access.Secret(text + "." + encoded(signature))
}

func TestVerify(t *testing.T) {
	p := newProvider(t)
	other, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	v := NewOIDCVerifier(OIDCOptions{Issuer: p.URL, Audience: "dormouse", TenantClaim: "tenant", UserClaim: "sub"})
	byMail := NewOIDCVerifier(OIDCOptions{Issuer: p.URL, Audience: "dormouse", TenantClaim: "tenant", UserClaim: "email"})
	good := p.sign(t, p.key, nil)
	for name, tc := range map[string]struct {
		v     *OIDCVerifier
		token access.Secret
		want  string // tenant/user, "" where it is refused
	}{
		"good":                {v, good, "acme/ann"},
		"another key":         {v, p.sign(t, other, nil), ""},
		"over":                {v, p.sign(t, p.key, map[string]any{"exp": time.Now().Add(-time.Hour).Unix()}), ""},
		"another audience":    {v, p.sign(t, p.key, map[string]any{"aud": "someone"}), ""},
		"another issuer":      {v, p.sign(t, p.key, map[string]any{"iss": "https://example.org"}), ""},
		"no tenant":           {v, p.sign(t, p.key, map[string]any{"tenant": nil}), ""},
		"no text":             {v, p.sign(t, p.key, map[string]any{"sub": 7}), ""},
		"no name of a user":   {v, p.sign(t, p.key, map[string]any{"sub": "management/admin"}), ""},
		"unsigned":            {v, access.Secret(encoded([]byte(`{"alg":"none"}`)) + string(good[strings.Index(string(good), "."):])), ""},
		"nonsense":            {v, "a.b.c", ""},
		"a proved address":    {byMail, p.sign(t, p.key, map[string]any{"email": "ann@example.org", "email_verified": true}), "acme/ann@example.org"},
		"an unproved address": {byMail, p.sign(t, p.key, map[string]any{"email": "ann@example.org"}), ""},
	} {
		tenant, user, err := tc.v.Verify(t.Context(), tc.token, time.Now())
		if got := tenant + "/" + user; tc.want != "" && (got != tc.want || err != nil) || tc.want == "" && !errors.Is(err, access.ErrUnauthorized) {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
}

// TestClaimsOfProviders: a token names its user, or the refusal names the reason.
func TestClaimsOfProviders(t *testing.T) {
	const guid = "9188040d-6c67-4c5b-b112-36a304b66dad"
	p := newProvider(t)
	fixed, byDomain := &OIDCNames{Tenant: "acme", Users: map[string]string{"auth0|Ab": "bob"}}, &OIDCNames{Tenants: map[string]string{"example.com": "acme"}}
	for _, c := range []struct {
		tenantClaim, userClaim string
		names                  *OIDCNames
		claims                 map[string]any
		want                   string
	}{
		{"tid", "oid", nil, map[string]any{"tid": guid, "oid": guid}, "not a valid tenant ID; set --oidc-tenant"},
		{"tid", "oid", &OIDCNames{Tenants: map[string]string{guid: "acme"}}, map[string]any{"tid": guid, "oid": guid}, "acme/" + guid},
		{"tenant", "sub", fixed, map[string]any{"tenant": "management"}, "acme/ann"},
		{"hd", "email", byDomain, map[string]any{"hd": "example.com", "email": "a@example.com", "email_verified": "true"}, "acme/a@example.com"},
		{"hd", "email", byDomain, map[string]any{"hd": "example.com", "email": "a@example.com", "email_verified": "false"}, "email_verified is not true"},
		{"hd", "sub", byDomain, map[string]any{"hd": "management"}, `does not list "management"`},
		{"hd", "sub", byDomain, nil, `no string claim "hd"`},
		{"", "sub", fixed, map[string]any{"sub": "auth0|Ab"}, "acme/bob"},
		{"", "sub", fixed, map[string]any{"sub": "google-oauth2|108"}, "acme/google-oauth2_108"},
		{"", "sub", fixed, map[string]any{"sub": "samlp|a_b"}, "map it to a user with --oidc-user"},
		{"", "sub", fixed, map[string]any{"sub": "google-oauth2_108"}, "another subject could get the same user name"},
		{"", "sub", fixed, map[string]any{"sub": "auth0|aB"}, "another subject could get the same user name"},
		{"", "sub", fixed, map[string]any{"sub": "bob"}, "maps a different value to the user bob"},
		{"tenant", "sub", nil, map[string]any{"tenant": "acme", "sub": "auth0_5f"}, "acme/auth0_5f"},
		{"tenant", "sub", nil, map[string]any{"tenant": "acme", "sub": "auth0|5f"}, "map it to a user with --oidc-user"},
		{"", "sub", fixed, map[string]any{"aud": "graph"}, `expected audience "dormouse"`},
		{"", "sub", fixed, map[string]any{"exp": 1}, "expired"},
	} {
		v := NewOIDCVerifier(OIDCOptions{Issuer: p.URL, Audience: "dormouse", TenantClaim: c.tenantClaim, UserClaim: c.userClaim, Names: c.names})
		tenant, user, err := v.Verify(t.Context(), p.sign(t, p.key, c.claims), time.Now())
		if tenant+"/"+user != c.want && (!errors.Is(err, access.ErrUnauthorized) || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%v: %s/%s, %v; want %s", c.claims, tenant, user, err, c.want)
		}
	}
}

// TestProviderIsDown: that is no guess of whoever has a good token, and is over when the
// provider is back.
func TestProviderIsDown(t *testing.T) {
	p := newProvider(t)
	token := p.sign(t, p.key, nil)
	v := NewOIDCVerifier(OIDCOptions{Issuer: p.URL, Audience: "dormouse", TenantClaim: "tenant", UserClaim: "sub"})
	now := time.Now()
	ask := func() error { _, _, err := v.Verify(context.Background(), token, now); return err }
	p.down.Store(true)
	for range 2 {
		if err := ask(); !errors.Is(err, api.ErrBusy) || strings.Contains(err.Error(), string(token)) {
			t.Errorf("while it is down: %v", err)
		}
	}
	p.down.Store(false)
	now = now.Add(fetchEvery)
	if err := ask(); err != nil {
		t.Errorf("when it is back: %v", err)
	}
}

func TestKeysAgeAndFetchesAreLimited(t *testing.T) {
	p := newProvider(t)
	v := NewOIDCVerifier(OIDCOptions{Issuer: p.URL, Audience: "dormouse", TenantClaim: "tenant", UserClaim: "sub"})
	now := time.Now()
	token := p.sign(t, p.key, map[string]any{"exp": now.Add(24 * time.Hour).Unix()})
	for _, step := range []struct {
		name            string
		after           time.Duration
		withdrawn, down bool
		want            error
		fetches         int64 // so far
	}{
		{"first token", 0, false, false, nil, 1},
		{"young keys", time.Minute, true, false, nil, 1},
		{"withdrawn key", refreshAfter, true, false, access.ErrUnauthorized, 2},
		{"new key", fetchEvery, false, false, nil, 3},
		{"short outage", refreshAfter, false, true, nil, 3},
		{"long outage", maxAge, false, true, api.ErrBusy, 3},
	} {
		now = now.Add(step.after)
		p.withdrawn.Store(step.withdrawn)
		p.down.Store(step.down)
		for range 20 {
			if _, _, err := v.Verify(t.Context(), token, now); !errors.Is(err, step.want) || p.fetches.Load() != step.fetches {
				t.Fatalf("%s: %v after %d fetches", step.name, err, p.fetches.Load())
			}
		}
	}
}
