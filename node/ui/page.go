package ui

import (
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
	"dormouse/node/signin"
	"dormouse/node/ui/words"
)

// page is one address, or a family of them.
type page struct {
	// show reads what the page says. It must not change anything.
	show func(*visit) (view, error)
	// acts are what its forms do, by their field "do". Where one fails the page is shown
	// again, with the reason and with what was typed (visit.PostForm).
	acts map[string]act
	// upload bounds what its forms send, in bytes; 0: maxForm.
	upload int64
	// send, in place of show, writes what is no page, such as a file, for as long as that takes.
	send func(*visit, http.ResponseWriter) error
}

// act carries a form out and returns the address to go on at, "" for that of the page.
type act func(*visit) (to string, err error)

// errStay is what an act returns that did nothing but help to fill the form in: the page is
// shown again with what was typed.
var errStay = errors.New("ui: the page stays")

// view is what a page shows: a template with its data, which has ready words.
type view struct {
	template string // of pages/
	title    string // of the tab, without the product
	section  string // of the menu: see menu
	data     any
	status   int    // 0: 200
	to       string // another address, in place of all that
}

// pages are all, by their pattern below Root.
var pages = map[string]page{}

// Patterns are the addresses of all pages below Root, as http.ServeMux has them.
func Patterns() []string { return slices.Sorted(maps.Keys(pages)) }

// visit is one request for a page.
type visit struct {
	*http.Request
	site  *site
	by    *access.Principal
	clock words.Clock
	proof string
	fault *fault      // why the form that was posted did nothing
	out   http.Header // of the answer: for cookies

	command string // the request of the form that was posted, where that was asked for
	secret  string // what the form made, to be shown this once
}

// can says whether he may do something: buttons that the API would refuse are not shown.
func (v *visit) can(p access.Permissions) bool { return v.by.Permissions.Has(p) }

// serve lets in who is signed in, carries a form out, and writes the page.
func (s *site) serve(p page) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		most := patience
		if p.upload > 0 && r.Method == http.MethodPost {
			most = sending
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(most)) // where it can be set
		}
		ctx, cancel := context.WithTimeout(r.Context(), most)
		defer cancel()
		v, err := s.enter(r.WithContext(ctx))
		if err != nil {
			s.outside(w, r, err)
			return
		}
		v.out = w.Header()
		if p.send != nil {
			v.Request = v.WithContext(backend.As(r.Context(), v.by))
			if err := p.send(v, w); err != nil {
				s.write(w, v, sorry(v, err))
			}
			return
		}
		switch r.Method {
		case http.MethodGet, http.MethodHead:
		case http.MethodPost:
			if s.acted(w, v, p) {
				return
			}
		default:
			w.Header().Set("Allow", "GET, HEAD, POST")
			http.Error(w, "A page is read, or a form posted to it.", http.StatusMethodNotAllowed)
			return
		}
		shown, err := p.read(v)
		if err != nil {
			shown = sorry(v, err)
		}
		if shown.to != "" {
			http.Redirect(w, v.Request, shown.to, http.StatusSeeOther)
			return
		}
		s.write(w, v, shown)
	})
}

// enter finds out who visits.
func (s *site) enter(r *http.Request) (*visit, error) {
	if live := partsOf(r); live != nil {
		return live.visit(r), nil
	}
	session := signin.Of(r)
	if session == "" {
		return nil, access.ErrUnauthorized
	}
	by, err := s.Access.Login(r.Context(), access.Request{Authorization: signin.Authorization(session), Source: s.Source(r)})
	if err == nil {
		err = s.Access.Admit(&by)
	}
	if err != nil {
		return nil, err
	}
	return &visit{
		Request: r.WithContext(backend.As(r.Context(), &by)), site: s, by: &by, proof: signin.Proof(session),
		clock: words.Clock{Now: s.Now(), Zone: tastesOf(r).zone()},
	}, nil
}

// maxForm bounds what is posted to a page that takes no files, in bytes; inMemory what of a
// form with files is not on disk.
const (
	maxForm  = 1 << 20
	inMemory = 1 << 20
)

// sending is how long a form with a file may be on its way.
const sending = 2 * time.Minute

// acted carries a posted form out; true: the answer is written.
func (s *site) acted(w http.ResponseWriter, v *visit, p page) bool {
	most := int64(maxForm)
	if p.upload > 0 {
		most = p.upload
	}
	v.Body = http.MaxBytesReader(w, v.Body, most)
	err := v.ParseMultipartForm(inMemory)
	if errors.Is(err, http.ErrNotMultipart) {
		err = nil // any other form is read, too
	}
	if v.MultipartForm != nil {
		defer v.MultipartForm.RemoveAll()
	}
	do := p.acts[v.PostFormValue("do")]
	switch {
	case tooLarge(err):
		v.fault = &fault{Status: http.StatusRequestEntityTooLarge, Message: "That is more than the " + words.Bytes(most) + " that this page takes."}
	case err != nil:
		v.fault = &fault{Status: http.StatusBadRequest, Message: "The form cannot be read: " + err.Error() + "."}
	case !provesItself(v):
		v.fault = &fault{Status: http.StatusForbidden, Message: "The form is of another session. Try again."}
	case do == nil:
		v.fault = &fault{Status: http.StatusBadRequest, Message: "This page has no such form."}
	}
	if v.fault != nil {
		return false
	}
	to, err := do(v)
	if errors.Is(err, errStay) {
		return false
	}
	if err != nil {
		v.fault = faultOf(err)
		return false
	}
	if to == "" {
		to = v.URL.RequestURI()
	}
	http.Redirect(w, v.Request, to, http.StatusSeeOther)
	return true
}

func tooLarge(err error) bool {
	_, is := errors.AsType[*http.MaxBytesError](err)
	return is
}

func provesItself(v *visit) bool {
	said := v.PostFormValue("proof")
	if said == "" {
		said = v.Header.Get(signin.ProofHeader)
	}
	return signin.Proves(signin.Of(v.Request), said)
}

// outside answers who is not signed in: a page asks him to, and comes back to where he was.
func (s *site) outside(w http.ResponseWriter, r *http.Request, err error) {
	if !errors.Is(err, access.ErrUnauthorized) {
		s.write(w, &visit{Request: r, site: s, clock: words.Clock{Now: s.Now()}}, plainly(faultOf(err)))
		return
	}
	to := Root + "signin"
	if r.URL.Path != Root && r.URL.Path != Root+"signout" {
		to += "?to=" + url.QueryEscape(r.URL.RequestURI())
	}
	if r.Header.Get("HX-Request") != "" {
		w.Header().Set("HX-Redirect", to)
		return
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
}

// inner is an address of ours, else "": no page sends people to other sites.
func inner(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.IsAbs() || u.Host != "" || !strings.HasPrefix(path.Clean(u.Path)+"/", Root) || strings.ContainsAny(address, "\\\r\n\t") {
		return ""
	}
	return u.RequestURI()
}

// within is a shorter patience, for what a page can do without.
func within(v *visit, d time.Duration) (*visit, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(v.Context(), d)
	some := *v
	some.Request = v.WithContext(ctx)
	return &some, cancel
}
