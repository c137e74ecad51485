package login

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"net/http"
	"net/netip"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// These are the names of the session cookie, and of the cookie and header for the XSRF token. They are
// the same as in Cumulocity IoT.
const (
	sessionCookie = "authorization"
	proofCookie   = "XSRF-TOKEN"
	ProofHeader   = "X-XSRF-TOKEN"
)

// SessionLife is the lifetime of a session. Using the session does not extend it.
const SessionLife = 7 * 24 * time.Hour

// Person contains the credentials and client details of a person who signs in.
type Person struct {
	Name     string // user, tenant/user or tenant/management/user
	Password access.Secret
	Source   netip.Addr
	Browser  string        // the User-Agent header
	Code     access.Secret // of the second factor
}

// BeginSession checks a person's user name and password, creates a session, and returns the session's token.
// It returns access.ErrUnauthorized if the name or password is wrong.
func BeginSession(ctx context.Context, people api.Access, p Person) (access.Secret, error) {
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte(p.Name+":"+string(p.Password)))
	by, err := people.Login(ctx, access.Request{Authorization: basic, Source: p.Source, Code: p.Code, Purpose: access.ForEnrolment})
	if err != nil {
		return "", err
	}
	by = *by.InScope()  // each request of the session is limited to the user's device groups again
	by.Tenant = by.Home // the session belongs to the user's home tenant
	_, text, err := people.MakeToken(ctx, &by, access.NewToken{Label: BrowserName(p.Browser), Scope: by.Permissions, Expires: time.Now().Add(SessionLife), Session: true})
	return text, err
}

// EndSession signs a user out. It ends the user's current session or, if the argument all is true, every session of
// that user.
func EndSession(ctx context.Context, people api.Access, by *access.Principal, all bool) error {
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

// KeepSession sets the session cookie and the XSRF cookie in a response. The argument text is the session token. If
// it is "", KeepSession deletes both cookies.
func KeepSession(w http.ResponseWriter, text access.Secret, secure bool) {
	age := int(SessionLife / time.Second)
	proof := ""
	if text == "" {
		age = -1
	} else {
		proof = Proof(text)
	}
	for _, c := range []http.Cookie{{Name: sessionCookie, Value: string(text), HttpOnly: true}, {Name: proofCookie, Value: proof}} {
		c.Path = "/"
		c.MaxAge = age
		c.Secure = secure
		c.SameSite = http.SameSiteLaxMode
		http.SetCookie(w, &c)
	}
}

// SessionOf returns the session token from a request's cookie, or "" if the request has no session cookie.
func SessionOf(r *http.Request) access.Secret {
	c, err := r.Cookie(sessionCookie)
	if err != nil {
		return ""
	}
	return access.Secret(c.Value)
}

// SessionInResponse returns the session token that KeepSession has put into a response, or "".
func SessionInResponse(r *http.Response) access.Secret {
	for _, c := range r.Cookies() {
		if c.Name == sessionCookie {
			return access.Secret(c.Value)
		}
	}
	return ""
}

// WithSession returns a copy of a request in which the session cookie holds the given session token.
func WithSession(r *http.Request, text access.Secret) *http.Request {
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

// Authorization returns the value of an Authorization header that authenticates with the given session
// token.
func Authorization(text access.Secret) string { return "Bearer " + string(text) }

// Proof returns the XSRF token for a session, which the server's own pages send with each change. It is
// derived from the session token, which the pages of other sites do not know.
func Proof(text access.Secret) string {
	mac := hmac.New(sha256.New, []byte(text))
	mac.Write([]byte("dormouse page"))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:18])
}

// Proves checks a request's XSRF token. It reports whether the argument said is the correct XSRF token for
// the session token in text. A correct token shows that the request comes from one of the server's own pages.
func Proves(text access.Secret, said string) bool {
	return subtle.ConstantTimeCompare([]byte(Proof(text)), []byte(said)) == 1
}
