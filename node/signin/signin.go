// Package signin keeps browsers signed in. A session is a token in the system group, so that
// every node knows it, over restarts, until it is ended; the browser has it as a cookie that
// no script reads. What changes something must prove besides that a page of ours sent it.
package signin

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"net/http"
	"net/netip"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
)

// Names of cookies and of the header with the proof, as the platform has them.
const (
	sessionCookie = "authorization"
	proofCookie   = "XSRF-TOKEN"
	ProofHeader   = "X-XSRF-TOKEN"
)

// Life is how long a session holds, used or not.
const Life = 7 * 24 * time.Hour

// Person is who signs in.
type Person struct {
	Name     string // user, tenant/user or tenant/management/user
	Password access.Secret
	Source   netip.Addr
	Browser  string // User-Agent
}

// Begin makes a session and returns its text. access.ErrUnauthorized says that name and
// password do not belong together.
func Begin(ctx context.Context, people backend.Access, p Person) (access.Secret, error) {
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte(p.Name+":"+string(p.Password)))
	by, err := people.Login(ctx, access.Request{Authorization: basic, Source: p.Source})
	if err != nil {
		return "", err
	}
	by.Tenant = by.Home // the token is his
	_, text, err := people.MakeToken(ctx, &by, access.NewToken{Label: BrowserName(p.Browser), Scope: by.Permissions, Expires: time.Now().Add(Life), Session: true})
	return text, err
}

// End ends the session that somebody uses, or all of his.
func End(ctx context.Context, people backend.Access, by *access.Principal, all bool) error {
	home := *by
	home.Tenant = home.Home
	if !all {
		if home.Session == 0 {
			return nil
		}
		return people.RevokeToken(ctx, &home, home.Session)
	}
	list, err := people.Tokens(&home, "")
	for _, t := range list {
		if err == nil && t.Session {
			err = people.RevokeToken(ctx, &home, t.ID)
		}
	}
	return err
}

// Keep gives the browser the session, or takes it away where text is "".
func Keep(w http.ResponseWriter, text access.Secret, secure bool) {
	age := int(Life / time.Second)
	proof := ""
	if text == "" {
		age = -1
	} else {
		proof = Proof(text)
	}
	for _, c := range []http.Cookie{{Name: sessionCookie, Value: string(text), HttpOnly: true}, {Name: proofCookie, Value: proof}} {
		c.Path, c.MaxAge, c.Secure, c.SameSite = "/", age, secure, http.SameSiteLaxMode
		http.SetCookie(w, &c)
	}
}

// Of is the session that a browser sends, "" for none.
func Of(r *http.Request) access.Secret {
	c, err := r.Cookie(sessionCookie)
	if err != nil {
		return ""
	}
	return access.Secret(c.Value)
}

// With returns a copy of a request that has the given session instead of its own.
func With(r *http.Request, text access.Secret) *http.Request {
	other := r.Clone(r.Context())
	other.Header.Del("Cookie")
	other.AddCookie(&http.Cookie{Name: sessionCookie, Value: string(text)})
	for _, c := range r.Cookies() {
		if c.Name != sessionCookie {
			other.AddCookie(c)
		}
	}
	return other
}

// Authorization is the header that stands for a session.
func Authorization(text access.Secret) string { return "Bearer " + string(text) }

// Proof is what a page of ours sends with each change: it knows the session, which pages of
// others do not.
func Proof(text access.Secret) string {
	mac := hmac.New(sha256.New, []byte(text))
	mac.Write([]byte("dormouse page"))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:18])
}

// Proves says whether a request that changes something comes from a page of ours.
func Proves(text access.Secret, said string) bool {
	return subtle.ConstantTimeCompare([]byte(Proof(text)), []byte(said)) == 1
}
