// Package oidc knows whose the bearer tokens of an OpenID Connect provider are: JWTs
// that it signed for this server's audience (OpenID Connect Core 1.0 section 3.1.3.7).
// Which tenant and user are meant two of their claims say. It decides nothing of what
// they may do, and makes no users.
//
// The provider is asked for its keys when the first token comes, when they are five minutes
// old, and when a token is signed by none of them; but never twice in ten seconds. If it does
// not answer for an hour, nobody logs in by its tokens; everybody else does.
package oidc

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Options of a Verifier.
type Options struct {
	Issuer   string // URL of the provider, as its tokens have it
	Audience string // that tokens must be for: the ID of a client at the provider
	// TenantClaim and UserClaim name the claims. Whoever can choose what stands in them
	// can log in as somebody else.
	TenantClaim, UserClaim string
	// Names translates what the claims say; it may be nil.
	Names *Names
	// Transport, where set, is how the provider is reached.
	Transport http.RoundTripper
}

// patience bounds a request to the provider.
const patience = 5 * time.Second

// Verifier may be used concurrently.
type Verifier struct {
	o      Options
	client *http.Client
	keys   atomic.Pointer[keySet] // nil before the first fetch

	mu      sync.Mutex // guards what follows; held during a fetch
	tried   time.Time
	failure error // of the last fetch
}

// New makes one; the provider is asked nothing yet.
func New(o Options) *Verifier {
	if o.Names == nil {
		o.Names = &Names{}
	}
	return &Verifier{o: o, client: &http.Client{Timeout: patience, Transport: o.Transport}}
}

// Verify is login.Verifier. access.ErrUnauthorized says that the token is none of the
// provider's for this server, or is over. It is wrapped with the reason, which never has the token.
func (v *Verifier) Verify(ctx context.Context, token access.Secret, now time.Time) (tenant, user string, err error) {
	known, err := v.check(ctx, string(token), now)
	if err != nil {
		return "", "", err
	}
	var c claims
	if err := known.Claims(&c); err != nil {
		return "", "", refuse("%v", err)
	}
	if tenant, err = v.tenantOf(c); err != nil {
		return "", "", err
	}
	if user, err = v.userOf(c); err != nil {
		return "", "", err
	}
	return tenant, user, nil
}

func unreachable() error {
	return api.Refuse(api.ErrBusy, "The token cannot be verified, because the signing keys of its identity provider cannot be fetched. "+
		"Try again.")
}

// check verifies signature, issuer, audience and expiry.
func (v *Verifier) check(ctx context.Context, token string, now time.Time) (*oidc.IDToken, error) {
	verify := func(set *keySet) (*oidc.IDToken, error) {
		config := oidc.Config{ClientID: v.o.Audience, SupportedSigningAlgs: set.algorithms, Now: func() time.Time { return now }}
		return oidc.NewVerifier(v.o.Issuer, &oidc.StaticKeySet{PublicKeys: set.keys}, &config).Verify(ctx, token)
	}
	set, err := v.currentKeys(now)
	if err != nil {
		return nil, err
	}
	known, err := verify(set)
	if err != nil && !set.signed(ctx, token) { // the provider may have a new key
		if set, err = v.refresh(now); err != nil {
			return nil, err
		}
		known, err = verify(set)
	}
	if err != nil {
		return nil, refuse("%v", err)
	}
	return known, nil
}
