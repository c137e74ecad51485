package web

import (
	"bytes"
	"cmp"
	"embed"
	"html/template"
	"io/fs"
	"net/http"
	"strconv"
	"strings"

	"dormouse/node/ui/web/words"
)

// layoutTemplates holds the frame of all pages, and the pages that this package serves itself.
//
//go:embed *.html
var layoutTemplates embed.FS

// ParseTemplates parses the layout and the files "*.html" of each directory into one set, in which
// templates call each other by the names that they define. It panics if a file cannot be parsed.
func ParseTemplates(dirs ...fs.FS) *template.Template {
	set := template.New("").Funcs(template.FuncMap{"icon": icon, "asset": AssetAddress, "program": Program, "capitalize": words.Capitalize})
	for _, dir := range append([]fs.FS{layoutTemplates}, dirs...) {
		template.Must(set.ParseFS(dir, "*.html"))
	}
	return set
}

// icon returns the HTML of an icon from icons.svg. The kind sets its colour: ok, sleep, late, bad
// or "".
func icon(name string, kind ...string) template.HTML {
	class := "i"
	for _, k := range kind {
		if k != "" {
			class += " " + k
		}
	}
	return template.HTML(`<svg class="` + template.HTMLEscapeString(class) + `" aria-hidden="true"><use href="` +
		AssetAddress("icons.svg") + `#` + template.HTMLEscapeString(name) + `"/></svg>`)
}

// Frame is the data of every page template: the menu, the user, and the page's own data in Page.
type Frame struct {
	Title   string
	Tenant  string
	Person  string // the user's name, or "" before sign-in
	Actor   string // tenant/name of the user
	Posted  bool   // the page is the response to a posted form
	Menu    []menuLink
	Theme   string // light, dark, or "" to follow the system
	Keys    bool   // single-key shortcuts are on
	Node    string
	Address string // URL of the page
	Help    string // URL of the section of the manual that explains the page
	Proof   string // the XSRF token for its forms
	Fault   *Error
	Command string // the curl command of a ChangeForm, if the user asked for it
	Page    any    // the page's own data

	Submission string // tells the submissions of its forms from those of other loads; see submission.go

	visit     *Visit
	templates *template.Template
	parts     map[string]string // the rendered live parts, by ID
	// forStream is true if the page is rendered for an event stream. Relative times are then left empty, so
	// that the passing of time does not count as a change. The browser fills them in.
	forStream bool
	// hasOutcome is true once the page has shown the outcome of a form.
	hasOutcome bool
}

// NewFrame returns the frame for a page's data, without a user or a menu. Its live parts are rendered
// with the given templates.
func NewFrame(set *template.Template, data any) *Frame {
	return &Frame{Page: data, templates: set, parts: map[string]string{}}
}

// Since renders a time relative to now, such as "10 h ago". The browser keeps it up to date.
func (f *Frame) Since(m words.Moment) template.HTML {
	text := m.Since
	if f.forStream {
		text = ""
	}
	return template.HTML(`<time data-since datetime="` + m.Exact + `" title="` + template.HTMLEscapeString(m.Title) +
		`">` + template.HTMLEscapeString(text) + `</time>`)
}

// At renders a time, with the exact time as its tooltip.
func (f *Frame) At(m words.Moment) template.HTML {
	return template.HTML(`<time datetime="` + m.Exact + `" title="` + template.HTMLEscapeString(m.Title) + `">` +
		template.HTMLEscapeString(m.Text) + `</time>`)
}

// Left renders the time that is left until m, to follow the words "for another". The browser counts it down.
// Less than a second is rendered as "moment".
func (f *Frame) Left(m words.Moment) template.HTML {
	text, ahead := strings.CutPrefix(m.Since, "in ")
	if !ahead {
		text = "moment"
	}
	if f.forStream {
		text = ""
	}
	return template.HTML(`<time data-left datetime="` + m.Exact + `" title="` + template.HTMLEscapeString(m.Title) +
		`">` + template.HTMLEscapeString(text) + `</time>`)
}

// With builds the argument of a nested template. That template can access data as .Of, and also the fields
// and methods of the frame.
func (f *Frame) With(data any) partData { return partData{f, data} }

// Live renders a template as a live part, which the event stream sends again when it changes. The
// surrounding element must have the given ID. A live part must not contain input fields, because an
// update would erase the user's input.
func (f *Frame) Live(id, part string, data any) (template.HTML, error) {
	var b bytes.Buffer
	err := f.templates.ExecuteTemplate(&b, part, partData{f, data})
	f.parts[id] = b.String()
	return template.HTML(b.String()), err
}

// partData is the argument of a nested template: its own data in Of, and the frame.
type partData struct {
	*Frame
	Of any
}

// frameFor returns the frame in which a visit gets a view.
func (s *Site) frameFor(v *Visit, shown View) *Frame {
	f := NewFrame(s.Catalog.templates, shown.Data)
	f.visit, f.forStream = v, StreamOf(v.Request) != nil
	f.Title = shown.Title
	f.Node = s.Node
	f.Address = v.URL.RequestURI()
	f.Theme = v.Preferences.Theme
	f.Keys = !v.Preferences.NoShortcuts
	f.Proof = v.proof
	f.Posted = v.Method == http.MethodPost
	f.Submission = v.nextSubmission()
	f.Fault = labelledFormError(v, nil)
	f.Command = v.Command
	if v.User != nil {
		f.Help = v.helpAddress()
		f.Tenant, f.Person, f.Actor, f.Menu = v.User.Tenant, v.User.User, v.User.Actor(), menuLinks(v, shown.Section)
	}
	return f
}

// Render renders a view and sends it to the browser. If an event stream made the request, it only
// hands the live parts to that stream.
func (s *Site) Render(w http.ResponseWriter, v *Visit, shown View) {
	f := s.frameFor(v, shown)
	page, err := f.render(shown.Template)
	if err != nil {
		s.Logger.Error("cannot render a page", "page", v.URL.Path, "err", err)
		http.Error(w, "The page cannot be rendered. See the log of node "+s.Node+" for the reason.",
			http.StatusInternalServerError)
		return
	}
	if live := StreamOf(v.Request); live != nil {
		live.record(shown, v.FormError, f.parts)
		return
	}
	if load, isForMerge := v.Context().Value(pageLoadKey{}).(*pageLoad); isForMerge {
		load.forms, load.failure = v.formsOf(page), failureOf(shown, v.FormError)
		return
	}
	if _, err := v.Cookie(browserCookie); err != nil && !f.Posted {
		identifyBrowser(w, v.Request)
	}
	if f.hasOutcome {
		setOutcomeCookie(w, "", -1)
	}
	status := shown.Status
	if v.FormError != nil && status == 0 {
		status = v.FormError.Status
	}
	status = cmp.Or(status, http.StatusOK)
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Length", strconv.Itoa(len(page)))
	h.Set("Vary", "HX-Request")
	if shown.HasMap {
		s.allowMapImages(h)
	}
	allowBack(h, v)
	if v.FormError != nil && v.FormError.RetryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(int(v.FormError.RetryAfter.Seconds())))
	}
	w.WriteHeader(status)
	if v.Method != http.MethodHead {
		w.Write(page) // an error means that the browser has disconnected
	}
}

// render executes the template of a page, and completes its forms: edits get their versions, and a rejected form gets
// the user's input and the reasons.
func (f *Frame) render(name string) ([]byte, error) {
	v := f.visit
	execute := func() ([]byte, error) {
		var page bytes.Buffer
		err := f.templates.ExecuteTemplate(&page, name, f)
		return page.Bytes(), err
	}
	page, err := execute()
	isRejected := f.Posted && v.FormError != nil && v.User != nil
	if err != nil || IsBackgroundLoad(v.Request) || !isRejected && !bytes.Contains(page, []byte(editAttribute+"=")) {
		return page, err
	}
	forms := v.formsOf(page)
	rejected := postedForm(forms, v.PostForm)
	if !isRejected || rejected == nil {
		return applyPatches(page, v.versionPatches(forms)), nil
	}
	// The message at the top of the page uses the form's labels, which are known only now.
	f.Fault = new(*rejected.labelledError(v))
	f.Fault.Message += rejected.groupAdvice(v)
	page, err = execute()
	if err != nil {
		return nil, err
	}
	forms = v.formsOf(page)
	patches := rejectionPatches(postedForm(forms, v.PostForm), v.PostForm, v.FormError)
	return applyPatches(page, append(patches, v.versionPatches(forms)...)), nil
}

// allowBack lets a browser without scripts cache the response to a posted form. Otherwise its Back button
// could only show an error, or submit the form again. In a browser with scripts, session.js solves this
// problem instead. A page that contains a new token or a password is never cached.
func allowBack(h http.Header, v *Visit) {
	if _, err := v.Cookie("dormouse-scripts"); err != nil && v.Method == http.MethodPost && v.Secret == "" &&
		!v.uncached && !v.PostForm.Has("secret") {
		h.Set("Cache-Control", "private, no-cache")
	}
}

// loadErrorView returns the error page for a page that could not be loaded. It logs server errors
// that did not come from the API.
func loadErrorView(v *Visit, err error) View {
	f := AsError(err)
	if f.Status >= 500 && f.Kind == "" {
		v.Site.Logger.Error("cannot load the data for a page", "page", v.URL.Path, "err", err)
	}
	return errorView(f)
}

// ShowNotFound returns a 404 error. It handles every URL that matches no page.
func ShowNotFound(v *Visit) (View, error) {
	return View{}, NewError(http.StatusNotFound, "There is no page at "+v.URL.Path+".")
}

// errorTemplate is shown in place of a page that could not be loaded.
const errorTemplate = "error"

func errorView(f *Error) View {
	return View{Template: errorTemplate, Title: http.StatusText(f.Status), Status: f.Status, Data: f}
}

// labelledFormError returns the error of the posted form, with the API's field names replaced by the form's labels.
// It returns nil if there is no error. If the form uploaded a file, an error that names no field of the
// form is returned unchanged, because its names then refer to the contents of the file.
func labelledFormError(v *Visit, labels map[string]string) *Error {
	if v.FormError == nil || v.FormError.Kind == EditConflict {
		return v.FormError
	}
	if _, isLabelled := labels[FirstFieldError(v.FormError).Field]; !isLabelled && v.MultipartForm != nil && len(v.MultipartForm.File) > 0 {
		return v.FormError
	}
	shown := *v.FormError
	shown.Message = WithLabels(shown.Wording(), labels)
	return &shown
}
