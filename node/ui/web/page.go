package web

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
	"dormouse/node/service/login"
	"dormouse/node/ui/web/words"
)

// Page describes what one URL pattern shows, and what its forms do.
type Page struct {
	// Show loads the page's data. It must not change anything.
	Show func(*Visit) (View, error)
	// Actions holds what the page's forms do, by the value of their field "do". If an action fails,
	// the page is shown again with the error and the user's input (Visit.PostForm).
	Actions map[string]FormAction
	// MaxUpload limits the body of a form, in bytes. The default is MaxFormBytes.
	MaxUpload int64
	// UploadsKeys says that an uploaded file may contain the keys of devices, so it must not be buffered on disk.
	// Only users who may add devices can send such a form with more than MaxFormBytes.
	UploadsKeys bool
	// FormTimeout replaces PageTimeout for a form that waits for another server.
	FormTimeout time.Duration
	// Send replaces Show for a response that is not a page, such as a file. It has no time limit.
	Send func(*Visit, http.ResponseWriter) error
	// InScope opens the page to users who are limited to device groups. For them, the page must call only
	// neutral and filtered routes of the API, and link only to other such pages; see Visit.CanInScope.
	InScope bool
}

// FormAction carries out a posted form. It returns the URL to redirect to, or "" for the same page.
type FormAction func(*Visit) (to string, err error)

// ErrShowFormAgain is returned by an action that changed nothing, such as a check of the input. The
// page is then shown again with the user's input.
var ErrShowFormAgain = errors.New("the form must be shown again")

// View is the result of loading a page: a template and its data.
type View struct {
	Template string // a name that a template file defines
	Title    string // title of the browser tab, without the product's name
	Section  string // the section of the main menu to highlight
	Data     any
	Status   int    // HTTP status; the default is 200
	HasMap   bool   // the page may load the images that a map needs
	Redirect string // if set, the browser is sent to this URL and the other fields are ignored
}

// Visit is one request for a page, with the signed-in user.
type Visit struct {
	*http.Request
	Site           *Site
	User           *access.Principal
	Clock          words.Clock
	Preferences    preferences.Preferences
	Query          string      // the query as the browser sent it; a page may add to URL.RawQuery
	proof          string      // the XSRF token of the session
	FormError      *Error      // why the posted form failed
	ResponseHeader http.Header // pages set cookies here

	Command    string // the posted form as a curl command, if the user asked for that
	Secret     string // a secret that the form created, which is shown only once
	uncached   bool   // the page holds a password, so the browser must not store it
	FormResult any    // a result that an action passes to the page that is shown after it

	// Warnings are about a change that has been made. They are shown before the user goes on to the next page.
	Warnings []string
	// Outcome is set by an action whose message depends on what it has found. While the next page is loaded, it is
	// the outcome of the form that has led there.
	Outcome Outcome
	// Subject names what an action has changed, if neither the address nor the form does. See Outcomes.
	Subject string

	edited  map[string]bool // see IsEdited
	secrets *secretVersions
}

// Can reports whether the user has the permissions. Pages hide buttons that the API would reject.
// A user who is limited to device groups has no permissions here; see CanInScope.
func (v *Visit) Can(p access.Permissions) bool { return v.User.Permissions.Has(p) }

// pageHandler returns the handler of a page. It checks the session, carries out a posted form, and
// renders the page.
func (s *Site) pageHandler(p Page) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		limit := PageTimeout
		if p.FormTimeout > 0 && r.Method == http.MethodPost {
			limit = p.FormTimeout
			// The form may outlast the listener's deadline. The error is ignored for the same reason as below.
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(limit + PageTimeout))
		}
		if p.MaxUpload > 0 && r.Method == http.MethodPost {
			limit = uploadTimeout
			// The error is ignored, because not every ResponseWriter supports deadlines.
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(limit))
		}
		ctx, cancel := context.WithTimeout(r.Context(), limit)
		defer cancel()
		v, err := s.authenticate(r.WithContext(ctx))
		if err == nil && StreamOf(r) == nil && isFromOtherSession(r) {
			err = access.ErrUnauthorized
		}
		if err != nil {
			s.handleLoginError(w, r, err)
			return
		}
		v.ResponseHeader = w.Header()
		v.Outcome = receivedOutcome(r)
		if v.IsLimited() && !p.InScope {
			s.turnAwayLimitedUser(w, v)
			return
		}
		if p.Send != nil {
			v.Request = v.WithContext(api.As(r.Context(), v.User))
			if err := p.Send(v, w); err != nil {
				s.Render(w, v, loadErrorView(v, err))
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
		if shown.Redirect != "" {
			http.Redirect(w, v.Request, shown.Redirect, http.StatusSeeOther)
			return
		}
		s.Render(w, v, shown)
	})
}

// authenticate checks the session cookie, and returns the visit of its user.
func (s *Site) authenticate(r *http.Request) (*Visit, error) {
	if user, isInternal := r.Context().Value(backgroundUserKey{}).(*access.Principal); isInternal {
		return s.NewVisit(r, user), nil
	}
	session := login.SessionOf(r)
	if session == "" {
		return nil, access.ErrUnauthorized
	}
	s.awaitNewSession(r)
	principal, err := s.Access.Login(r.Context(), access.Request{
		Authorization: login.Authorization(session), Source: s.Source(r), Purpose: purposeOf(r),
	})
	if err == nil {
		err = s.Access.Admit(&principal)
	}
	if err != nil {
		return nil, err
	}
	return s.NewVisit(r.WithContext(api.As(r.Context(), &principal)), &principal), nil
}

const (
	// MaxFormBytes limits the body of a form on a page that takes no files.
	MaxFormBytes = 1 << 20
	// maxFormMemory is how many bytes of a form with files stay in memory. The rest goes to disk.
	maxFormMemory = 1 << 20
)

// uploadTimeout limits how long the upload of a form with a file may take.
const uploadTimeout = 2 * time.Minute

// handleForm parses a posted form, checks its XSRF token and runs its action. It reports whether it has
// sent the response. If it has not, the caller must show the page, with v.FormError if that is set.
func (s *Site) handleForm(w http.ResponseWriter, v *Visit, p Page) bool {
	limit := cmp.Or(p.MaxUpload, MaxFormBytes)
	inMemory := int64(maxFormMemory)
	if p.UploadsKeys {
		if !v.Can(access.DeviceAdmin) {
			limit = MaxFormBytes
		}
		inMemory = limit
	}
	v.Body = http.MaxBytesReader(w, v.Body, limit)
	err := v.ParseMultipartForm(inMemory)
	if errors.Is(err, http.ErrNotMultipart) {
		err = nil // ParseMultipartForm has still parsed a URL-encoded form
	}
	if v.MultipartForm != nil {
		defer v.MultipartForm.RemoveAll()
	}
	do := p.Actions[v.PostFormValue("do")]
	switch {
	case isTooLarge(err):
		v.FormError = NewError(http.StatusRequestEntityTooLarge,
			"The submitted data exceeds this page's limit of "+human.Bytes(limit)+".")
	case err != nil:
		v.FormError = NewError(http.StatusBadRequest, "The form cannot be read: "+err.Error()+".")
	case !hasValidXSRFToken(v):
		v.FormError = NewError(http.StatusForbidden, "The form was opened in an earlier session and has expired. Try again.")
	case do == nil:
		v.FormError = NewError(http.StatusBadRequest, "This page does not support the submitted action.")
	case v.PostForm.Has(cancelledField):
		v.FormError = cancellation(v.PostForm)
	}
	if v.FormError != nil {
		return false
	}
	if answersRepetition(v.Request, v.User.Actor()) {
		return true
	}
	to, err := runMerged(v, do)
	if errors.Is(err, ErrShowFormAgain) {
		return false
	}
	if err != nil {
		v.FormError = AsError(err)
		return s.askAboutEffects(w, v, p)
	}
	to = cmp.Or(to, v.URL.RequestURI())
	if len(v.Warnings) > 0 {
		s.Render(w, v, View{Template: "saved-with-warnings", Title: "Saved with warnings", Data: warningsPage{v.localTimes(v.Warnings), to}})
		return true
	}
	v.Outcome.Message = cmp.Or(v.Outcome.Message, s.Catalog.outcomes.messageFor(v))
	v.Redirect(w, to)
	return true
}

func isTooLarge(err error) bool {
	_, is := errors.AsType[*http.MaxBytesError](err)
	return is
}

// hasValidXSRFToken reports whether the form or a header carries the XSRF token of the session.
func hasValidXSRFToken(v *Visit) bool {
	token := cmp.Or(v.PostFormValue("proof"), v.Header.Get(login.ProofHeader))
	return login.Proves(login.SessionOf(v.Request), token)
}

// handleLoginError responds to a request whose authentication failed. A user without a valid session is
// redirected to the sign-in page, which returns to the requested page afterwards. An htmx request gets the
// status 401 instead, so that session.js can open its sign-in dialog. For any other error, handleLoginError shows an
// error page.
func (s *Site) handleLoginError(w http.ResponseWriter, r *http.Request, err error) {
	if s.answersRepetitionWithoutSession(w, r) {
		return
	}
	if errors.Is(err, login.ErrMustEnrol) {
		http.Redirect(w, r, Root+SecondFactorPage, http.StatusSeeOther)
		return
	}
	if !errors.Is(err, access.ErrUnauthorized) {
		s.Render(w, s.NewVisit(r, nil), errorView(AsError(err)))
		return
	}
	if r.Header.Get("HX-Request") != "" && r.Header.Get("HX-History-Restore-Request") == "" {
		w.Header().Set(sessionEndedHeader, "yes")
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	forgetInvalidSession(w, r)
	to := signInPath
	if r.URL.Path != Root && r.URL.Path != signOutPath {
		to += "?to=" + url.QueryEscape(r.URL.RequestURI())
		if r.Method == http.MethodPost {
			to += "&" + unsentParameter
		}
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
}

// LocalAddress returns the address if it is a page of this interface, and "" otherwise. This
// prevents redirects to other sites.
func LocalAddress(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.IsAbs() || u.Host != "" || !strings.HasPrefix(path.Clean(u.Path)+"/", Root) ||
		strings.HasPrefix(u.Path, "//") || strings.ContainsAny(address, "\\\r\n\t") {
		return ""
	}
	return u.RequestURI()
}

// WithTimeout returns a copy of v whose API calls time out after d. Pages use it to load optional data.
func WithTimeout(v *Visit, d time.Duration) (*Visit, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(v.Context(), d)
	limited := *v
	limited.Request = v.WithContext(ctx)
	return &limited, cancel
}

// ShortActor removes the tenant from a name of the form tenant/user if it is the signed-in user's tenant.
func (v *Visit) ShortActor(actor string) string { return strings.TrimPrefix(actor, v.User.Tenant+"/") }

// JustSaved reports whether the browser was redirected here after a form succeeded.
func (v *Visit) JustSaved() bool { return v.Method != http.MethodPost && v.URL.Query().Has("saved") }

// FormText returns a field of the posted form without surrounding white space.
func (v *Visit) FormText(name string) string { return strings.TrimSpace(v.PostFormValue(name)) }

// MergeActions returns a new map with the actions of all given maps.
func MergeActions(all ...map[string]FormAction) map[string]FormAction {
	list := map[string]FormAction{}
	for _, some := range all {
		maps.Copy(list, some)
	}
	return list
}

// SidebarTimeout limits how long a page waits for optional data.
const SidebarTimeout = 2 * time.Second

// ShowFormAgain is the action of a button that changes nothing. The page is shown again with the posted
// input, which it can then evaluate.
func ShowFormAgain(*Visit) (string, error) { return "", ErrShowFormAgain }
