package web

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// A form never shows a stored secret, so a merge cannot see in its fields that somebody has replaced one. Instead, the
// version of an edit includes the version of the secrets that the API has reported while the page was loaded.

// secretAttribute marks a control that replaces or removes a secret. A password field needs no mark.
const secretAttribute = "data-secret"

// secretVersions collects the values of api.SecretsVersionHeader during a visit. A nil pointer collects nothing.
type secretVersions struct {
	mu     sync.Mutex // a page may send requests concurrently
	byPath map[string]string
}

func (s *secretVersions) note(path string, response http.Header) {
	version := response.Get(api.SecretsVersionHeader)
	if s == nil || version == "" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byPath[path] = version
}

func (s *secretVersions) combined() string {
	if s == nil {
		return ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return hashValues(slices.Sorted(maps.Values(s.byPath)))
}

// formsOf returns the forms of a page that has been rendered for this visit.
func (v *Visit) formsOf(page []byte) []*htmlForm {
	forms := readForms(page)
	for _, f := range forms {
		f.secretsVersion = v.secrets.combined()
	}
	return forms
}

// secretConflicts returns the fields with which the user would overwrite secrets that have changed since the form was shown.
func (v *Visit) secretConflicts(shown formVersion, current *htmlForm) (fields []platform.FieldError) {
	if shown.secrets == current.secretsVersion {
		return nil
	}
	for _, c := range current.controls {
		if (c.kind == "password" || c.has(secretAttribute)) && strings.TrimSpace(v.PostForm.Get(c.name)) != "" {
			fields = append(fields, platform.FieldError{
				Field: c.name, Reason: "Someone else may have changed this secret. To overwrite it, repeat your change",
			})
		}
	}
	return fields
}
