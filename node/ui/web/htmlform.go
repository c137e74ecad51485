package web

import (
	"bytes"
	"cmp"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// The rules for edits and errors apply to every form, whichever template has produced it. They therefore work on the
// rendered page, from which this file reads the forms as a browser would.

// tag is a start tag, with its position in the page.
type tag struct {
	html.Token
	start, end int
}

func (t *tag) attribute(name string) (value string, found bool) {
	at := slices.IndexFunc(t.Attr, func(a html.Attribute) bool { return a.Key == name })
	if at < 0 {
		return "", false
	}
	return t.Attr[at].Val, true
}

func (t *tag) get(name string) string {
	value, _ := t.attribute(name)
	return value
}

func (t *tag) has(name string) bool {
	_, found := t.attribute(name)
	return found
}

func (t *tag) set(name, value string) {
	t.remove(name)
	t.Attr = append(t.Attr, html.Attribute{Key: name, Val: value})
}

func (t *tag) remove(name string) {
	t.Attr = slices.DeleteFunc(t.Attr, func(a html.Attribute) bool { return a.Key == name })
}

// htmlForm is a form of a rendered page.
type htmlForm struct {
	tag
	controls []*control
	buttons  []*control // all that submit the form, even those without a name

	secretsVersion string // see editsecrets.go
}

// control is an input, a text area, a select list or a button that has a name.
type control struct {
	tag
	name, kind string // the kind is the type of an input, or else the name of the element
	label      string
	legend     string // of the surrounding fieldset
	text       string // the content of a text area or of a button
	options    []*option
	contentEnd int    // where the content of a text area ends
	after      int    // where the element ends, or the label around it, or the fieldset of its group
	isGrouped  bool   // it is a radio button in a fieldset, or its fieldset has the class "field"
	folds      []*tag // the details elements around it
}

type option struct {
	tag
	label string
}

func (o *option) value() string {
	value, found := o.attribute("value")
	if !found {
		return strings.TrimSpace(o.label)
	}
	return value
}

func (c *control) isCheckable() bool { return c.kind == "checkbox" || c.kind == "radio" }

// isVisible reports whether the control shows a value that the user can change.
func (c *control) isVisible() bool {
	return !slices.Contains([]string{"hidden", "password", "file", "button", "submit"}, c.kind) && !c.has("disabled")
}

// caption returns the words by which the user knows the control's field.
func (c *control) caption() string {
	if c.kind == "radio" || c.kind == "checkbox" && c.isGrouped {
		return cmp.Or(c.legend, c.label, c.name)
	}
	return cmp.Or(c.label, c.get("aria-label"), c.legend, c.name)
}

// checkedValue returns what a checkbox or a radio button submits if it is checked.
func (c *control) checkedValue() string {
	value, found := c.attribute("value")
	if !found {
		return "on"
	}
	return value
}

// submitted returns what a browser submits for the untouched control, and how the page words these values.
func (c *control) submitted() (values, wording []string) {
	switch {
	case c.isCheckable() && !c.has("checked"):
		return nil, nil
	case c.isCheckable():
		return []string{c.checkedValue()}, []string{cmp.Or(c.label, c.checkedValue())}
	case c.kind == "textarea":
		return []string{c.text}, []string{c.text}
	case c.kind != "select":
		return []string{c.get("value")}, []string{c.get("value")}
	}
	for _, o := range c.options {
		if o.has("selected") {
			values = append(values, o.value())
			wording = append(wording, o.label)
		}
	}
	if values == nil && len(c.options) > 0 && !c.has("multiple") {
		return []string{c.options[0].value()}, []string{c.options[0].label}
	}
	return values, wording
}

// formReader collects the forms of a page.
type formReader struct {
	forms    []*htmlForm
	form     *htmlForm // the open form, or nil
	controls []*control
	owners   map[*control]*htmlForm // the form around each control
	labels   map[string]string      // by the ID of their control

	label         tag // the open label
	labelText     string
	labelStart    int // the number of controls before the open label
	legend        string
	fieldset      tag // the open fieldset
	fieldsetStart int
	folds         []*tag  // the open details elements
	text          *string // where text goes, or nil
}

// readForms returns the forms of a page.
func readForms(page []byte) []*htmlForm {
	r := formReader{owners: map[*control]*htmlForm{}, labels: map[string]string{}}
	tokens := html.NewTokenizer(bytes.NewReader(page))
	for offset := 0; tokens.Next() != html.ErrorToken; {
		t := tag{start: offset, end: offset + len(tokens.Raw())}
		t.Token = tokens.Token()
		offset = t.end
		switch t.Type {
		case html.StartTagToken, html.SelfClosingTagToken:
			r.open(t)
		case html.EndTagToken:
			r.close(t)
		case html.TextToken:
			if r.text != nil {
				*r.text += t.Data
			}
		}
	}
	byID := map[string]*htmlForm{}
	for _, f := range slices.Backward(r.forms) { // the first form with an ID counts
		byID[f.get("id")] = f
	}
	for _, c := range r.controls {
		c.label = cmp.Or(r.labels[c.get("id")], c.label)
		form := r.owners[c]
		if c.get("form") != "" {
			form = cmp.Or(byID[c.get("form")], form)
		}
		if form != nil && c.kind == "button" && c.get("type") != "button" {
			form.buttons = append(form.buttons, c)
		}
		if form != nil && c.name != "" {
			form.controls = append(form.controls, c)
		}
	}
	return r.forms
}

func (r *formReader) open(t tag) {
	switch t.Data {
	case "form":
		r.form = &htmlForm{tag: t}
		r.forms = append(r.forms, r.form)
	case "fieldset":
		r.fieldset, r.fieldsetStart = t, len(r.controls)
	case "details":
		r.folds = append(slices.Clip(r.folds), &t)
	case "legend":
		r.legend = ""
		r.text = &r.legend
	case "label":
		r.label, r.labelText, r.labelStart = t, "", len(r.controls)
		r.text = &r.labelText
	case "small": // a hint inside a label
		r.text = nil
	case "option":
		if len(r.controls) > 0 && r.last().kind == "select" && r.last().after == r.last().end {
			o := &option{tag: t}
			r.last().options = append(r.last().options, o)
			r.text = &o.label
		}
	case "input", "textarea", "select", "button":
		c := &control{tag: t, name: t.get("name"), kind: t.Data, legend: oneLine(r.legend), after: t.end, folds: r.folds}
		r.controls = append(r.controls, c)
		r.owners[c] = r.form
		switch t.Data {
		case "input":
			c.kind = cmp.Or(t.get("type"), "text")
		case "textarea", "button":
			r.text = &c.text
		}
	}
}

func (r *formReader) last() *control { return r.controls[len(r.controls)-1] }

func (r *formReader) close(t tag) {
	switch t.Data {
	case "form":
		r.form = nil
	case "legend", "option", "button":
		r.text = nil
	case "fieldset":
		r.legend = ""
		for _, c := range r.controls[r.fieldsetStart:] {
			c.isGrouped = c.kind == "radio" || slices.Contains(strings.Fields(r.fieldset.get("class")), "field")
			if c.isGrouped {
				c.after = t.start
			}
		}
	case "details":
		r.folds = r.folds[:max(len(r.folds)-1, 0)]
	case "label":
		r.text = nil
		if r.label.has("for") {
			r.labels[r.label.get("for")] = oneLine(r.labelText)
		}
		for _, c := range r.controls[r.labelStart:] {
			c.label = oneLine(r.labelText)
			c.after = t.end
		}
	case "textarea", "select":
		r.text = nil
		if len(r.controls) > 0 {
			c := r.last()
			c.text = strings.TrimPrefix(c.text, "\n") // as browsers do
			c.contentEnd, c.after = t.start, t.end
		}
	}
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// postedForm returns the form that most likely has posted the given fields, or nil. The rows of a table often have
// forms with the same action, which differ only in their hidden fields.
func postedForm(forms []*htmlForm, posted url.Values) (best *htmlForm) {
	if posted.Has(versionField) {
		return editForm(forms, decodeVersion(posted.Get(versionField)).form)
	}
	bestScore := 0
	for _, f := range forms {
		score := 0
		hasAction := !posted.Has("do")
		for _, c := range f.controls {
			isPosted := slices.Contains(posted[c.name], c.get("value"))
			switch {
			case c.name == "do":
				hasAction = hasAction || isPosted
			case c.kind == "hidden" && !isPosted && c.name != submissionField:
				score--
			case posted.Has(c.name):
				score++
			}
		}
		if hasAction && f.get("method") == "post" && (best == nil || score > bestScore) {
			best, bestScore = f, score
		}
	}
	return best
}

// patch replaces a range of a page.
type patch struct {
	start, end int
	text       string
}

// rewritten returns the patch that writes the tag with its present attributes.
func (t *tag) rewritten() patch { return patch{t.start, t.end, t.String()} }

// applyPatches returns the page with the patches, which must not overlap.
func applyPatches(page []byte, patches []patch) []byte {
	slices.SortStableFunc(patches, func(a, b patch) int { return cmp.Or(a.start-b.start, a.end-b.end) })
	var out []byte
	done := 0
	for _, p := range patches {
		out = append(append(out, page[done:p.start]...), p.text...)
		done = p.end
	}
	return append(out, page[done:]...)
}
