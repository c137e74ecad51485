package web

import (
	"cmp"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"regexp"

	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// If a session ends while a page is open, the user's input is preserved. With scripts, session.js opens a
// sign-in dialog and leaves the page unchanged. If the form is posted anyway, the server responds with a
// sign-in page that carries the form's values in hidden fields. This is called a kept form. No node stores a
// kept form. It is submitted again only when the user clicks a button, on a page that shows who is signed in.

const (
	keptFormPath = Root + "signin/kept"
	// authorField names the user for whom a form was rendered. The template "xsrf-field" writes it.
	authorField = "signed-in-as"
	// lostFileField marks a kept form that included a file, which cannot be kept. When such a form is
	// submitted again, its action is not run, and its page is shown with an error.
	lostFileField = "file-not-kept"
	// sessionEndedHeader tells session.js that a request was not carried out because its session has ended.
	sessionEndedHeader = "Dormouse-Session-Ended"
	// maxKeptFields and MaxFormBytes limit the size of a kept form. Files in the form must be read and
	// discarded to reach the fields after them. maxSkippedBytes limits how much is read, because the sender
	// is not authenticated.
	maxKeptFields   = 10_000
	maxSkippedBytes = 64 << 20
)

func errLostFile() *Error {
	return InvalidInput("The file was not kept when your session ended. Choose the file again and submit the form.")
}

// keptForm is the data of the page and of the dialog that ask for a new sign-in.
type keptForm struct {
	signInPage
	Fields    url.Values // nil in the dialog, and if the form was too large to keep
	Multipart bool
	Author    string // tenant/name of the user who filled it in
	Current   string // tenant/name of the user who is signed in now, or ""

	FoldPassword bool // collapse the password form, because the ended session came from single sign-on
}

// Encoded returns all fields as one URL-encoded string.
func (k keptForm) Encoded() string { return k.Fields.Encode() }

// LostFile reports whether the form had a file.
func (k keptForm) LostFile() bool { return k.Fields.Has(lostFileField) }

// readFormToKeep reads the text fields of a posted form. It returns nil if that fails.
func readFormToKeep(w http.ResponseWriter, r *http.Request) url.Values {
	if !isMultipart(r) {
		r.Body = http.MaxBytesReader(w, r.Body, MaxFormBytes)
		if r.ParseForm() != nil {
			return nil
		}
		return r.PostForm
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxSkippedBytes)
	parts, err := r.MultipartReader()
	if err != nil {
		return nil
	}
	fields := url.Values{}
	room := int64(MaxFormBytes)
	for range maxKeptFields {
		part, err := parts.NextPart()
		switch {
		case err == io.EOF || err != nil && fields.Has(lostFileField):
			return fields
		case err != nil:
			return nil
		case part.FileName() != "":
			fields.Set(lostFileField, "yes")
			continue
		}
		value, err := io.ReadAll(io.LimitReader(part, room+1))
		room -= int64(len(part.FormName()) + len(value))
		if err != nil || room < 0 {
			return nil
		}
		fields.Add(part.FormName(), string(value))
	}
	return nil
}

func isMultipart(r *http.Request) bool {
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return kind == "multipart/form-data"
}

// keepForm responds to a posted form whose session has ended, by showing the form as a kept form. v.User is
// the user who is signed in now, or nil.
func (s *Site) keepForm(w http.ResponseWriter, v *Visit, fields url.Values) {
	if v.MultipartForm != nil && len(v.MultipartForm.File) > 0 {
		fields.Set(lostFileField, "yes")
	}
	k := keptForm{
		signInPage: signInPage{To: v.URL.RequestURI()}, Fields: fields, Multipart: isMultipart(v.Request),
		Author: fields.Get(authorField),
	}
	fields.Del("proof")
	fields.Del(authorField)
	status := http.StatusUnauthorized
	if v.User != nil {
		status = http.StatusForbidden
	}
	s.showKeptForm(w, v, "kept-form", k, status)
}

// secretFields matches the names of fields that may hold a password.
var secretFields = regexp.MustCompile(`(?i)password|secret|token|authorization|^(old|new|again)$`)

// hasSecretField reports whether a form contains a password or another secret, and so must not be stored in
// the browser's cache.
func hasSecretField(fields url.Values) bool {
	for name := range fields {
		if secretFields.MatchString(name) && fields.Get(name) != "" {
			return true
		}
	}
	return false
}

func (s *Site) showKeptForm(w http.ResponseWriter, v *Visit, template string, k keptForm, status int) {
	if v.User != nil {
		k.Current = v.User.Actor()
	}
	k.SingleSignOn = s.singleSignOnLink(Root + "signin/done")
	k.FoldPassword = k.SingleSignOn != "" && k.Current == "" && k.Wrong == "" && cameBySingleSignOn(v.Request)
	if !k.FoldPassword {
		k.Name = cmp.Or(k.Name, k.Author)
	}
	v.uncached = hasSecretField(k.Fields)
	s.Render(w, v, View{Template: template, Title: "Sign in again", Data: k, Status: status})
}

// serveKeptForm handles the sign-in on the page of a kept form. Each response includes the kept fields again,
// until the user can submit them to the page that they came from.
func (s *Site) serveKeptForm(w http.ResponseWriter, r *http.Request) {
	to := cmp.Or(LocalAddress(r.URL.Query().Get("to")), Root)
	if r.Method != http.MethodPost {
		http.Redirect(w, r, to, http.StatusSeeOther)
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, 6*MaxFormBytes) // the fields are URL-encoded twice, which enlarges them
	k := keptForm{
		signInPage: signInPage{To: to}, Multipart: r.PostFormValue("multipart") != "", Author: r.PostFormValue("author"),
	}
	k.Fields, _ = url.ParseQuery(r.PostFormValue("fields")) // keptForm.Encoded produced this value
	v, status := s.signInAgain(w, r, &k)
	s.showKeptForm(w, v, "kept-form", k, status)
}

// serveSignInDialog renders the sign-in dialog that session.js shows. If the request posts a password, it
// first tries to sign the user in.
func (s *Site) serveSignInDialog(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, MaxFormBytes)
	k := keptForm{Author: r.FormValue("author")}
	v, status := s.signInAgain(w, r, &k)
	s.showKeptForm(w, v, "signin-dialog", k, status)
}

// signInAgain tries to sign in if the request has a password. It returns the HTTP status for the response,
// and a visit with the user who is signed in afterwards. That user is nil if nobody is signed in.
func (s *Site) signInAgain(w http.ResponseWriter, r *http.Request, k *keptForm) (*Visit, int) {
	status := http.StatusOK
	if r.PostFormValue("password") != "" {
		var session access.Secret
		session, status = s.signInWithPassword(w, r, &k.signInPage)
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
		k.Refusal = refusal.Message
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
