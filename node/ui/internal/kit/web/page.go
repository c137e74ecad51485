package ui

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/internal/front/preferences"
	"dormouse/node/signin"
	"dormouse/node/ui/words"
)

// page describes what one URL pattern shows, and what its forms do.
type page struct {
	// show loads the page's data. It must not change anything.
	show func(*visit) (view, error)
	// actions holds what the page's forms do, by the value of their field "do". If an action fails,
	// the page is shown again with the error and the user's input (visit.PostForm).
	actions map[string]formAction
	// maxUpload limits the body of a form, in bytes. The default is maxFormBytes.
	maxUpload int64
	// formTimeout replaces pageTimeout for a form that waits for another server.
	formTimeout time.Duration
	// send replaces show for a response that is no page, such as a file. It has no time limit.
	send func(*visit, http.ResponseWriter) error
}

// formAction carries out a posted form. It returns the URL to redirect to, or "" for the same page.
type formAction func(*visit) (to string, err error)

// errShowFormAgain is returned by an action that changed nothing, such as a check of the input. The
// page is then shown again with the user's input.
var errShowFormAgain = errors.New("ui: the form must be shown again")

// view is the result of loading a page: a template and its data.
type view struct {
	template string // a name that a file in pages/ defines
	title    string // title of the browser tab, without the product's name
	section  string // the section of the main menu to highlight
	data     any
	status   int    // HTTP status; the default is 200
	hasMap   bool   // the page may load the images that a map needs
	redirect string // if set, the browser is sent to this URL and the other fields are ignored
}

// pages holds all pages by their pattern below Root. Each file adds its own in init.
var pages = map[string]page{}

// Patterns returns the patterns of all pages below Root, in the syntax of http.ServeMux.
func Patterns() []string { return slices.Sorted(maps.Keys(pages)) }

// visit is one request for a page, with the signed-in user.
type visit struct {
	*http.Request
	site           *site
	user           *access.Principal
	clock          words.Clock
	preferences    preferences.Preferences
	query          string // as the browser sent it; a page may add to URL.RawQuery
	proof          string
	formError      *pageError  // why the posted form failed
	responseHeader http.Header // pages set cookies here

	command  string       // the posted form as a curl command, if the user asked for that
	secret   string       // a secret that the form created, which is shown only once
	uncached bool         // the page holds a password, so the browser must not store it
	tested   *testOutcome // of a test message that the form sent
}

// can reports whether the user has the permissions. Pages hide buttons that the API would refuse.
func (v *visit) can(p access.Permissions) bool { return v.user.Permissions.Has(p) }

// pageHandler returns the handler of a page. It checks the session, carries out a posted form, and
// renders the page.
func (s *site) pageHandler(p page) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		limit := pageTimeout
		if p.formTimeout > 0 && r.Method == http.MethodPost {
			limit = p.formTimeout
		}
		if p.maxUpload > 0 && r.Method == http.MethodPost {
			limit = uploadTimeout
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(limit)) // not every writer supports deadlines
		}
		ctx, cancel := context.WithTimeout(r.Context(), limit)
		defer cancel()
		v, err := s.authenticate(r.WithContext(ctx))
		if err == nil && streamOf(r) == nil && isFromOtherSession(r) {
			err = access.ErrUnauthorized
		}
		if err != nil {
			s.handleLoginError(w, r, err)
			return
		}
		v.responseHeader = w.Header()
		if p.send != nil {
			v.Request = v.WithContext(backend.As(r.Context(), v.user))
			if err := p.send(v, w); err != nil {
				s.render(w, v, loadErrorView(v, err))
			}
			return
		}
		switch r.Method {
		case http.MethodGet, http.MethodHead:
		case http.MethodPost:
			if s.handleForm(w, v, p) {
				return
			}
		default:
			w.Header().Set("Allow", "GET, HEAD, POST")
			http.Error(w, "Pages accept only GET and POST requests.", http.StatusMethodNotAllowed)
			return
		}
		shown, err := p.load(v)
		if err != nil {
			shown = loadErrorView(v, err)
		}
		if shown.redirect != "" {
			http.Redirect(w, v.Request, shown.redirect, http.StatusSeeOther)
			return
		}
		s.render(w, v, shown)
	})
}

// authenticate checks the session cookie, and returns the visit of its user.
func (s *site) authenticate(r *http.Request) (*visit, error) {
	if live := streamOf(r); live != nil {
		return s.newVisit(r, live.user), nil
	}
	session := signin.Of(r)
	if session == "" {
		return nil, access.ErrUnauthorized
	}
	s.awaitNewSession(r)
	principal, err := s.Access.Login(r.Context(), access.Request{Authorization: signin.Authorization(session), Source: s.Source(r)})
	if err == nil {
		err = s.Access.Admit(&principal)
	}
	if err != nil {
		return nil, err
	}
	return s.newVisit(r.WithContext(backend.As(r.Context(), &principal)), &principal), nil
}

const (
	// maxFormBytes limits the body of a form on a page that takes no files.
	maxFormBytes = 1 << 20
	// maxFormMemory is how many bytes of a form with files stay in memory. The rest goes to disk.
	maxFormMemory = 1 << 20
)

// uploadTimeout limits how long the upload of a form with a file may take.
const uploadTimeout = 2 * time.Minute

// handleForm parses a posted form, checks its XSRF token and runs its action. It returns true if it
// has answered. Otherwise the caller must show the page, with v.formError if that is
// set.
func (s *site) handleForm(w http.ResponseWriter, v *visit, p page) bool {
	limit := cmp.Or(p.maxUpload, maxFormBytes)
	v.Body = http.MaxBytesReader(w, v.Body, limit)
	err := v.ParseMultipartForm(maxFormMemory)
	if errors.Is(err, http.ErrNotMultipart) {
		err = nil // a URL-encoded form has been parsed all the same
	}
	if v.MultipartForm != nil {
		defer v.MultipartForm.RemoveAll()
	}
	do := p.actions[v.PostFormValue("do")]
	switch {
	case isTooLarge(err):
		v.formError = &pageError{Status: http.StatusRequestEntityTooLarge, Message: "The submitted data exceeds this page's limit of " + words.Bytes(limit) + "."}
	case err != nil:
		v.formError = &pageError{Status: http.StatusBadRequest, Message: "The form cannot be read: " + err.Error() + "."}
	case !hasValidXSRFToken(v) && v.PostForm.Has(authorField):
		s.keepForm(w, v, v.PostForm)
		return true
	case !hasValidXSRFToken(v):
		v.formError = &pageError{Status: http.StatusForbidden, Message: "The form was opened in an earlier session and has expired. Try again."}
	case v.PostForm.Has(lostFileField):
		v.formError = errLostFile()
	case do == nil:
		v.formError = &pageError{Status: http.StatusBadRequest, Message: "This page does not support the submitted action."}
	}
	if v.formError != nil {
		return false
	}
	to, err := do(v)
	if errors.Is(err, errShowFormAgain) {
		return false
	}
	if err != nil {
		v.formError = asPageError(err)
		return false
	}
	http.Redirect(w, v.Request, cmp.Or(to, v.URL.RequestURI()), http.StatusSeeOther)
	return true
}

func isTooLarge(err error) bool {
	_, is := errors.AsType[*http.MaxBytesError](err)
	return is
}

// hasValidXSRFToken reports whether the form or a header carries the XSRF token of the session.
func hasValidXSRFToken(v *visit) bool {
	token := cmp.Or(v.PostFormValue("proof"), v.Header.Get(signin.ProofHeader))
	return signin.Proves(signin.Of(v.Request), token)
}

// handleLoginError redirects a user without a valid session to the sign-in page, which leads back
// here afterwards. A posted form is kept, and htmx leaves the page to session.js. For any other error
// it shows an error page.
func (s *site) handleLoginError(w http.ResponseWriter, r *http.Request, err error) {
	if !errors.Is(err, access.ErrUnauthorized) {
		s.render(w, s.newVisit(r, nil), errorView(asPageError(err)))
		return
	}
	if r.Header.Get("HX-Request") != "" && r.Header.Get("HX-History-Restore-Request") == "" {
		w.Header().Set(sessionEndedHeader, "yes")
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	if r.Method == http.MethodPost && r.URL.Path != Root+"signout" {
		s.keepForm(w, s.newVisit(r, nil), readFormToKeep(w, r))
		return
	}
	to := Root + "signin"
	if r.URL.Path != Root && r.URL.Path != Root+"signout" {
		to += "?to=" + url.QueryEscape(r.URL.RequestURI())
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
}

// localAddress returns the address if it is a page of this interface, and "" otherwise. This
// prevents redirects to other sites.
func localAddress(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.IsAbs() || u.Host != "" || !strings.HasPrefix(path.Clean(u.Path)+"/", Root) || strings.HasPrefix(u.Path, "//") || strings.ContainsAny(address, "\\\r\n\t") {
		return ""
	}
	return u.RequestURI()
}

// withTimeout returns a copy of v whose API calls end after d. Pages use it for data that they can
// do without.
func withTimeout(v *visit, d time.Duration) (*visit, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(v.Context(), d)
	limited := *v
	limited.Request = v.WithContext(ctx)
	return &limited, cancel
}
