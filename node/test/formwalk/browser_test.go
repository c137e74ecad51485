package formwalk

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"dormouse/node/app/apptest"
)

// browser reads and submits forms as a browser without scripts does. It has its own parser, so that it can disagree
// with that of the server.
type browser struct {
	client http.Client
	base   string
}

func newBrowser(t *testing.T, n *node) *browser {
	jar, err := cookiejar.New(nil)
	must(t, err)
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &browser{http.Client{Jar: jar, Transport: n.Client.Transport, CheckRedirect: stay}, n.Base}
}

// signIn returns a new browser in which the administrator is signed in.
func signIn(t *testing.T, n *node) *browser {
	t.Helper()
	b := newBrowser(t, n)
	b.submit(t, b.signInForm(t, apptest.AdminPassword, "")).expect(t, http.StatusSeeOther)
	return b
}

func (b *browser) signInForm(t *testing.T, password, code string) *form {
	t.Helper()
	return b.open(t, "/ui/signin").mustHave(t, "").with(url.Values{"name": {"admin"}, "password": {password}, "code": {code}})
}

// at returns the same browser, whose requests a load balancer sends to another node.
func (b *browser) at(n *node) *browser { return &browser{b.client, n.Base} }

// clone returns a browser with a copy of the cookies, except for those that are named.
func (b *browser) clone(t *testing.T, without ...string) *browser {
	address, err := url.Parse(b.base + "/ui/")
	must(t, err)
	other := *b
	other.client.Jar, err = cookiejar.New(nil)
	must(t, err)
	cookies := slices.DeleteFunc(b.client.Jar.Cookies(address), func(c *http.Cookie) bool { return slices.Contains(without, c.Name) })
	other.client.Jar.SetCookies(address, cookies)
	return &other
}

// page is the response to a request.
type page struct {
	address, location, body string
	status                  int
}

func (b *browser) send(method, address, contentType string, body io.Reader) (page, error) {
	request, err := http.NewRequest(method, b.base+address, body)
	if err != nil {
		return page{}, err
	}
	request.Header.Set("Content-Type", contentType)
	response, err := b.client.Do(request)
	if err != nil {
		return page{}, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return page{address, response.Header.Get("Location"), string(text), response.StatusCode}, err
}

func (b *browser) open(t *testing.T, address string) page {
	t.Helper()
	p, err := b.send(http.MethodGet, address, "", nil)
	must(t, err)
	return p
}

func (b *browser) post(f *form) (page, error) {
	if !f.isMultipart {
		return b.send(http.MethodPost, f.action, "application/x-www-form-urlencoded", strings.NewReader(f.values.Encode()))
	}
	var body bytes.Buffer // writing to it cannot fail
	parts := multipart.NewWriter(&body)
	for name, values := range f.values {
		for _, value := range values {
			_ = parts.WriteField(name, value)
		}
	}
	for name, content := range f.files {
		file, _ := parts.CreateFormFile(name, name+".txt")
		_, _ = io.WriteString(file, content)
	}
	_ = parts.Close()
	return b.send(http.MethodPost, f.action, parts.FormDataContentType(), &body)
}

func (b *browser) submit(t *testing.T, f *form) page {
	t.Helper()
	p, err := b.post(f)
	must(t, err)
	return p
}

// doubleClick submits a form from both browsers at the same time, and returns the response that both must get.
func doubleClick(t *testing.T, f *form, first, second *browser) page {
	t.Helper()
	var other page
	failed := make(chan error, 1)
	go func() {
		var err error
		other, err = second.post(f)
		failed <- err
	}()
	p := first.submit(t, f)
	must(t, <-failed)
	if p != other {
		t.Fatalf("a double click got two responses: %v, and %v", p, other)
	}
	return p
}

func (p page) nodes(matches func(*html.Node) bool) (found []*html.Node) {
	document, _ := html.Parse(strings.NewReader(p.body)) // reading a string cannot fail
	for n := range document.Descendants() {
		if n.Type == html.ElementNode && matches(n) {
			found = append(found, n)
		}
	}
	return found
}

// text returns the text of the first element with an ID.
func (p page) text(id string) string {
	for _, n := range p.nodes(func(n *html.Node) bool { return attribute(n, "id") == id }) {
		return textOf(n)
	}
	return ""
}

// String returns the status, the heading and the errors of the page.
func (p page) String() string {
	text := fmt.Sprint(p.status, " ", p.location)
	for _, n := range p.nodes(func(n *html.Node) bool {
		return n.Data == "h1" || attribute(n, "role") == "alert" && !has(n, "hidden") || strings.Contains(attribute(n, "class"), "wrong")
	}) {
		text += " | " + strings.Join(strings.Fields(textOf(n)), " ")
	}
	return text
}

func (p page) expect(t *testing.T, status int, texts ...string) {
	t.Helper()
	lacks := func(text string) bool { return !strings.Contains(html.UnescapeString(p.body), text) }
	if p.status != status || slices.ContainsFunc(texts, lacks) {
		t.Fatalf("%s responds with %v, want %d and %q", p.address, p, status, texts)
	}
}

// form is a form as it would be submitted with one of its buttons.
type form struct {
	action      string
	isMultipart bool
	values      url.Values
	visible     url.Values        // the values that the user sees and can change
	lastOptions map[string]string // the value of the last option of each select list
	files       map[string]string
}

func (f *form) isEdit() bool { return f.values.Has("edit-version") }

// with returns a copy of the form in which some fields have other values.
func (f *form) with(fields url.Values) *form {
	changed := *f
	changed.values = maps.Clone(f.values)
	maps.Copy(changed.values, fields)
	return &changed
}

// forms returns each posted form of the page once for each of its actions.
func (p page) forms() (all []*form) {
	elements := p.nodes(func(n *html.Node) bool {
		return slices.Contains([]string{"form", "input", "textarea", "select", "button"}, n.Data)
	})
	for _, element := range elements {
		if element.Data != "form" || attribute(element, "method") != "post" {
			continue
		}
		action, _, _ := strings.Cut(attribute(element, "action"), "#")
		f := &form{
			action: cmp.Or(action, p.address), isMultipart: attribute(element, "enctype") == "multipart/form-data",
			values: url.Values{}, visible: url.Values{}, lastOptions: map[string]string{},
		}
		var actions []string
		for _, control := range elements {
			name := attribute(control, "name")
			switch {
			case name == "" || has(control, "disabled") || !belongsTo(control, element):
			case name == "do":
				actions = append(actions, attribute(control, "value"))
			case control.Data != "button" && attribute(control, "type") != "file":
				f.values[name] = append(f.values[name], valuesOf(control)...)
				for option := range control.Descendants() {
					if has(option, "value") {
						f.lastOptions[name] = attribute(option, "value")
					}
				}
				if kind := attribute(control, "type"); kind != "hidden" && kind != "password" {
					f.visible[name] = f.values[name]
				}
			}
		}
		if actions == nil {
			all = append(all, f)
		}
		for _, do := range actions {
			all = append(all, f.with(url.Values{"do": {do}}))
		}
	}
	return all
}

// form returns the first form with an action, or nil.
func (p page) form(do string) *form {
	for _, f := range p.forms() {
		if f.values.Get("do") == do {
			return f
		}
	}
	return nil
}

func (p page) mustHave(t *testing.T, do string) *form {
	t.Helper()
	f := p.form(do)
	if f == nil {
		var others []string
		for _, other := range p.forms() {
			others = append(others, other.values.Get("do"))
		}
		t.Fatalf("%s (%v) has no form for %q, but only for %q", p.address, p, do, slices.Compact(others))
	}
	return f
}

func belongsTo(control, form *html.Node) bool {
	if has(control, "form") {
		return attribute(control, "form") == attribute(form, "id")
	}
	return slices.Contains(slices.Collect(control.Ancestors()), form)
}

func valuesOf(control *html.Node) (values []string) {
	switch kind := attribute(control, "type"); {
	case control.Data == "textarea":
		return []string{strings.ReplaceAll(textOf(control), "\n", "\r\n")}
	case (kind == "checkbox" || kind == "radio") && !has(control, "checked"):
		return nil
	case kind == "checkbox" && !has(control, "value"):
		return []string{"on"}
	case control.Data == "input":
		return []string{attribute(control, "value")}
	}
	for option := range control.Descendants() {
		if option.Data == "option" && option.Type == html.ElementNode && (values == nil || has(option, "selected")) {
			values = []string{attribute(option, "value")}
			if !has(option, "value") {
				values = []string{textOf(option)}
			}
		}
	}
	return values
}

func has(n *html.Node, name string) bool {
	return slices.ContainsFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name })
}

func attribute(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func textOf(n *html.Node) (text string) {
	for inner := range n.Descendants() {
		if inner.Type == html.TextNode {
			text += inner.Data
		}
	}
	return text
}
