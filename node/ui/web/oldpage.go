package web

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
)

// A page of release 0.6.0 can still be open after an upgrade. Its forms have no version, so the user's changes cannot
// be told from values that have become outdated.

// isFromOldPage reports whether a browser has posted a form that lacks the fields which every current page adds.
// Scripts may omit these fields.
func isFromOldPage(r *http.Request) bool {
	// Browsers send Sec-Fetch-Site only over HTTPS and to localhost.
	isBrowser := r.Header.Get("Sec-Fetch-Site") != "" || r.Header.Get("Origin") != "" && strings.HasPrefix(r.UserAgent(), "Mozilla/")
	return isBrowser && r.PostForm.Has("proof") && !r.PostForm.Has(submissionField) && !r.PostForm.Has(versionField)
}

// checkOldPage returns an error unless the form that an old page has posted is known not to be an edit. A rejected edit
// keeps its input, and shows the stored value beside each field that differs.
func (v *Visit) checkOldPage() error {
	address := v.URL.RequestURI()
	referrer, err := url.Parse(v.Referer())
	if err == nil && referrer.Path == v.URL.Path { // the query may select the form, and the form's action may omit it
		address = referrer.RequestURI()
	}
	forms, _ := v.loadForms(address) // without the page, the form is unknown
	form := postedForm(forms, v.PostForm)
	if form != nil && !form.has(editAttribute) {
		return nil
	}
	rejection := &Error{
		Status: http.StatusConflict, Kind: EditConflict,
		Message: "Nothing was saved, because this page was opened before the server was upgraded, and may show outdated values. " +
			"Reload the page, and make your change again.",
	}
	v.PostForm.Set(submissionField, "") // see rejectionPatches
	if form == nil {
		return rejection
	}
	stored := storedFields(form)
	var differences []platform.FieldError
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		field := stored[name]
		switch {
		case !v.PostForm.Has(name) && field.kind != "checkbox": // the old page lacks this field
			v.PostForm[name] = field.values
		case hashValues(v.PostForm[name]) != hashValues(field.values):
			differences = append(differences, platform.FieldError{Field: name, Reason: "The stored value is " + field.described()})
		}
	}
	v.PostForm.Set(versionField, versionOf(address, form).encode())
	rejection.Body = fieldErrorsBody(differences)
	rejection.Message += " Alternatively, check the marked fields, which differ from what is stored, and save again."
	return rejection
}
