package web

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/html"

	"dormouse/codec/platform"
	"dormouse/node/client"
)

// A form that edits something stored has the attribute data-edit. It is given a hidden field with its version, which is
// a hash of each field as it was shown. When the form is posted, its page is loaded again, and three states are merged:
// what was shown, what is stored now, and what was posted. The action then sees the user's changes on top of the stored
// values. Its requests carry the entity tags of that load, so nothing can change unnoticed in between.

const (
	// editAttribute marks a form that edits something. Its value tells the form from the others on the page.
	editAttribute = "data-edit"
	// togetherAttribute marks the fields that are merged as one. On a form, it applies to all visible fields.
	togetherAttribute = "data-together"
	// underAttribute names the check box without which a field has no effect. A change of the field is in conflict with
	// another user's change of that check box.
	underAttribute = "data-under"
	// versionField is the hidden field that holds an encoded formVersion.
	versionField = "edit-version"
	// maxMerges limits how often an edit is merged again because its resource has changed once more.
	maxMerges = 4
	// maxQuotedRunes limits how much of another user's value the message about a conflict quotes.
	maxQuotedRunes = 200
)

// formVersion describes a form as it was shown.
type formVersion struct {
	page, form string     // the address of the page, and the value of editAttribute
	hashes     url.Values // by the name of the field
	secrets    string     // see editsecrets.go
}

func (fv formVersion) encode() string {
	return url.Values{"page": {fv.page}, "form": {fv.form}, "fields": {fv.hashes.Encode()}, "secrets": {fv.secrets}}.Encode()
}

func decodeVersion(text string) formVersion {
	parts, _ := url.ParseQuery(text) // a damaged version names no form, or makes its fields look changed
	hashes, _ := url.ParseQuery(parts.Get("fields"))
	return formVersion{LocalAddress(parts.Get("page")), parts.Get("form"), hashes, parts.Get("secrets")}
}

// shows reports whether a field had the given values.
func (fv formVersion) shows(name string, values []string) bool {
	return fv.hashes.Get(name) == hashValues(values)
}

// hashValues returns "" for a field that is empty or absent. It ignores the white space that browsers change.
func hashValues(values []string) string {
	normalized := make([]string, len(values))
	for i, value := range values {
		normalized[i] = NormalizeText(value)
	}
	if strings.Join(normalized, "") == "" {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", normalized))
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

// storedField is a field of a form that shows what is stored.
type storedField struct {
	values, wording []string
	caption         string
	kind            string // that of its controls
	isSwitch        bool   // it is a single check box, whose label is the caption
	under           string // see underAttribute
	unit            string // fields with the same unit are merged as one
}

// storedFields returns the fields of a form that take part in a merge, by name.
func storedFields(f *htmlForm) map[string]storedField {
	fields := map[string]storedField{}
	for _, c := range f.controls {
		if c.has("disabled") || !c.isVisible() && !c.has(togetherAttribute) {
			continue
		}
		values, wording := c.submitted()
		field, isRepeated := fields[c.name]
		fields[c.name] = storedField{
			values: append(field.values, values...), wording: append(field.wording, wording...),
			caption: cmp.Or(field.caption, c.caption()), kind: c.kind, under: c.get(underAttribute),
			isSwitch: c.kind == "checkbox" && !isRepeated && c.caption() == cmp.Or(c.label, c.caption()),
			unit:     cmp.Or(f.get(togetherAttribute), c.get(togetherAttribute), "field "+c.name),
		}
	}
	return fields
}

func versionOf(page string, f *htmlForm) formVersion {
	version := formVersion{page, f.get(editAttribute), url.Values{}, f.secretsVersion}
	for name, field := range storedFields(f) {
		version.hashes.Set(name, hashValues(field.values))
	}
	return version
}

// merge is the result of merging a posted form with what is stored.
type merge struct {
	values    url.Values
	edited    map[string]bool // the fields that the user has changed, or that are merged together with such a field
	conflicts []string        // the fields among them that somebody else has changed to another value
	adopted   bool            // a field in conflict has the other value, because the user has not changed the field itself
}

func mergeFields(shown formVersion, stored map[string]storedField, posted url.Values) merge {
	all := maps.Clone(stored)
	for name := range shown.hashes {
		if _, exists := all[name]; !exists {
			all[name] = storedField{unit: "field " + name}
		}
	}
	editedUnits := map[string]bool{}
	tables := map[string]bool{} // the units whose fields are the columns of several rows, which must not be mixed
	for name, field := range all {
		tables[field.unit] = tables[field.unit] || len(field.values) > 1 || len(posted[name]) > 1
		if shown.shows(name, posted[name]) {
			continue
		}
		editedUnits[field.unit] = true
		if field.under != "" {
			editedUnits[all[field.under].unit] = true
		}
	}
	m := merge{values: cloneValues(posted), edited: map[string]bool{}}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		field := all[name]
		m.edited[name] = editedUnits[field.unit]
		// Empty values have the same hash whatever their number, but the lists of a table's rows must stay equally long.
		lacksRows := !m.edited[name] && len(posted[name]) > 0 && len(posted[name]) < len(field.values)
		switch {
		case hashValues(field.values) == hashValues(posted[name]) && !lacksRows:
		case !m.edited[name]:
			m.set(name, field.values)
		case shown.shows(name, posted[name]) && !tables[field.unit]:
			m.conflicts = append(m.conflicts, name)
			m.set(name, field.values)
			m.adopted = true
		case !shown.shows(name, field.values):
			m.conflicts = append(m.conflicts, name)
		}
	}
	return m
}

func (m *merge) set(name string, values []string) {
	m.values[name] = values
	if values == nil {
		m.values.Del(name)
	}
}

func cloneValues(values url.Values) url.Values { return url.Values(http.Header(values).Clone()) }

// IsEdited reports whether the user has changed a field of the posted form. It is true if that is not known, as for a
// form that a script has posted.
func IsEdited(v *Visit, name string) bool {
	isEdited, isKnown := v.edited[name]
	return isEdited || !isKnown
}

// runMerged runs the action of a form. If the form is an edit, it merges the form first.
func runMerged(v *Visit, do FormAction) (next string, err error) {
	if !v.PostForm.Has(versionField) {
		return runAction(v, do)
	}
	posted := v.PostForm
	plain := v.Context()
	defer func() { v.Request = v.WithContext(plain) }()
	for range maxMerges {
		tags := new(entityTags)
		v.Request = v.WithContext(context.WithValue(plain, entityTagsKey{}, tags))
		err = v.mergeEdit(posted)
		if err != nil {
			return "", err
		}
		tags.freeze()
		next, err = runAction(v, do)
		if tags.hasWritten() && errors.Is(err, ErrShowFormAgain) {
			v.PostForm.Del(versionField) // the form that is shown next starts from what has just been stored
		}
		if client.StatusCode(err) != http.StatusPreconditionFailed {
			return next, err
		}
		if tags.hasWritten() {
			break
		}
	}
	return "", NewError(http.StatusConflict,
		"Your change was not saved completely, because someone else was saving a change at the same time. Save again.")
}

// mergeEdit sets v.PostForm to the user's changes on top of what is stored. After a conflict, the user's values stay in
// the form, and its version is the current one, so that saving again replaces the other change.
func (v *Visit) mergeEdit(posted url.Values) error {
	shown := decodeVersion(posted.Get(versionField))
	forms, err := v.loadForms(shown.page)
	if err != nil {
		return err
	}
	form := editForm(forms, shown.form)
	if form == nil {
		return NewError(http.StatusConflict,
			"Nothing was saved, because what you were editing has been removed or replaced since you opened this page.")
	}
	stored := storedFields(form)
	m := mergeFields(shown, stored, posted)
	m.values.Set(versionField, versionOf(shown.page, form).encode())
	v.PostForm, v.edited = m.values, m.edited
	v.Form = v.URL.Query()
	maps.Copy(v.Form, m.values)
	secrets := v.secretConflicts(shown, form)
	if len(m.conflicts)+len(secrets) > 0 {
		return conflictError(&m, stored, secrets)
	}
	return nil
}

func editForm(forms []*htmlForm, name string) *htmlForm {
	at := slices.IndexFunc(forms, func(f *htmlForm) bool { return f.has(editAttribute) && f.get(editAttribute) == name })
	if at < 0 {
		return nil
	}
	return forms[at]
}

// loadForms returns the forms that the page at an address has now.
func (v *Visit) loadForms(address string) ([]*htmlForm, error) {
	load := new(pageLoad)
	err := v.Site.requestPage(context.WithValue(v.Context(), pageLoadKey{}, load), v.Request, v.User, cmp.Or(address, Root))
	if err == nil && load.failure != nil {
		err = load.failure
	}
	return load.forms, err
}

// pageLoad receives the result of a page that loadForms has requested.
type pageLoad struct {
	forms   []*htmlForm
	failure *Error
}

type pageLoadKey struct{}

// EditConflict is the kind of the error of conflictError, whose text needs no rewording.
const EditConflict = "ui/edit conflict"

func conflictError(m *merge, stored map[string]storedField, secrets []platform.FieldError) *Error {
	var changes []string
	fields := secrets
	advice := "The form still has your input. Save again to replace their change."
	if m.adopted {
		advice = "The form has your changes, and the current values of the other fields. Check that they fit together, and save again."
	}
	if len(secrets) > 0 {
		changes = append(changes, "saved a change that may include a secret")
		advice = "To replace their change, enter your secret again if its field is empty, and save again."
	}
	for _, name := range m.conflicts {
		field, exists := stored[name]
		caption := "“" + cmp.Or(field.caption, name) + "”"
		value := NormalizeText(strings.Join(field.wording, ", "))
		switch {
		case !exists:
			changes = append(changes, "removed "+caption)
		case field.isSwitch:
			turned := "turned on"
			if value == "" {
				turned = "turned off"
			}
			changes = append(changes, turned+" "+caption)
			fields = append(fields, platform.FieldError{Field: name, Reason: "Someone else has " + turned + " this option"})
		case value == "":
			changes = append(changes, "cleared "+caption)
			fields = append(fields, platform.FieldError{Field: name, Reason: "Someone else has cleared this field"})
		default:
			quoted := fmt.Sprintf("%.*s", maxQuotedRunes, value)
			if quoted != value {
				quoted += "…"
			}
			changes = append(changes, "changed "+caption+" to “"+quoted+"”")
			fields = append(fields, platform.FieldError{Field: name, Reason: "Someone else has changed this to “" + value + "”"})
		}
	}
	return &Error{
		Status: http.StatusConflict, Kind: EditConflict, Body: faultBody(&platform.Message{}, fields),
		Message: "Nothing was saved, because someone else has " + strings.Join(changes, " and ") +
			" since you opened this page. " + advice,
	}
}

// versionPatches gives each edit form of a page its version.
func (v *Visit) versionPatches(forms []*htmlForm) (patches []patch) {
	address := v.URL.EscapedPath()
	if v.Query != "" {
		address += "?" + v.Query
	}
	posted := decodeVersion(v.PostForm.Get(versionField))
	stored := forms
	isLoaded := v.Method != http.MethodPost
	for _, f := range forms {
		name, isEdit := f.attribute(editAttribute)
		if !isEdit {
			continue
		}
		version := posted
		if posted.page == "" || posted.form != name {
			if !isLoaded { // the response to a form may show input that is not stored
				stored, _ = v.loadForms(address)
				isLoaded = true
			}
			version = versionOf(address, cmp.Or(editForm(stored, name), f))
		}
		field := `<input type="hidden" name="` + versionField + `" value="` + html.EscapeString(version.encode()) + `">`
		patches = append(patches, patch{f.end, f.end, field})
	}
	return patches
}
