package ui

import (
	"bytes"
	"embed"
	"html/template"
	"net/http"
	"strconv"
	"strings"

	"dormouse/node/ui/words"
)

//go:embed pages/*.html parts/*.html
var sources embed.FS

// templates are one for each page and part, by the names that they define.
var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"icon": icon, "asset": asset,
}).ParseFS(sources, "pages/*.html", "parts/*.html"))

// icon is a picture of the sprite; kind colours it: ok, sleep, late, bad, or "".
func icon(name string, kind ...string) template.HTML {
	class := "i"
	for _, k := range kind {
		if k != "" {
			class += " " + k
		}
	}
	return template.HTML(`<svg class="` + template.HTMLEscapeString(class) + `" aria-hidden="true"><use href="` + asset("icons.svg") + `#` + template.HTMLEscapeString(name) + `"/></svg>`)
}

// frame is what every page has around it, and what its templates see.
type frame struct {
	Title   string
	Tenant  string
	Person  string // "" for a stranger
	Menu    []entry
	Theme   string // light, dark, "" for that of the system
	Keys    bool   // single keys do something
	Node    string
	Address string // of the page
	Proof   string // for its forms
	Fault   *fault
	Command string // of a changeForm
	Query   string // in the field of the search
	Page    any    // what it shows

	parts map[string]string // live ones, by ID
	again bool              // for a stream: the browser writes how long ago something was
}

// Since is how far away a time is; the browser keeps it up to date.
func (f *frame) Since(m words.Moment) template.HTML {
	text := m.Since
	if f.again {
		text = ""
	}
	return template.HTML(`<time data-since datetime="` + m.Exact + `" title="` + template.HTMLEscapeString(m.Title) + `">` + template.HTMLEscapeString(text) + `</time>`)
}

// At is a time, with the exact one as its title.
func (f *frame) At(m words.Moment) template.HTML {
	return template.HTML(`<time datetime="` + m.Exact + `" title="` + template.HTMLEscapeString(m.Title) + `">` + template.HTMLEscapeString(m.Text) + `</time>`)
}

// Left is how long it is until a time; the browser counts down.
func (f *frame) Left(m words.Moment) template.HTML {
	text := strings.TrimPrefix(m.Since, "in ")
	if f.again {
		text = ""
	}
	return template.HTML(`<time data-left datetime="` + m.Exact + `" title="` + template.HTMLEscapeString(m.Title) + `">` + template.HTMLEscapeString(text) + `</time>`)
}

// With gives a template that is no live part what it sees: its data as Of, and the frame.
func (f *frame) With(data any) inPart { return inPart{f, data} }

// Live writes a part of the page, which is written anew when it changes: the element around
// it has the ID. It must have no field that people type into.
func (f *frame) Live(id, part string, data any) (template.HTML, error) {
	var b bytes.Buffer
	err := templates.ExecuteTemplate(&b, part, inPart{f, data})
	f.parts[id] = b.String()
	return template.HTML(b.String()), err
}

// inPart is what the template of a live part sees: its data as Of, and the frame.
type inPart struct {
	*frame
	Of any
}

// write sends a page.
func (s *site) write(w http.ResponseWriter, v *visit, shown view) {
	tastes := tastesOf(v.Request)
	f := &frame{
		Title: shown.title, Node: s.Node, Address: v.URL.RequestURI(), Proof: v.proof, Fault: v.fault, Command: v.command,
		Theme: tastes.Theme, Keys: !tastes.Keyless, Page: shown.data, parts: map[string]string{}, again: partsOf(v.Request) != nil,
	}
	if v.by != nil {
		f.Tenant, f.Person, f.Menu = v.by.Tenant, v.by.User, menu(v, shown.section)
	}
	var b bytes.Buffer
	if err := templates.ExecuteTemplate(&b, shown.template, f); err != nil {
		s.Logger.Error("a page cannot be written", "page", v.URL.Path, "err", err)
		http.Error(w, "The page cannot be written. The log of node "+s.Node+" says why.", http.StatusInternalServerError)
		return
	}
	if live := partsOf(v.Request); live != nil {
		live.take(f.parts)
		return
	}
	status := shown.status
	if v.fault != nil && status == 0 {
		status = v.fault.Status
	}
	if status == 0 {
		status = http.StatusOK
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Length", strconv.Itoa(b.Len()))
	h.Set("Vary", "HX-Request")
	if v.fault != nil && v.fault.RetryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(int(v.fault.RetryAfter.Seconds())))
	}
	w.WriteHeader(status)
	if v.Method != http.MethodHead {
		w.Write(b.Bytes()) // a browser that went away reads no error
	}
}

// sorry is the page in place of one that could not be read.
func sorry(v *visit, err error) view {
	f := faultOf(err)
	if f.Status >= 500 && f.Kind == "" {
		v.site.Logger.Error("a page cannot be read", "page", v.URL.Path, "err", err)
	}
	return plainly(f)
}

// nowhere is every address that no page has.
func nowhere(v *visit) (view, error) {
	return view{}, &fault{Status: http.StatusNotFound, Message: "No page has the address " + v.URL.Path + "."}
}

func plainly(f *fault) view {
	return view{template: "sorry", title: http.StatusText(f.Status), status: f.Status, data: f}
}
