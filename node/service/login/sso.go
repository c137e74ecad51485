package login

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/time/rate"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// SSOOptions configure an SSO. All fields except PreviousIssuers, ClientSecret, Scopes and Transport
// are required.
type SSOOptions struct {
	Issuer, ClientID string
	PreviousIssuers  []string // earlier addresses of the provider, whose users sign in through Issuer
	ClientSecret     string   // "" for a public client
	Scopes           []string // scopes to request in addition to openid
	// GroupsClaim is the name of the claim that lists the user's groups. Dots select fields of nested
	// objects.
	GroupsClaim string
	Grants      map[string]SSOGrant // keyed by group name
	SessionLife time.Duration
	// LookUpGroup finds a tenant's device group, or returns api.ErrNotFound. It is called only for
	// grants that have a DeviceGroup.
	LookUpGroup func(ctx context.Context, tenant string, id ids.Object) (access.ScopeGroup, error)
	// SignIn stores the outcome of a sign-in and starts the user's session, like the method Service.SignInExternal.
	SignIn func(context.Context, access.ExternalSignIn) (access.Secret, error)
	// NoteRejection records a rejected sign-in in the audit log. It may be nil.
	NoteRejection func(access.ExternalSignIn)
	Logger        *slog.Logger
	Transport     http.RoundTripper
}

// SSOGrant specifies the tenant and the roles that the members of one of the provider's groups receive.
type SSOGrant = access.SignOnGrant

const (
	// maxInFlight is the maximum number of sign-in requests that may wait for the provider at the same
	// time. The limit is needed because anyone can start a sign-in.
	maxInFlight = 64
	// requestTimeout is the time limit for one request to the provider.
	requestTimeout = 5 * time.Second
	// discoveryLife is how long the provider's discovery document, or the failure to read it, is
	// cached.
	discoveryLife = 10 * time.Second
	// maxAnswerBytes is the maximum size of a response from the provider.
	maxAnswerBytes = 1 << 20
)

// SSO signs users in through one OpenID Connect provider. It is safe for concurrent use.
type SSO struct {
	o         SSOOptions
	client    *http.Client
	keyClient *http.Client // reads the provider's configuration and keys
	inFlight  chan struct{}
	log       *rate.Limiter

	mu         sync.Mutex // guards the fields below, and is held during discovery
	provider   *oidc.Provider
	failure    error
	discovered time.Time
}

// NewSSO returns a single sign-on service. It does not contact the provider until the first sign-in.
func NewSSO(o SSOOptions) *SSO {
	if o.Transport == nil {
		o.Transport = http.DefaultTransport
	}
	bounded := boundedTransport{o.Transport}
	return &SSO{
		o: o, log: newRefusalLimiter(), inFlight: make(chan struct{}, maxInFlight),
		client:    &http.Client{Timeout: requestTimeout, Transport: bounded},
		keyClient: &http.Client{Timeout: requestTimeout, Transport: keySetFilter{bounded}},
	}
}

// boundedTransport limits response bodies to maxAnswerBytes, because go-oidc reads each response
// completely into memory.
type boundedTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t boundedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxAnswerBytes)
	}
	return response, err
}

// SSOAttempt holds the secrets of one sign-in between Begin and Finish. They must be disclosed only to the
// browser that started the sign-in.
type SSOAttempt struct {
	State, Nonce, Verifier string
	RedirectURL            string
}

// Begin starts a sign-in, and returns the provider's URL to which the browser should be redirected. The
// provider later sends the browser back to redirectURL. If askAgain is true, the provider prompts for a
// login even if the user already has a session there. Error messages are written for the user.
func (s *SSO) Begin(redirectURL string, askAgain bool) (address string, a SSOAttempt, err error) {
	provider, release, err := s.acquireProvider()
	if err != nil {
		return "", a, err
	}
	defer release()
	a = SSOAttempt{State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(), RedirectURL: redirectURL}
	options := []oauth2.AuthCodeOption{oidc.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier)}
	if askAgain {
		options = append(options, oauth2.SetAuthURLParam("prompt", "login"))
	}
	return s.config(provider, redirectURL).AuthCodeURL(a.State, options...), a, nil
}

// Finish completes a sign-in, and returns the secret of the user's new session. The argument answer holds the
// query parameters with which the provider redirected the browser back. The argument browser is a label for
// the session. Error messages are written for the user.
func (s *SSO) Finish(ctx context.Context, a SSOAttempt, answer url.Values, source netip.Addr, browser string) (access.Secret, error) {
	in := access.ExternalSignIn{Source: source, Browser: browser}
	session, err := s.finish(ctx, a, answer, &in)
	if errors.Is(err, api.ErrForbidden) && s.o.NoteRejection != nil {
		s.o.NoteRejection(in)
	}
	return session, err
}

// finish implements Finish, and adds what it learns about the person to in.
func (s *SSO) finish(ctx context.Context, a SSOAttempt, answer url.Values, in *access.ExternalSignIn) (access.Secret, error) {
	switch issuer := answer.Get("iss"); {
	case a.State == "" || a.Nonce == "" || answer.Get("state") != a.State:
		return "", api.Refuse(api.ErrBadRequest, "This sign-in is no longer valid: it took too long, was already completed, "+
			"or was started in another browser. Start the sign-in again.")
	case issuer != "" && issuer != s.o.Issuer: // RFC 9207
		return "", s.refuse(api.ErrForbidden, "The response came from a different identity provider than expected.", "iss is "+issuer)
	case answer.Has("error"):
		return "", s.refuseForProvider(answer.Get("error"), answer.Get("error_description"))
	case answer.Get("code") == "":
		return "", s.refuse(api.ErrBadRequest, "The identity provider redirected you back without an authorization code. "+
			"Start the sign-in again.", "")
	}
	p, err := s.identify(ctx, a, answer.Get("code"))
	if err != nil {
		return "", err
	}
	known := *in
	*in = p.signIn()
	in.Source = known.Source
	in.Browser = known.Browser
	in.Life = s.o.SessionLife
	in.PreviousIssuers = strings.Join(s.o.PreviousIssuers, " ")
	granted, refusal := s.grantFor(p)
	if refusal == nil {
		in.Scope, refusal = s.scopeFor(ctx, granted)
	}
	if refusal == nil {
		in.Tenant = granted.tenant
		in.Roles = granted.roles
		in.Grants = granted.grants
	}
	session, err := s.o.SignIn(ctx, *in) // also called for a rejected user, to revoke earlier grants
	if refusal != nil {
		return "", refusal
	}
	return session, err
}

// acquireProvider returns the identity provider's configuration, and fetches it if the cached copy is too
// old. It also takes one of the maxInFlight slots that limit concurrent requests to the provider. If it
// succeeds, the caller must call release to free the slot.
func (s *SSO) acquireProvider() (_ *oidc.Provider, release func(), err error) {
	select {
	case s.inFlight <- struct{}{}:
	default:
		return nil, nil, api.Refuse(api.ErrBusy, "Too many sign-ins are waiting for the identity provider. Try again in a moment.")
	}
	release = func() { <-s.inFlight }
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.discovered) >= discoveryLife { // the result is shared, so discovery must not use one request's context
		s.provider, s.failure = oidc.NewProvider(oidc.ClientContext(context.Background(), s.keyClient), s.o.Issuer)
		s.discovered = time.Now()
	}
	if s.failure != nil {
		release()
		return nil, nil, s.refuseForFailure("cannot read the identity provider's configuration", s.failure)
	}
	return s.provider, release, nil
}

func (s *SSO) config(provider *oidc.Provider, redirectURL string) *oauth2.Config {
	scopes := slices.DeleteFunc(slices.Clone(s.o.Scopes), func(scope string) bool { return scope == oidc.ScopeOpenID })
	c := &oauth2.Config{
		ClientID: s.o.ClientID, ClientSecret: s.o.ClientSecret, Endpoint: provider.Endpoint(), RedirectURL: redirectURL,
		Scopes: append([]string{oidc.ScopeOpenID}, scopes...),
	}
	if c.ClientSecret == "" { // with a secret, oauth2 tries the header first and then the form
		c.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return c
}

// identify exchanges the authorization code for tokens, and returns the person described by the
// verified ID token. If the token lacks groups or names, identify fetches them from the userinfo
// endpoint.
func (s *SSO) identify(ctx context.Context, a SSOAttempt, code string) (*person, error) {
	provider, release, err := s.acquireProvider()
	if err != nil {
		return nil, err
	}
	defer release()
	ctx = oidc.ClientContext(ctx, s.client)
	token, err := s.config(provider, a.RedirectURL).Exchange(ctx, code, oauth2.VerifierOption(a.Verifier))
	if err != nil {
		return nil, s.refuseForFailure("cannot exchange the authorization code for tokens", err)
	}
	p, err := s.verifyIDToken(ctx, provider, token, a.Nonce)
	if err != nil {
		return nil, err
	}
	hasGroups := p.claims.find(s.o.GroupsClaim) != nil
	if hasGroups && p.hasName() || provider.UserInfoEndpoint() == "" {
		return p, nil
	}
	var more ssoClaims
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err == nil {
		err = info.Claims(&more)
	}
	switch {
	case err != nil && hasGroups: // a missing name is no reason to reject the sign-in
		return p, nil
	case err != nil:
		return nil, s.refuseForFailure("cannot read the identity provider's userinfo response", err)
	case info.Subject != p.Subject: // OpenID Connect Core 1.0 section 5.3.2
		return nil, s.refuseToken("the userinfo response is for a different subject")
	}
	p.claims.addMissing(more, s.o.GroupsClaim)
	return p, nil
}

// verifyIDToken validates the ID token in a token response as required by OpenID Connect Core 1.0
// section 3.1.3.7, and returns the person that it describes.
func (s *SSO) verifyIDToken(ctx context.Context, provider *oidc.Provider, token *oauth2.Token, nonce string) (*person, error) {
	raw, _ := token.Extra("id_token").(string)
	if raw == "" {
		return nil, s.refuseToken("the token response contains no ID token")
	}
	verified, err := provider.Verifier(&oidc.Config{ClientID: s.o.ClientID}).Verify(ctx, raw)
	if err != nil {
		return nil, s.refuseToken(err.Error())
	}
	p := &person{Identity: access.Identity{Issuer: s.o.Issuer, Subject: verified.Subject}, claims: map[string]json.RawMessage{}}
	switch err := verified.Claims(&p.claims); {
	case err != nil:
		return nil, s.refuseToken(err.Error())
	case verified.Nonce != nonce:
		return nil, s.refuseToken("the nonce belongs to a different sign-in")
	case p.Subject == "" || len(p.Subject) > maxSubjectBytes:
		return nil, s.refuseToken("the subject is empty or has more than 255 bytes")
	case p.claims["azp"] != nil && p.claims.text("azp") != s.o.ClientID:
		return nil, s.refuseToken("the azp claim names a different client")
	}
	return p, nil
}
