package wakeup

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
	"golang.org/x/sync/singleflight"

	"dormouse/codec/platform"
	"dormouse/internal/domain/waking"
	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/target"
)

const (
	// maxTokens is the number of access tokens that a node keeps in memory. A tenant needs one.
	maxTokens = 1024
	// maxToken is the length of the longest access token, in bytes.
	maxToken = 16 << 10
	// tokenTimeout is how long a token endpoint may take.
	tokenTimeout = 10 * time.Second
	// assumedLifetime is how long a token is used if its endpoint does not say when it expires.
	assumedLifetime = 5 * time.Minute
)

// grant holds everything that an access token depends on. A token is therefore never used for another tenant or receiver.
type grant struct {
	waking.OAuth
	Tenant, Secret, CA, Receiver string
}

func (g *grant) key() string {
	sum := sha256.Sum256(platform.Encode(g))
	return string(sum[:])
}

// tokenCache fetches access tokens, and keeps them in memory until they expire. Concurrent calls share one request.
type tokenCache struct {
	guard    *outbound.Guard
	tokens   *lru.Cache[string, *oauth2.Token]
	fetching singleflight.Group
}

func newTokenCache(guard *outbound.Guard) *tokenCache {
	tokens, _ := lru.New[string, *oauth2.Token](maxTokens) // the size is positive
	return &tokenCache{guard: guard, tokens: tokens}
}

// get returns a valid access token, and reports whether an earlier call has fetched it. Errors quote no secret.
func (c *tokenCache) get(ctx context.Context, g *grant) (token string, isReused bool, err error) {
	key := g.key()
	if cached, _ := c.tokens.Get(key); cached.Valid() {
		return cached.AccessToken, true, nil
	}
	shared, err, _ := c.fetching.Do(key, func() (any, error) {
		fetched, err := c.fetch(ctx, g)
		if err != nil {
			return "", err
		}
		c.tokens.Add(key, fetched)
		return fetched.AccessToken, nil
	})
	return shared.(string), false, err
}

// discard forgets a token that the provider has rejected, unless it has been replaced already.
func (c *tokenCache) discard(g *grant, token string) {
	if cached, found := c.tokens.Peek(g.key()); found && cached.AccessToken == token {
		c.tokens.Remove(g.key())
	}
}

func (c *tokenCache) fetch(ctx context.Context, g *grant) (*oauth2.Token, error) {
	basic := base64.StdEncoding.EncodeToString([]byte(url.QueryEscape(g.ClientID) + ":" + url.QueryEscape(g.Secret)))
	secrets := waking.Values{Secrets: map[string]string{waking.ClientSecret: g.Secret, "basic": basic}}
	endpoint := target.Call{Server: serverAt(g.TokenURL, g.CA, nil), Confidential: secrets.Confidential()}
	config := clientcredentials.Config{ClientID: g.ClientID, ClientSecret: g.Secret, TokenURL: g.TokenURL, Scopes: strings.Fields(g.Scope)}
	if g.Audience != "" {
		config.EndpointParams = url.Values{"audience": {g.Audience}}
	}
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, oauth2.HTTPClient, endpoint.Client(c.guard)), tokenTimeout)
	defer cancel()
	token, err := config.Token(ctx)
	rejection, isRejected := errors.AsType[*oauth2.RetrieveError](err)
	switch {
	case isRejected:
		return nil, fmt.Errorf("the token endpoint responded with %s", describeResponse(&endpoint, rejection.Response.StatusCode, "", string(rejection.Body)))
	case err != nil:
		return nil, fmt.Errorf("no access token could be fetched: %w", endpoint.Explain(err))
	case len(token.AccessToken) > maxToken:
		return nil, fmt.Errorf("the access token is longer than %d bytes", maxToken)
	case token.Expiry.IsZero():
		token.Expiry = time.Now().Add(assumedLifetime)
	}
	return &oauth2.Token{AccessToken: token.AccessToken, Expiry: token.Expiry}, nil // without the rest of the response
}
