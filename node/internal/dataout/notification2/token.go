package notification2

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/streams"
)

// Needs is what the user of a token must be allowed, for as long as the token is used.
const Needs = access.TenantAdmin | access.InventoryRead | access.OperationRead | access.DataRead

const (
	defaultMinutes = 24 * 60
	maxMinutes     = 366 * 24 * 60
)

// TokenRequest is the body of a request for a token.
type TokenRequest struct {
	Subscriber       string `json:"subscriber"`
	Subscription     string `json:"subscription"`
	ExpiresInMinutes *int64 `json:"expiresInMinutes,omitempty"`
	Type             string `json:"type,omitempty"`
	Signed           *bool  `json:"signed,omitempty"`
	Shared           bool   `json:"shared,omitempty"`
	NonPersistent    bool   `json:"nonPersistent,omitempty"`
}

func (q *TokenRequest) check() error {
	switch {
	case q.Shared:
		return errors.New("shared tokens are not supported")
	case q.NonPersistent:
		return errors.New("nonPersistent is not supported")
	case q.Signed != nil && !*q.Signed:
		return errors.New("unsigned tokens are not supported")
	case q.Type != "" && q.Type != "notification":
		return errors.New("the only supported type is notification")
	case q.ExpiresInMinutes != nil && (*q.ExpiresInMinutes < 1 || *q.ExpiresInMinutes > maxMinutes):
		return errors.New("expiresInMinutes is from one minute to 366 days")
	}
	return cmp.Or(checkName("subscriber", q.Subscriber), checkName("subscription", q.Subscription))
}

// A token has the form of a JWT, because clients read its claims. In place of a signature it has the
// grant of its user, sealed with the first two parts as additional data. So no token is stored, and
// every node can check one.
const tokenHeader = `{"alg":"HS256","typ":"JWT"}` // clients refuse an algorithm that they do not know

type claims struct {
	Subscriber string `json:"sub"`
	Topic      string `json:"topic"` // tenant/relnotif/subscription
	ID         string `json:"jti"`
	IssuedAt   int64  `json:"iat"`
	Expires    int64  `json:"exp"`
}

// ticket is what a valid token says.
type ticket struct {
	grant                    streams.Grant
	subscription, subscriber string
}

// name is that of the subscriber's definition.
func (t *ticket) name() string { return t.subscription + "/" + t.subscriber }

var base64URL = base64.RawURLEncoding.Strict()

// MakeToken returns a token that works until it expires or the login of the grant ends.
func (s *Service) MakeToken(g streams.Grant, q *TokenRequest) (string, error) {
	if err := s.requireLevel(); err != nil {
		return "", err
	}
	if err := q.check(); err != nil {
		return "", backend.Refuse(backend.ErrUnprocessable, "%v.", err)
	}
	g.Expires = 0 // the token outlives the short one of OpenID Connect that made it
	now, minutes := time.Now().Unix(), *cmp.Or(q.ExpiresInMinutes, new(int64(defaultMinutes)))
	payload, _ := json.Marshal(claims{q.Subscriber, g.Tenant + "/relnotif/" + q.Subscription, rand.Text(), now, now + 60*minutes})
	grant, _ := json.Marshal(g) // both have only numbers and texts
	signed := base64URL.EncodeToString([]byte(tokenHeader)) + "." + base64URL.EncodeToString(payload)
	return signed + "." + base64URL.EncodeToString(s.o.Seal.Seal(nil, grant, sealedFor(signed))), nil
}

func sealedFor(signed string) []byte { return []byte("notification2 token " + signed) }

var errBadToken = backend.Refuse(access.ErrUnauthorized, "The token is missing, damaged or of another cluster.")

// openToken checks a token, but not its grant.
func (s *Service) openToken(token string) (t ticket, err error) {
	parts := strings.SplitN(token, ".", 3)
	if len(parts) != 3 {
		return t, errBadToken
	}
	var c claims
	payload, payloadErr := base64URL.DecodeString(parts[1])
	sealed, sealedErr := base64URL.DecodeString(parts[2])
	grant, err := s.o.Seal.Open(nil, sealed, sealedFor(parts[0]+"."+parts[1]))
	if cmp.Or(payloadErr, sealedErr, err) != nil || json.Unmarshal(payload, &c) != nil || json.Unmarshal(grant, &t.grant) != nil {
		return ticket{}, errBadToken
	}
	if time.Now().Unix() >= c.Expires {
		return ticket{}, backend.Refuse(access.ErrUnauthorized, "The token has expired.")
	}
	t.subscriber, t.subscription = c.Subscriber, c.Topic[strings.LastIndexByte(c.Topic, '/')+1:]
	return t, nil
}
