package web

import (
	"cmp"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/html"

	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
	"dormouse/node/ui/web/words"
)

// fieldAttribute lists the JSON fields of the API that a control fills, if they differ from the control's name.
const fieldAttribute = "data-field"

var (
	// secretFields matches the names of fields that may hold a secret. Only their page may show them again.
	secretFields = regexp.MustCompile(`(?i)password|secret|token|authorization|headers|private|psk|key$|^code$`)
	// quotation matches a text in quotation marks.
	quotation = regexp.MustCompile(`["“]([^"”]+)["”]`)
	// firstStep matches the index or the name with which the rest of a JSON field's path begins.
	firstStep = regexp.MustCompile(`^(?:\[(\d+)\]|\.(\w+))`)
)

// labels returns the labels of the form's fields, by their names in the form and in the API.
func (f *htmlForm) labels() map[string]string {
	labels := map[string]string{}
	for _, c := range f.controls {
		for _, name := range c.names() {
			if c.takesInput() && c.caption() != c.name {
				labels[name] = c.caption()
			}
		}
	}
	return labels
}

func (c *control) names() []string { return append(strings.Fields(c.get(fieldAttribute)), c.name) }

func (c *control) takesInput() bool { return c.isVisible() || c.kind == "password" || c.kind == "file" }

// controlFor returns the control that has a field as its label, or else the one that [MatchField] chooses, or nil.
func (f *htmlForm) controlFor(field string) *control {
	var names []string
	byName := map[string]*control{}
	for _, c := range f.controls {
		if !c.takesInput() {
			continue
		}
		if c.caption() == field {
			return c
		}
		for _, name := range c.names() {
			names = append(names, name)
			byName[name] = cmp.Or(byName[name], c)
		}
	}
	return byName[MatchField(names, field)]
}

// MatchField returns the name of the form field that shows an error about a JSON field, or "" if there is none. If no
// name is equal to the JSON field, it chooses one that contains the field ("waves" for "waves[1].percent"), or else the
// first that is a part of it ("window.from" for "window").
func MatchField(names []string, field string) string {
	if slices.Contains(names, field) {
		return field
	}
	at := slices.IndexFunc(names, func(name string) bool {
		return strings.HasPrefix(field, name+".") || strings.HasPrefix(field, name+"[")
	})
	if at < 0 {
		at = slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, field+".") })
	}
	if at < 0 {
		return ""
	}
	return names[at]
}

// placeOf returns the words that lead to the rejected part of a text area, or "". That part is an entry of a list, or a
// member of a document that the user has written.
func (c *control) placeOf(field string) string {
	inner, isInner := strings.CutPrefix(field, c.name)
	step := firstStep.FindStringSubmatch(inner)
	switch {
	case !isInner || step == nil || c.kind != "textarea":
	case step[1] != "":
		return "entry " + strconv.Itoa(AtoiOrZero(step[1])+1) + ": "
	case strings.Contains(c.text, step[2]):
		return "“" + inner[1:] + "”: "
	}
	return ""
}

// labelledError returns the error of a rejected form with the form's labels. An error about a nested JSON field begins
// with the label of the control that shows it.
func (f *htmlForm) labelledError(v *Visit) *Error {
	message, first := v.FormError.Wording(), FirstFieldError(v.FormError)
	field := first.Field
	c := f.controlFor(field)
	if message.Code != string(msgcode.InvalidField) || c == nil || c.name == field && !strings.Contains(field, "[") {
		return labelledFormError(v, f.labels())
	}
	shown := *v.FormError
	shown.Message = "“" + c.caption() + "”: " + asSentenceEnd(c.placeOf(field)+WithLabels(message.Part(first.Reason), f.labels()))
	return &shown
}

// asSentenceEnd ends a text with a full stop, unless it is a question.
func asSentenceEnd(text string) string {
	if strings.HasSuffix(text, "?") {
		return text
	}
	return strings.TrimSuffix(text, ".") + "."
}

// rejectedFields returns the fields that an error is about. If the error lists none, its message may mention one,
// or quote the input of one.
func (f *htmlForm) rejectedFields(posted url.Values, e *Error) []platform.FieldError {
	fields := e.FieldErrors()
	if len(fields) > 0 {
		return fields
	}
	for _, mention := range e.Wording().Mentions {
		if f.controlFor(mention.Field) != nil {
			return []platform.FieldError{{Field: mention.Field, Reason: e.Message}}
		}
	}
	return f.quotedField(posted, e)
}

// quotedField returns the first text field whose input is the first quotation in an error about invalid or duplicate
// input, as in `The user "ann" already exists`. It returns nil if there is no such field.
func (f *htmlForm) quotedField(posted url.Values, e *Error) []platform.FieldError {
	quoted := quotation.FindStringSubmatch(e.Message)
	isAboutInput := slices.Contains([]int{http.StatusBadRequest, http.StatusConflict, http.StatusUnprocessableEntity}, e.Status)
	if quoted == nil || !isAboutInput || e.Kind == EditConflict {
		return nil
	}
	for _, c := range f.controls {
		isText := c.isVisible() && !c.isCheckable() && c.kind != "select"
		if isText && strings.EqualFold(strings.TrimSpace(posted.Get(c.name)), quoted[1]) {
			return []platform.FieldError{{Field: c.name, Reason: e.Message}}
		}
	}
	return nil
}

// rejectionPatches puts the user's input back into a form that has been rejected, and the reasons beside its fields.
// It unfolds these fields, and gives the first one the focus. A form that has marked a field as invalid shows its
// reasons itself.
func rejectionPatches(f *htmlForm, posted url.Values, e *Error) (patches []patch) {
	changed := map[*control]bool{}
	if posted.Has(submissionField) { // a script may have left out fields that it does not care about
		patches = restoreInput(f, posted, changed)
	}
	showsReasons := slices.ContainsFunc(f.controls, func(c *control) bool { return c.has("aria-invalid") })
	hasFocus := showsReasons
	for _, field := range f.rejectedFields(posted, e) {
		c := f.controlFor(field.Field)
		if c == nil || c.has("aria-invalid") || showsReasons && e.Kind != EditConflict {
			continue
		}
		reason := field.Reason
		if e.Kind != EditConflict {
			reason = c.placeOf(field.Field) + WithLabels(e.Wording().Part(reason), f.labels())
		}
		for _, fold := range c.folds {
			if setFlag(fold, "open", true) {
				patches = append(patches, fold.rewritten())
			}
		}
		if !hasFocus {
			c.set("autofocus", "")
			hasFocus = true
		}
		id := "wrong-" + strings.Join(strings.Fields(c.name), "-")
		c.set("aria-invalid", "true")
		c.set("aria-describedby", strings.TrimSpace(id+" "+c.get("aria-describedby")))
		changed[c] = true
		patches = append(patches, patch{c.after, c.after, `<span class="say wrong" id="` + html.EscapeString(id) + `">` +
			string(icon("s-failed")) + `<span class="wrap">` + html.EscapeString(words.Capitalize(asSentenceEnd(reason))) + `</span></span>`})
	}
	for c := range changed {
		patches = append(patches, c.rewritten())
	}
	return patches
}

// restoreInput gives the controls their posted values. It adds the controls whose tag it has altered to changed, and
// returns the patches for everything else.
func restoreInput(f *htmlForm, posted url.Values, changed map[*control]bool) (patches []patch) {
	seen := map[string]int{} // controls with the same name get its values in turn
	for _, c := range f.controls {
		values := posted[c.name]
		position := seen[c.name]
		if !c.has("disabled") {
			seen[c.name]++
		}
		switch {
		case !c.isVisible():
		case c.isCheckable():
			if (c.kind == "checkbox" || len(values) > 0) && setFlag(&c.tag, "checked", slices.Contains(values, c.checkedValue())) {
				changed[c] = true
			}
		case c.kind == "select" && c.has("multiple"):
			patches = append(patches, selectOptions(c, values)...)
		case position >= len(values):
		case c.kind == "select":
			patches = append(patches, selectOptions(c, values[position:position+1])...)
		case secretFields.MatchString(c.name):
		case c.kind == "textarea" && NormalizeText(c.text) != NormalizeText(values[position]):
			patches = append(patches, patch{c.end, c.contentEnd, "\n" + html.EscapeString(values[position])})
		case c.kind != "textarea" && NormalizeText(c.get("value")) != NormalizeText(values[position]):
			c.set("value", values[position])
			changed[c] = true
		}
	}
	return patches
}

func selectOptions(c *control, values []string) (patches []patch) {
	shown, _ := c.submitted()
	if slices.Equal(shown, values) {
		return nil
	}
	for _, o := range c.options {
		if setFlag(&o.tag, "selected", slices.Contains(values, o.value())) {
			patches = append(patches, o.rewritten())
		}
	}
	return patches
}

// setFlag adds or removes a Boolean attribute, and reports whether that has changed the tag.
func setFlag(t *tag, name string, isSet bool) bool {
	if t.has(name) == isSet {
		return false
	}
	t.remove(name)
	if isSet {
		t.set(name, "")
	}
	return true
}
