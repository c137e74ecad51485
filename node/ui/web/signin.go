package web

import (
	"cmp"
	"errors"
	"net/http"
	"strings"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
	"dormouse/node/ui/web/words"
)

const (
	signInPath  = Root + "signin"
	signOutPath = Root + "signout"
	// unsentParameter tells the sign-in page that a form was not carried out, because its session had ended.
	unsentParameter = "unsent"
)

// signInPage is the data of the sign-in page.
type signInPage struct {
	To       string // URL to open after signing in
	Name     string
	Wrong    string // why signing in with a password failed
	AsksCode bool   // the user has a second factor

	SingleSignOn string // the URL that starts a single sign-on, or "" if that is not configured
	Refusal      string // why the single sign-on or the check of the session failed
}

// mountSignIn registers the handlers for signing in and out, which can be reached without a session.
func (s *Site) mountSignIn() {
	s.mux.HandleFunc(signInPath, s.signIn)
	s.mux.HandleFunc("POST "+signOutPath, s.signOut)
	s.mux.HandleFunc(Root+"signin/dialog", s.serveSignInDialog)
	if s.SingleSignOn != nil {
		s.mux.HandleFunc("GET "+singleSignOnPath, s.beginSingleSignOn)
		s.mux.HandleFunc("GET "+callbackPath, s.finishSingleSignOn)
		s.mux.HandleFunc("GET "+Root+"signin/done", s.showSignedIn)
	}
}

// signIn shows the sign-in form. When the form is posted, it starts a session and redirects to the
// page that the user wanted.
func (s *Site) signIn(w http.ResponseWriter, r *http.Request) {
	p := signInPage{To: cmp.Or(LocalAddress(r.URL.Query().Get("to")), Root)}
	p.SingleSignOn = s.singleSignOnLink(p.To)
	status := http.StatusOK
	switch r.Method {
	case http.MethodGet, http.MethodHead:
		if r.URL.Query().Has(unsentParameter) {
			p.Refusal = "Your session had ended, so the form was not carried out. Sign in and fill it in again."
		}
	case http.MethodPost:
		r.Body = http.MaxBytesReader(w, r.Body, MaxFormBytes)
		_ = r.ParseForm() // a form that cannot be read has no valid password
		if answersRepetition(r, "") {
			return
		}
		var session access.Secret
		session, status = s.signInWithPassword(w, r, &p)
		if session != "" {
			http.Redirect(w, r, p.To, http.StatusSeeOther)
			return
		}
	default:
		http.Error(w, "Use the sign-in form to sign in.", http.StatusMethodNotAllowed)
		return
	}
	s.Render(w, s.NewVisit(r, nil), View{Template: "signin", Title: "Sign in", Data: p, Status: status})
}

// signInWithPassword starts a session for the posted name and password, and sets its cookies. If
// that fails, the session is "", and p gets the reason.
func (s *Site) signInWithPassword(
	w http.ResponseWriter, r *http.Request, p *signInPage,
) (session access.Secret, status int) {
	p.Name = strings.TrimSpace(r.PostFormValue("name"))
	session, err := login.BeginSession(r.Context(), s.Access, login.Person{
		Name: p.Name, Password: access.Secret(r.PostFormValue("password")), Source: s.Source(r), Browser: r.UserAgent(),
		Code: access.Secret(r.PostFormValue("code")),
	})
	p.AsksCode = errors.Is(err, login.ErrCodeRequired) || r.PostFormValue("code") != ""
	if err != nil {
		p.Wrong, status = signInFailure(err)
		return "", status
	}
	if claim := replyOf(r).claim; claim != nil {
		claim.Account = strings.ToLower(p.Name) // visitors can no longer push the response out
	}
	s.setSessionCookies(w, r, session, isEncrypted(r))
	if cameBySingleSignOn(r) {
		http.SetCookie(w, &http.Cookie{Name: methodCookie, Path: Root, MaxAge: -1})
	}
	rememberBrowserZone(w, r, r.PostFormValue("zone"))
	return session, http.StatusOK
}

// newSessionCookie marks a session as new during its first seconds. The load balancer may send the next
// request to a node whose replica of the system group does not contain the session yet.
const newSessionCookie = "dormouse-new"

// setSessionCookies sets the cookies of a new session, and waits until the session has been replicated to this
// node.
func (s *Site) setSessionCookies(w http.ResponseWriter, r *http.Request, session access.Secret, secure bool) {
	login.KeepSession(w, session, secure)
	http.SetCookie(w, &http.Cookie{
		Name: newSessionCookie, Value: "yes", Path: Root, MaxAge: 5, HttpOnly: true, Secure: secure,
		SameSite: http.SameSiteLaxMode,
	})
	if s.AwaitSession != nil {
		s.AwaitSession(r.Context(), session)
	}
}

// awaitNewSession waits until the request's session has been replicated to this node, if that session is only
// a few seconds old.
func (s *Site) awaitNewSession(r *http.Request) {
	if _, err := r.Cookie(newSessionCookie); err == nil && s.AwaitSession != nil {
		s.AwaitSession(r.Context(), login.SessionOf(r))
	}
}

// signInFailure returns the message and the HTTP status for a failed sign-in. A wrong name and a
// wrong password get the same message.
func signInFailure(err error) (string, int) {
	if t, is := errors.AsType[*access.Throttled](err); is {
		return "Too many sign-in attempts. Try again in " + human.Duration(t.After) + ".", http.StatusTooManyRequests
	}
	if errors.Is(err, login.ErrCodeRequired) {
		return "You have a second factor. Enter your password together with its code.", http.StatusUnauthorized
	}
	if errors.Is(err, login.ErrWrongCode) || errors.Is(err, api.ErrConflict) {
		_, sentence := api.Judge(err)
		return sentence, http.StatusUnauthorized
	}
	if errors.Is(err, access.ErrUnauthorized) || errors.Is(err, access.ErrForbidden) {
		return "The user name or password is incorrect.", http.StatusUnauthorized
	}
	if verdict, sentence := api.Judge(err); verdict.Kind != nil { // the error's own text begins with its kind, not its cause
		return sentence, http.StatusServiceUnavailable
	}
	return words.FailureSentence(err.Error()), http.StatusServiceUnavailable
}

// isEncrypted reports whether the browser uses TLS, to the node or to a proxy in front of it.
func isEncrypted(r *http.Request) bool {
	scheme, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Proto"), ",") // the first proxy faces the browser
	return r.TLS != nil || strings.TrimSpace(scheme) == "https"
}

// signOut ends the session. With all=yes it ends all sessions of the user.
func (s *Site) signOut(w http.ResponseWriter, r *http.Request) {
	identifyBrowser(w, r) // also if the session has ended already, because its responses may still be kept
	v, err := s.authenticate(r)
	if err != nil {
		s.handleLoginError(w, r, err)
		return
	}
	v.Body = http.MaxBytesReader(w, v.Body, MaxFormBytes)
	if !hasValidXSRFToken(v) {
		s.Render(w, v, errorView(NewError(http.StatusForbidden,
			"You were not signed out, because the form was opened in an earlier session. Try again.")))
		return
	}
	if err := login.EndSession(v.Context(), s.Access, v.User, v.PostFormValue("all") == "yes"); err != nil {
		s.Render(w, v, errorView(AsError(err)))
		return
	}
	login.KeepSession(w, "", isEncrypted(r))
	http.Redirect(w, r, signInPath, http.StatusSeeOther)
}

// SecondFactorPage is the only page for a user who has yet to set up a required second factor.
const SecondFactorPage = "me/second-factor"

// purposeOf tells the login what a request for a page is for.
func purposeOf(r *http.Request) access.Purpose {
	switch {
	case r.URL.Path == Root+SecondFactorPage, r.URL.Path == signOutPath:
		return access.ForEnrolment
	case r.Header.Get("X-Refresh") != "":
		return access.ForRefresh
	case r.Method == http.MethodGet && r.URL.Path == Root+"cluster":
		return access.ForRescue
	}
	return access.ForAnything
}
