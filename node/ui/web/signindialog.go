package web

import (
	"cmp"
	"errors"
	"net/http"

	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// If a session ends while a page is open, session.js opens a sign-in dialog and leaves the page unchanged, so that the
// user's input is preserved.

// sessionEndedHeader tells session.js that a request was not carried out because its session has ended.
const sessionEndedHeader = "Dormouse-Session-Ended"

// signInDialog is the data of the dialog that asks for a new sign-in.
type signInDialog struct {
	signInPage
	Author  string // tenant/name of the user who has opened the page
	Current string // tenant/name of the user who is signed in now, or ""

	FoldPassword bool // collapse the password form, because the ended session came from single sign-on
}

// serveSignInDialog renders the sign-in dialog that session.js shows. If the request posts a password, it
// first tries to sign the user in.
func (s *Site) serveSignInDialog(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, MaxFormBytes)
	d := signInDialog{Author: r.FormValue("author")}
	if r.Method == http.MethodPost && answersRepetition(r, "") {
		return
	}
	v, status := s.signInAgain(w, r, &d.signInPage)
	if v.User != nil {
		d.Current = v.User.Actor()
	}
	d.SingleSignOn = s.singleSignOnLink(Root + "signin/done")
	d.FoldPassword = d.SingleSignOn != "" && d.Current == "" && d.Wrong == "" && cameBySingleSignOn(v.Request)
	if !d.FoldPassword {
		d.Name = cmp.Or(d.Name, d.Author)
	}
	s.Render(w, v, View{Template: "signin-dialog", Title: "Sign in again", Data: d, Status: status})
}

// signInAgain tries to sign in if the request has a password. It returns the HTTP status for the response,
// and a visit with the user who is signed in afterwards. That user is nil if nobody is signed in.
func (s *Site) signInAgain(w http.ResponseWriter, r *http.Request, p *signInPage) (*Visit, int) {
	status := http.StatusOK
	if r.PostFormValue("password") != "" {
		var session access.Secret
		session, status = s.signInWithPassword(w, r, p)
		if session != "" {
			r = login.WithSession(r, session)
		}
	}
	v, err := s.authenticate(r)
	if err == nil {
		return v, status
	}
	if !errors.Is(err, access.ErrUnauthorized) {
		refusal := AsError(err)
		p.Refusal = refusal.Message
		status = refusal.Status
	} else {
		forgetInvalidSession(w, r)
	}
	return s.NewVisit(r, nil), status
}

// forgetInvalidSession deletes the cookie of a session that has been rejected, because each further use of it would count
// as a failed login.
func forgetInvalidSession(w http.ResponseWriter, r *http.Request) {
	if login.SessionOf(r) != "" {
		login.KeepSession(w, "", isEncrypted(r))
	}
}

// isFromOtherSession reports whether htmx sent the request from a page that was opened in a different
// session.
func isFromOtherSession(r *http.Request) bool {
	proof := r.Header.Get(login.ProofHeader)
	return proof != "" && r.Header.Get("HX-Request") != "" && !login.Proves(login.SessionOf(r), proof)
}

// showSignedIn shows the last page of a single sign-on that takes place in a second browser tab. Meanwhile,
// the first tab keeps the user's form open.
func (s *Site) showSignedIn(w http.ResponseWriter, r *http.Request) {
	v, err := s.authenticate(r)
	if err != nil {
		s.handleLoginError(w, r, err)
		return
	}
	s.Render(w, v, View{Template: "signed-in", Title: "Signed in"})
}
