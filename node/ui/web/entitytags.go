package web

import (
	"net/http"
	"strings"
	"sync"

	"dormouse/codec/platform"
)

// entityTags makes the API requests of an edit conditional. It collects the entity tags of the resources that the page
// reads for the merge, and sends them with the action's changes to the same resources.
type entityTags struct {
	mu       sync.Mutex // a page may send requests concurrently
	byPath   map[string]string
	isFrozen bool // the merge is complete, so later reads do not count
	written  bool
}

type entityTagsKey struct{}

// entityTagsOf returns nil unless the request belongs to an edit.
func entityTagsOf(r *http.Request) *entityTags {
	tags, _ := r.Context().Value(entityTagsKey{}).(*entityTags)
	return tags
}

func isChange(r *http.Request) bool {
	isPreview := r.Header.Get(platform.PreviewHeader) != ""
	return !isPreview && (r.Method == http.MethodPut || r.Method == http.MethodDelete)
}

// resourceAt returns the key of a path in byPath. The versions of a device type share their path.
func resourceAt(path string, r *http.Request) string {
	return path + "?" + r.URL.Query().Get("version")
}

// addCondition sets If-Match on a request that changes a resource which the page has read, or a mapping of a device
// type that it has read.
func (t *entityTags) addCondition(r *http.Request) {
	t.mu.Lock()
	defer t.mu.Unlock()
	tag := t.byPath[resourceAt(r.URL.Path, r)]
	if deviceType, _, isMapping := strings.Cut(r.URL.Path, "/resources/"); isMapping {
		tag = t.byPath[resourceAt(deviceType, r)]
	}
	if tag != "" && isChange(r) {
		r.Header.Set("If-Match", tag)
	}
}

// note records the response to a request.
func (t *entityTags) note(r *http.Request, response *responseBuffer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case response.status >= http.StatusMultipleChoices:
	case isChange(r):
		t.written = true
		t.byPath = nil // the change may have altered the other resources too
	case r.Method == http.MethodGet && !t.isFrozen && t.byPath[resourceAt(r.URL.Path, r)] == "":
		if t.byPath == nil {
			t.byPath = map[string]string{}
		}
		t.byPath[resourceAt(r.URL.Path, r)] = response.header.Get("ETag")
	}
}

func (t *entityTags) freeze() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.isFrozen = true
}

// hasWritten reports whether the action has changed something, so that it must not run again.
func (t *entityTags) hasWritten() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.written
}
