package ui

import (
	"errors"
	"net/http"

	"dormouse/actors/access"
	"dormouse/node/signin"
	"dormouse/node/ui/words"
)

// signInPage is the data of the sign-in page.
type signInPage struct {
	To    string // URL to open after signing in
	Name  string
	Wrong string // why signing in failed
}

// signIn shows the sign-in form. When the form is posted, it starts a session and redirects to the
// page that the user wanted.
func (s *site) signIn(w http.ResponseWriter, r *http.Request) {
	v := s.newVisit(r, nil)
	p := signInPage{To: localAddress(r.URL.Query().Get("to"))}
	if p.To == "" {
		p.To = Root
	}
	status := http.StatusOK
	switch r.Method {
	case http.MethodGet, http.MethodHead:
	case http.MethodPost:
		r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
		p.Name = r.PostFormValue("name")
		session, err := signin.Begin(r.Context(), s.Access, signin.Person{
			Name: p.Name, Password: access.Secret(r.PostFormValue("password")), Source: s.Source(r), Browser: r.UserAgent(),
		})
		if err == nil {
			signin.Keep(w, session, isEncrypted(r))
			rememberBrowserZone(w, r, r.PostFormValue("zone"))
			http.Redirect(w, r, p.To, http.StatusSeeOther)
			return
		}
		p.Wrong, status = signInFailure(err)
	default:
		http.Error(w, "Sign in with a form.", http.StatusMethodNotAllowed)
		return
	}
	s.render(w, v, view{template: "signin", title: "Sign in", data: p, status: status})
}

// signInFailure returns the message and the HTTP status for a failed sign-in. A wrong name and a
// wrong password get the same message.
func signInFailure(err error) (string, int) {
	if t, is := errors.AsType[*access.Throttled](err); is {
		return "Too many tries. Wait " + words.Duration(t.After) + ".", http.StatusTooManyRequests
	}
	if errors.Is(err, access.ErrUnauthorized) || errors.Is(err, access.ErrForbidden) {
		return "The name or the password is wrong.", http.StatusUnauthorized
	}
	return err.Error(), http.StatusServiceUnavailable
}

// isEncrypted reports whether the browser uses TLS, to the node or to a proxy in front of it.
func isEncrypted(r *http.Request) bool {
	return r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https"
}

// signOut ends the session. With all=yes it ends all sessions of the user.
func (s *site) signOut(w http.ResponseWriter, r *http.Request) {
	v, err := s.authenticate(r)
	if err != nil {
		s.handleLoginError(w, r, err)
		return
	}
	v.Body = http.MaxBytesReader(w, v.Body, maxFormBytes)
	if !hasValidXSRFToken(v) {
		s.render(w, v, errorView(&pageError{Status: http.StatusForbidden, Message: "The form belongs to an earlier session."}))
		return
	}
	if err := signin.End(v.Context(), s.Access, v.user, v.PostFormValue("all") == "yes"); err != nil {
		s.render(w, v, errorView(asPageError(err)))
		return
	}
	signin.Keep(w, "", isEncrypted(r))
	http.Redirect(w, r, Root+"signin", http.StatusSeeOther)
}
