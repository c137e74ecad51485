package login

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

const ssoIssuer = "https://id.example"

// unusableKeys precede the good key in every key set.
const unusableKeys = `{"kty":"EC","crv":"secp256k1","x":"AA","y":"AA"},{"kty":"OKP","crv":"X25519","x":"AA"},{"kty":"RSA"},{"kty":"new"},{"kty":"oct","k":"AA"},7`

// fakeProvider answers in memory, and can say what a real provider would not.
type fakeProvider struct {
	key, signingKey  *ecdsa.PrivateKey
	claims, userinfo string // members of the ID token, which replace the right ones; the whole userinfo
	nonce            string
	down             bool
}

func (p *fakeProvider) RoundTrip(r *http.Request) (*http.Response, error) {
	if p.down {
		return nil, errors.New("connection refused")
	}
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	switch r.URL.Path {
	case "/keys":
		key, _ := jose.JSONWebKey{Key: p.key.Public()}.MarshalJSON()
		fmt.Fprintf(w, `{"keys":[%s,%s]}`, unusableKeys, key)
	case "/token":
		claims := map[string]any{"iss": ssoIssuer, "aud": "web", "sub": "S|1", "nonce": p.nonce, "exp": time.Now().Unix() + 60}
		if err := json.Unmarshal([]byte("{"+p.claims+"}"), &claims); err != nil {
			return nil, err
		}
		payload, _ := json.Marshal(claims)
		signer, _ := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: p.signingKey}, nil)
		signed, _ := signer.Sign(payload)
		token, _ := signed.CompactSerialize()
		fmt.Fprintf(w, `{"access_token":"a","token_type":"Bearer","id_token":%q}`, token)
	case "/userinfo":
		w.WriteString(p.userinfo)
	default:
		fmt.Fprintf(w, `{"issuer":"%[1]s","authorization_endpoint":"%[1]s/auth","token_endpoint":"%[1]s/token","jwks_uri":"%[1]s/keys",
			"userinfo_endpoint":"%[1]s/userinfo","id_token_signing_alg_values_supported":["ES256"]}`, ssoIssuer)
	}
	return w.Result(), nil
}

func newKey() *ecdsa.PrivateKey {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	return key
}

// newService returns a service whose sessions are a description of the sign-in.
func newService(p *fakeProvider, groupsClaim string) *SSO {
	return NewSSO(SSOOptions{
		Issuer: ssoIssuer, ClientID: "web", GroupsClaim: groupsClaim, Transport: p,
		Grants: map[string]SSOGrant{"a": {Tenant: "acme", Roles: access.RoleReader}, "7": {Tenant: "acme", Roles: access.RoleOperator}, "b": {Tenant: "beta", Roles: access.RoleReader}},
		Logger: slog.New(slog.DiscardHandler),
		SignIn: func(_ context.Context, in access.ExternalSignIn) (access.Secret, error) {
			return access.Secret(in.Tenant + "/" + in.Name + " " + in.Roles.String() + "."), nil
		},
	})
}

func TestFinish(t *testing.T) {
	const member = `"groups":["a"],`
	for _, c := range []struct {
		groupsClaim, claims, userinfo, answer, want string
		otherKey                                    bool
	}{
		{claims: member + `"email":"Ann@example.com","email_verified":true,"preferred_username":"x"`, want: "acme/ann@example.com reader."},
		{claims: member + `"email":"boss@example.com","preferred_username":"admin"`, want: "acme/admin@sso reader."},
		{claims: member + `"email":"boss@example.com","email_verified":false`, want: "acme/boss_example.com@sso reader."},
		{claims: member + `"preferred_username":"boss@example.com"`, want: "acme/boss_example.com@sso reader."},
		{claims: member + `"name":"boss@example.com"`, want: "acme/boss_example.com@sso reader."},
		{claims: member + `"sub":"boss@example.com"`, want: "acme/boss_example.com@sso reader."},
		{claims: member + `"email":"x y@example.com","email_verified":true,"preferred_username":"boss@example.com"`, want: "acme/boss_example.com@sso reader."},
		{claims: member + `"email":"admin","email_verified":true`, want: "acme/admin@sso reader."},
		{claims: `"groups":["a",7,"z"],"name":"Ann Lee"`, want: "acme/ann.lee@sso reader operator."},
		{claims: `"groups":"b","name":"李"`, want: "beta/s_1@sso reader."},
		{groupsClaim: "https://x.example/app.roles", claims: `"https://x.example/app":{"roles":["b"]}`, want: "beta/"},
		{groupsClaim: "realm.roles", claims: `"realm":{}`, userinfo: `{"sub":"S|1","realm":{"roles":["a"]},"email":"a@b"}`, want: "acme/a_b@sso reader."},
		{claims: `"groups":[]`, userinfo: `{"sub":"S|1","groups":["a"]}`, want: "Your groups: none."},
		{claims: `"groups":"a b"`, want: "none of your groups has access"},
		{claims: `"groups":["A"]`, want: "none of your groups has access"},
		{claims: `"groups":["a","b"]`, want: "several tenants (acme, beta)"},
		{groupsClaim: "urn:zitadel:iam:org:project:roles", claims: `"urn:zitadel:iam:org:project:roles":{"a":{"1":"x.example"},"7":{"1":"x.example"}}`, want: "acme/s_1@sso reader operator."},
		{claims: `"groups":[{"b":{"1":"x.example"}}]`, want: "beta/s_1@sso reader."},
		{claims: `"groups":{"a":null}`, want: "Your groups: none."},
		{claims: `"groups":{"a":true}`, want: "not a list of groups"},
		{userinfo: `{"sub":"S|1"}`, want: "did not send any of your groups"},
		{claims: `"_claim_names":{"groups":"s"},"_claim_sources":{"s":{}}`, userinfo: `{"sub":"S|1"}`, want: "too many groups"},
		{userinfo: `no JSON`, want: "does not respond correctly"},
		{userinfo: `{"sub":"other","groups":["a"]}`, want: "cannot be verified"},
		{claims: member + `"nonce":"other"`, want: "cannot be verified"},
		{claims: member + `"aud":"other"`, want: "cannot be verified"},
		{claims: member + `"azp":"other"`, want: "cannot be verified"},
		{claims: member + `"iss":"https://other.example"`, want: "cannot be verified"},
		{claims: member + `"exp":1`, want: "cannot be verified"},
		{claims: member + `"sub":""`, want: "cannot be verified"},
		{claims: `"groups":["a"]`, otherKey: true, want: "cannot be verified"},
		{answer: "state=other", want: "This sign-in is no longer valid"},
		{answer: "iss=https://other.example", want: "a different identity provider"},
		{answer: "code=", want: "without an authorization code"},
		{answer: "error=invalid_scope&error_description=no%0Agroups", want: "does not support a scope that this server requests." + tellOperator + " The provider's message: “no groups”"},
	} {
		p := &fakeProvider{key: newKey(), claims: c.claims, userinfo: c.userinfo}
		if p.signingKey = p.key; c.otherKey {
			p.signingKey = newKey()
		}
		if c.groupsClaim == "" {
			c.groupsClaim = "groups"
		}
		_, a, err := newService(p, c.groupsClaim).Begin("https://iot.example/callback", false)
		if err != nil {
			t.Fatal(err)
		}
		p.nonce = a.Nonce
		answer, _ := url.ParseQuery(c.answer + "&code=c&state=" + a.State) // the first value counts
		service := newService(p, c.groupsClaim)
		isNoted := false
		service.o.NoteRejection = func(access.ExternalSignIn) { isNoted = true }
		session, err := service.Finish(t.Context(), a, answer, netip.Addr{}, "")
		if isNoted != errors.Is(err, api.ErrForbidden) {
			t.Errorf("%+v: the audit log disagrees with the result %v", c, err)
		}
		if got := string(session) + fmt.Sprint(err); !strings.Contains(got, c.want) || err != nil && session != "" {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestProviderComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakeProvider{down: true}
		s := newService(p, "groups")
		for range maxInFlight + 1 {
			if _, _, err := s.Begin("", false); err == nil || !strings.Contains(err.Error(), "password still works") {
				t.Fatal(err)
			}
		}
		p.down = false
		<-time.After(discoveryLife)
		if address, a, err := s.Begin("", false); err != nil || !strings.Contains(address, "code_challenge_method=S256") || strings.Contains(address, a.Verifier) {
			t.Error(address, err)
		}
	})
}

// Whatever a provider says of a person makes a user that can be stored.
func FuzzPerson(f *testing.F) {
	f.Add([]byte(`{"preferred_username":"@","name":"a\u0000\n b","email":"`+strings.Repeat("é", 200)+`","a":{"b":[1]}}`), "auth0|X")
	f.Fuzz(func(t *testing.T, token []byte, subject string) {
		p := person{Identity: access.Identity{Issuer: "http://[::1]:80", Subject: subject}}
		if json.Unmarshal(token, &p.claims) != nil {
			return
		}
		parseGroups(p.claims.find("a.b"))
		in := p.signIn()
		u := access.User{Tenant: "acme", Name: in.Name + "-10000", FirstName: in.FirstName, LastName: in.LastName, Email: in.Email}
		if err := u.Check(); err != nil {
			t.Errorf("%+v: %v", in, err)
		}
	})
}
