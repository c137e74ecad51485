package streams

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// NotificationNeeds is the set of permissions that the user who created a token must have for as long as the token
// is in use.
const NotificationNeeds = access.TenantAdmin | access.InventoryRead | access.OperationRead | access.DataRead

const (
	defaultMinutes = 24 * 60
	maxMinutes     = 366 * 24 * 60
)

// TokenRequest is the body of a request to create a token with which a subscriber connects.
type TokenRequest struct {
	Subscriber       string `json:"subscriber"`
	Subscription     string `json:"subscription"`
	ExpiresInMinutes *int64 `json:"expiresInMinutes,omitempty"`
	Type             string `json:"type,omitempty"`
	Signed           *bool  `json:"signed,omitempty"`
	Shared           bool   `json:"shared,omitempty"`
	NonPersistent    bool   `json:"nonPersistent,omitempty"`
}

// check validates a token request, and rejects the options that are not supported.
func (q *TokenRequest) check() error {
	switch {
	case q.Shared:
		return errors.New("shared tokens are not supported")
	case q.NonPersistent:
		return errors.New("the option nonPersistent is not supported")
	case q.Signed != nil && !*q.Signed:
		return errors.New("unsigned tokens are not supported")
	case q.Type != "" && q.Type != "notification":
		return errors.New("the field \"type\" must be \"notification\"")
	case q.ExpiresInMinutes != nil && (*q.ExpiresInMinutes < 1 || *q.ExpiresInMinutes > maxMinutes):
		return errors.New("expiresInMinutes must specify a duration from 1 minute to 366 days")
	}
	if err := checkName("subscriber", q.Subscriber); err != nil {
		return err
	}
	return checkName("subscription", q.Subscription)
}

// tokenHeader is the JWT header of every Notifications 2.0 token. A token has the form of a JWT because
// clients read its claims. Its third part is not a signature, but the user's encrypted login (Grant).
// The encryption also authenticates the header and the claims, as associated data. Tokens therefore need no
// storage, and every node can verify them.
const tokenHeader = `{"alg":"HS256","typ":"JWT"}` // clients reject an unknown algorithm

type claims struct {
	Subscriber string `json:"sub"`
	Topic      string `json:"topic"` // formatted as tenant/relnotif/subscription
	ID         string `json:"jti"`
	IssuedAt   int64  `json:"iat"`
	Expires    int64  `json:"exp"`
}

// ticket is the decoded content of a valid token.
type ticket struct {
	grant                    Grant
	subscription, subscriber string
}

// name returns the name under which the definition of the ticket's subscriber is stored.
func (t *ticket) name() string { return t.subscription + "/" + t.subscriber }

var base64URL = base64.RawURLEncoding.Strict()

// MakeToken creates a token with which the subscriber named in q can connect. g is the login of the user who
// requests the token. The token is valid until it expires or that login becomes invalid.
func (s *Notifications) MakeToken(g Grant, q *TokenRequest) (string, error) {
	if err := q.check(); err != nil {
		return "", api.Refuse(api.ErrUnprocessable, "%v.", err)
	}
	g.Expires = 0 // the token must outlive the short-lived OpenID Connect token that requested it
	now := time.Now().Unix()
	minutes := *cmp.Or(q.ExpiresInMinutes, new(int64(defaultMinutes)))
	payload, _ := json.Marshal(claims{q.Subscriber, g.Tenant + "/relnotif/" + q.Subscription, rand.Text(), now, now + 60*minutes})
	grant, _ := json.Marshal(g) // neither call can fail, because both values contain only numbers and strings
	signed := base64URL.EncodeToString([]byte(tokenHeader)) + "." + base64URL.EncodeToString(payload)
	return signed + "." + base64URL.EncodeToString(s.o.Seal.Seal(nil, grant, sealedFor(signed))), nil
}

func sealedFor(signed string) []byte { return []byte("notification2 token " + signed) }

var errBadToken = api.Refuse(access.ErrUnauthorized, "The token is missing or malformed, or was issued by another cluster.")

// openToken decodes a token, and verifies that it is authentic and has not expired. The caller must
// still check that the token's grant is valid.
func (s *Notifications) openToken(token string) (t ticket, err error) {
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
		return ticket{}, api.Refuse(access.ErrUnauthorized, "The token has expired.")
	}
	t.subscriber = c.Subscriber
	t.subscription = c.Topic[strings.LastIndexByte(c.Topic, '/')+1:]
	return t, nil
}
