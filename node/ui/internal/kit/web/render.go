package ui

import (
	"bytes"
	"cmp"
	"embed"
	"html/template"
	"net/http"
	"strconv"
	"strings"

	"dormouse/node/ui/words"
)

//go:embed pages/*.html parts/*.html
var templateFiles embed.FS

// templates holds all templates by the names that they define.
var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"icon": icon, "asset": asset, "program": program,
}).ParseFS(templateFiles, "pages/*.html", "parts/*.html"))

// icon returns the HTML of an icon from icons.svg. The kind sets its colour: ok, sleep, late, bad
// or "".
func icon(name string, kind ...string) template.HTML {
	class := "i"
	for _, k := range kind {
		if k != "" {
			class += " " + k
		}
	}
	return template.HTML(`<svg class="` + template.HTMLEscapeString(class) + `" aria-hidden="true"><use href="` + asset("icons.svg") + `#` + template.HTMLEscapeString(name) + `"/></svg>`)
}

// frame is the data of every page template: the menu, the user, and the page's own data in Page.
type frame struct {
	Title   string
	Tenant  string
	Person  string // the user's name, or "" before sign-in
	Actor   string // tenant/name of the user
	Posted  bool   // the page answers a posted form
	Menu    []menuLink
	Theme   string // light, dark, or "" to follow the system
	Keys    bool   // single-key shortcuts are on
	Node    string
	Address string // URL of the page
	Help    string // URL of its part of the manual
	Proof   string // the XSRF token for its forms
	Fault   *pageError
	Command string // the curl command of a changeForm, if the user asked for it
	Page    any    // the page's own data

	visit     *visit
	parts     map[string]string // the rendered live parts, by ID
	forStream bool              // leave relative times empty, so that time passing is no change; the browser fills them in
}

// Since renders a time relative to now, such as "10 h ago". The browser keeps it up to date.
func (f *frame) Since(m words.Moment) template.HTML {
	text := m.Since
	if f.forStream {
		text = ""
	}
	return template.HTML(`<time data-since datetime="` + m.Exact + `" title="` + template.HTMLEscapeString(m.Title) + `">` + template.HTMLEscapeString(text) + `</time>`)
}

// At renders a time, with the exact time as its tooltip.
func (f *frame) At(m words.Moment) template.HTML {
	return template.HTML(`<time datetime="` + m.Exact + `" title="` + template.HTMLEscapeString(m.Title) + `">` + template.HTMLEscapeString(m.Text) + `</time>`)
}

// Left renders the time that is left until m. The browser counts it down.
func (f *frame) Left(m words.Moment) template.HTML {
	text := strings.TrimPrefix(m.Since, "in ")
	if f.forStream {
		text = ""
	}
	return template.HTML(`<time data-left datetime="` + m.Exact + `" title="` + template.HTMLEscapeString(m.Title) + `">` + template.HTMLEscapeString(text) + `</time>`)
}

// With builds the argument of a nested template, which sees data as .Of and also the frame.
func (f *frame) With(data any) partData { return partData{f, data} }

// Live renders a template as a live part, which the event stream sends again when it changes. The
// surrounding element must have the given ID. A live part must not contain input fields, because an
// update would erase the user's input.
func (f *frame) Live(id, part string, data any) (template.HTML, error) {
	var b bytes.Buffer
	err := templates.ExecuteTemplate(&b, part, partData{f, data})
	f.parts[id] = b.String()
	return template.HTML(b.String()), err
}

// partData is the argument of a nested template: its own data in Of, and the frame.
type partData struct {
	*frame
	Of any
}

// render renders a view and sends it to the browser. If an event stream made the request, it only
// hands the live parts to that stream.
func (s *site) render(w http.ResponseWriter, v *visit, shown view) {
	prefs := &v.preferences
	f := &frame{
		Title: shown.title, Node: s.Node, Address: v.URL.RequestURI(), Proof: v.proof, Fault: shownFault(v), Command: v.command,
		Theme: prefs.Theme, Keys: !prefs.NoShortcuts, Page: shown.data, Posted: v.Method == http.MethodPost, visit: v, parts: map[string]string{}, forStream: streamOf(v.Request) != nil,
	}
	if v.user != nil {
		f.Help = v.helpAddress()
		f.Tenant, f.Person, f.Actor, f.Menu = v.user.Tenant, v.user.User, v.user.Actor(), menuLinks(v, shown.section)
	}
	var b bytes.Buffer
	if err := templates.ExecuteTemplate(&b, shown.template, f); err != nil {
		s.Logger.Error("cannot render a page", "page", v.URL.Path, "err", err)
		http.Error(w, "The page cannot be rendered. See the log of node "+s.Node+" for the reason.", http.StatusInternalServerError)
		return
	}
	if live := streamOf(v.Request); live != nil {
		live.current = f.parts
		return
	}
	status := shown.status
	if v.formError != nil && status == 0 {
		status = v.formError.Status
	}
	status = cmp.Or(status, http.StatusOK)
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Length", strconv.Itoa(b.Len()))
	h.Set("Vary", "HX-Request")
	if shown.hasMap {
		s.allowMapImages(h)
	}
	allowBack(h, v)
	if v.formError != nil && v.formError.RetryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(int(v.formError.RetryAfter.Seconds())))
	}
	w.WriteHeader(status)
	if v.Method != http.MethodHead {
		w.Write(b.Bytes()) // an error means that the browser has disconnected
	}
}

// allowBack lets a browser without scripts store the answer to a posted form. Its Back button could
// otherwise show only an error, or send the form again. With scripts, session.js sees to that. A page
// with a new token or a password is never stored.
func allowBack(h http.Header, v *visit) {
	if _, err := v.Cookie("dormouse-scripts"); err != nil && v.Method == http.MethodPost && v.secret == "" && !v.uncached {
		h.Set("Cache-Control", "private, no-cache")
	}
}

// loadErrorView returns the error page for a page that could not be loaded. It logs server errors
// that did not come from the API.
func loadErrorView(v *visit, err error) view {
	f := asPageError(err)
	if f.Status >= 500 && f.Kind == "" {
		v.site.Logger.Error("cannot load the data for a page", "page", v.URL.Path, "err", err)
	}
	return errorView(f)
}

// showNotFound answers every URL that no page has.
func showNotFound(v *visit) (view, error) {
	return view{}, &pageError{Status: http.StatusNotFound, Message: "There is no page at " + v.URL.Path + "."}
}

func errorView(f *pageError) view {
	return view{template: "error", title: http.StatusText(f.Status), status: f.Status, data: f}
}
