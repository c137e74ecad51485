package web

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/node/service/login"
)

const (
	singleSignOnPath = Root + "signin/sso"
	// callbackPath is the path to which the identity provider redirects the browser. Operators register it
	// with the provider.
	callbackPath = Root + "signin/callback"

	// attemptCookie is the name prefix of the cookie of each sign-in in progress. The rest of the name is the
	// attempt's OAuth state parameter.
	attemptCookie = "dormouse-sso-"
	attemptLife   = 30 * time.Minute
	// maxAttempts limits the number of these cookies, so that they fit into the headers of a request.
	maxAttempts = 5
	// maxAttemptBytes keeps each of these cookies within the 4096 bytes that browsers store.
	maxAttemptBytes = 3800

	// methodCookie records that the browser's last sign-in was a single sign-on. It outlives the session.
	// Looking up the user's sign-in method instead would reveal to unauthenticated visitors which users
	// exist.
	methodCookie = "dormouse-single-sign-on"
	methodLife   = 365 * 24 * time.Hour
)

// attempt is a single sign-on in progress, as it is stored in the browser's cookie.
type attempt struct {
	login.SSOAttempt
	To string // the page that was asked for
}

// publicOrigin returns the scheme and host of Options.PublicURL, or "".
func (s *Site) publicOrigin() string {
	u, err := url.Parse(s.PublicURL)
	if err != nil || u.Host == "" {
		return ""
	}
	return u.Scheme + "://" + u.Host
}

// singleSignOnLink returns the URL that starts a single sign-on, or "" if single sign-on is not configured.
// The URL has the same host as the callback, because the browser sends the attempt's cookie only to the host
// that set it.
func (s *Site) singleSignOnLink(to string) string {
	if s.SingleSignOn == nil {
		return ""
	}
	return s.publicOrigin() + singleSignOnPath + "?to=" + url.QueryEscape(to)
}

// callbackURL returns the redirect URI for the identity provider. It is safe to use unverified proxy headers
// here, because the provider accepts only the URIs that are registered with it.
func (s *Site) callbackURL(r *http.Request) string {
	forwarded, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Host"), ",")
	scheme := "http://"
	if isEncrypted(r) {
		scheme = "https://"
	}
	return cmp.Or(s.publicOrigin(), scheme+cmp.Or(strings.TrimSpace(forwarded), r.Host)) + callbackPath
}

// beginSingleSignOn sends the browser to the provider.
func (s *Site) beginSingleSignOn(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	to := cmp.Or(LocalAddress(query.Get("to")), Root)
	address, begun, err := s.SingleSignOn.Begin(s.callbackURL(r), query.Has("again"))
	if err != nil {
		s.showSingleSignOnError(w, r, to, err)
		return
	}
	open := slices.DeleteFunc(r.Cookies(),
		func(c *http.Cookie) bool { return !strings.HasPrefix(c.Name, attemptCookie) })
	for _, oldest := range open[:max(0, len(open)-maxAttempts+1)] { // RFC 6265 section 5.4 orders them by age
		s.setAttemptCookie(w, r, oldest.Name, "")
	}
	value := attempt{begun, to}.encode()
	if len(value) > maxAttemptBytes {
		value = attempt{begun, Root}.encode()
	}
	s.setAttemptCookie(w, r, attemptCookie+begun.State, value)
	rememberBrowserZone(w, r, query.Get("zone"))
	http.Redirect(w, r, address, http.StatusSeeOther)
}

func (a attempt) encode() string {
	text, _ := json.Marshal(a) // strings can be encoded
	return base64.RawURLEncoding.EncodeToString(text)
}

// setAttemptCookie sets a cookie, or deletes it if the value is "".
func (s *Site) setAttemptCookie(w http.ResponseWriter, r *http.Request, name, value string) {
	c := http.Cookie{
		Name: name, Value: value, Path: Root + "signin/", MaxAge: int(attemptLife / time.Second),
		HttpOnly: true, Secure: strings.HasPrefix(s.callbackURL(r), "https:"), SameSite: http.SameSiteLaxMode,
	}
	if value == "" {
		c.MaxAge = -1
	}
	http.SetCookie(w, &c)
}

// finishSingleSignOn handles the identity provider's response. It starts the session, and redirects to the
// page that the user originally requested.
func (s *Site) finishSingleSignOn(w http.ResponseWriter, r *http.Request) {
	answer := r.URL.Query()
	var a attempt // stays empty without a valid cookie, and Finish then rejects it
	if c, err := r.Cookie(attemptCookie + answer.Get("state")); err == nil {
		s.setAttemptCookie(w, r, c.Name, "")
		text, _ := base64.RawURLEncoding.DecodeString(c.Value)
		_ = json.Unmarshal(text, &a)
	}
	to := cmp.Or(LocalAddress(a.To), Root)
	session, err := s.SingleSignOn.Finish(r.Context(), a.SSOAttempt, answer, s.Source(r), login.BrowserName(r.UserAgent()))
	if err != nil {
		s.showSingleSignOnError(w, r, to, err)
		return
	}
	secure := strings.HasPrefix(a.RedirectURL, "https:")
	s.setSessionCookies(w, r, session, secure)
	http.SetCookie(w, &http.Cookie{
		Name: methodCookie, Value: "yes", Path: Root, MaxAge: int(methodLife / time.Second), HttpOnly: true,
		Secure: secure, SameSite: http.SameSiteLaxMode,
	})
	http.Redirect(w, r, to, http.StatusSeeOther)
}

// cameBySingleSignOn reports whether the browser's last sign-in was a single sign-on.
func cameBySingleSignOn(r *http.Request) bool {
	_, err := r.Cookie(methodCookie)
	return err == nil
}

// showSingleSignOnError shows the sign-in page with the reason for the failure. If the account was rejected,
// the page's link makes the identity provider offer a choice of account, which it would otherwise skip.
func (s *Site) showSingleSignOnError(w http.ResponseWriter, r *http.Request, to string, err error) {
	refusal := AsError(err)
	p := signInPage{To: to, SingleSignOn: s.singleSignOnLink(to), Refusal: refusal.Message}
	if refusal.Status == http.StatusForbidden {
		p.SingleSignOn += "&again"
	}
	s.Render(w, s.NewVisit(r, nil), View{Template: "signin", Title: "Sign in", Data: p, Status: refusal.Status})
}

// UsesSingleSignOn reports whether the signed-in user's account comes from the identity provider.
func (v *Visit) UsesSingleSignOn() bool {
	self, err := v.Site.Access.Self(v.User)
	return err == nil && self.IsExternal()
}
