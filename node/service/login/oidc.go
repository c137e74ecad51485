package login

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

// OIDCOptions of an OIDCVerifier.
type OIDCOptions struct {
	Issuer   string // URL of the provider, as its tokens have it
	Audience string // that tokens must be for: the ID of a client at the provider
	// TenantClaim and UserClaim name the claims. Whoever can choose what stands in them
	// can log in as somebody else.
	TenantClaim, UserClaim string
	// Names translates what the claims say; it may be nil.
	Names *OIDCNames
	// Transport, where set, is how the provider is reached.
	Transport http.RoundTripper
}

// patience bounds a request to the provider.
const patience = 5 * time.Second

// OIDCVerifier may be used concurrently.
type OIDCVerifier struct {
	o      OIDCOptions
	client *http.Client
	keys   atomic.Pointer[keySet] // nil before the first fetch

	mu      sync.Mutex // guards what follows; held during a fetch
	tried   time.Time
	failure error // of the last fetch
}

// NewOIDCVerifier makes one; the provider is asked nothing yet.
func NewOIDCVerifier(o OIDCOptions) *OIDCVerifier {
	if o.Names == nil {
		o.Names = &OIDCNames{}
	}
	return &OIDCVerifier{o: o, client: &http.Client{Timeout: patience, Transport: o.Transport}}
}

// Verify implements Verifier. access.ErrUnauthorized says that the token is none of the
// provider's for this server, or is over. It is wrapped with the reason, which never has the token.
func (v *OIDCVerifier) Verify(ctx context.Context, token access.Secret, now time.Time) (tenant, user string, err error) {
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
func (v *OIDCVerifier) check(ctx context.Context, token string, now time.Time) (*oidc.IDToken, error) {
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
