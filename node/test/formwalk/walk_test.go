package formwalk

import (
	"cmp"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
	"dormouse/node/ui"
)

// area is the content of a file in testdata.
type area struct {
	Nodes []string // the names of the nodes, if the cases need a cluster
	Cases []formCase
}

// formCase says how to submit one form.
type formCase struct {
	Page string   // the pattern of the page
	Also []string // further patterns that have the same function for this action
	At   string   // the address below /ui/, if it is not the pattern with its variables
	// Variants is a regular expression for further actions with the same function, such as one for each row.
	Variants string
	Before   []string // requests to the API that prepare the case; see world.call
	Via      []step   // forms that lead from the page to this form
	step     `yaml:",inline"`
	Files    map[string]string // the content of each file to upload

	// Rival holds other values for some of Fields. Every form that edits something needs it.
	Rival fields
	// IsCommand marks a form that sends its values to a device, although it shows the last known ones.
	IsCommand bool `yaml:"command"`
	// Status is that of the response, if the case cannot make the form succeed.
	Status int
	// Unshown says why the page does not show the form here. The test then posts Fields with the hidden fields of another page.
	Unshown string
	// Covered names the test that submits the form instead, because it changes the session.
	Covered string
}

// testsEditAt reports whether c tests an edit on the page of other.
func (c *formCase) testsEditAt(other *formCase) bool { return c.Page == other.Page && len(c.Rival) > 0 }

// step is a form with the user's input.
type step struct {
	Do     string
	Fields fields
}

// fields holds a text or a list of texts for each field. A clear checkbox has an empty list. The text "{last}"
// chooses the last option of a select list.
type fields map[string]any

func (w *world) values(f fields) url.Values {
	values := url.Values{}
	for name, value := range f {
		list, isList := value.([]any)
		if !isList {
			list = []any{value}
		}
		values[name] = nil
		for _, item := range list {
			values.Add(name, w.expand(item.(string)))
		}
	}
	return values
}

func readAreas(t *testing.T) map[string]area {
	names, err := filepath.Glob("testdata/*.yaml")
	must(t, err)
	areas := map[string]area{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		must(t, err)
		decoder := yaml.NewDecoder(strings.NewReader(string(text)))
		decoder.KnownFields(true)
		var a area
		err = decoder.Decode(&a)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		areas[strings.TrimSuffix(filepath.Base(name), ".yaml")] = a
	}
	return areas
}

func TestEveryFormHasACase(t *testing.T) {
	missing := ui.Forms()
	registered := ui.Forms()
	for name, a := range readAreas(t) {
		for _, c := range a.Cases {
			for _, pattern := range append(c.Also, c.Page) {
				// A page that streams its upload has no named action.
				if !slices.Contains(registered[pattern], c.Do) && (c.Do != "" || !slices.Contains(ui.Patterns(), pattern)) {
					t.Errorf("%s.yaml: the page %s has no action %q", name, pattern, c.Do)
				}
				missing[pattern] = slices.DeleteFunc(missing[pattern], func(do string) bool {
					return do == c.Do || c.Variants != "" && regexp.MustCompile(c.Variants).MatchString(do)
				})
			}
		}
	}
	for pattern, actions := range missing {
		if len(actions) > 0 {
			t.Errorf("the page %s has no case for %q: add one to its area's file in testdata", pattern, actions)
		}
	}
}

func TestEveryForm(t *testing.T) {
	suite.Integration(t)
	for name, a := range readAreas(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var w *world
			if a.Nodes == nil {
				w = newWorld(t, start(t))
			} else {
				w = newWorld(t, startCluster(t, a.Nodes...)[0])
			}
			w.cases = a.Cases
			for _, c := range a.Cases {
				if c.Covered == "" {
					t.Run(strings.ReplaceAll(c.Page, "/", " ")+" "+c.Do, func(t *testing.T) { w.walk(t, &c) })
				}
			}
			for _, c := range a.Cases {
				if c.Covered == "" {
					w.submitNonsense(t, &c)
				}
			}
		})
	}
}

func (w *world) address(c *formCase) string { return ui.Root + w.expand(cmp.Or(c.At, c.Page)) }

// open returns the form of a case as a browser shows it.
func (w *world) open(t *testing.T, b *browser, c *formCase) *form {
	t.Helper()
	if c.Unshown != "" {
		other := b.open(t, "/ui/me").forms()[0].values
		values := url.Values{"do": {c.Do}, "proof": other["proof"], "submission": other["submission"]}
		return &form{action: w.address(c), values: values}
	}
	var p page
	_ = apptest.Eventually(func() error { // lists and counts follow the preparation with a delay; mustHave reports a failure
		p = b.open(t, w.address(c))
		if p.status == http.StatusOK && len(c.Via) == 0 && p.form(c.Do) == nil {
			return os.ErrNotExist
		}
		return nil
	})
	for _, s := range c.Via {
		p = b.submit(t, w.fill(p.mustHave(t, s.Do), s.Fields, c))
	}
	return p.mustHave(t, c.Do)
}

func (w *world) fill(f *form, input fields, c *formCase) *form {
	filled := f.with(w.values(input))
	for name, value := range input {
		if value == "{last}" {
			filled.values.Set(name, f.lastOptions[name])
		}
	}
	filled.files = map[string]string{}
	for name, content := range c.Files {
		filled.files[name] = w.expand(content)
	}
	return filled
}

func (w *world) walk(t *testing.T, c *formCase) {
	for _, request := range c.Before {
		w.call(t, request)
	}
	shown := w.open(t, w.user, c)
	var stale *form
	if shown.isEdit() {
		stale = w.open(t, w.colleague, c)
	}
	w.submitRepeatedly(t, w.fill(shown, c.Fields, c), c)
	switch {
	case len(c.Rival) > 0 && stale == nil:
		t.Error("the form edits something, but lacks the attribute data-edit")
	case len(c.Rival) > 0:
		w.submitStale(t, stale, c)
	case stale != nil && !slices.ContainsFunc(w.cases, func(other formCase) bool { return other.testsEditAt(c) }):
		t.Error("the form edits something, so one of its cases needs a rival")
	case stale == nil && !c.IsCommand && c.Unshown == "" && len(c.Via) == 0:
		if name := w.storedField(t, shown, c); name != "" {
			t.Errorf("the field %s shows what has been stored, so the form needs the attribute data-edit, and its case a rival", name)
		}
	}
}

// submitRepeatedly checks that a form is carried out once, and that only its own browser gets the response.
func (w *world) submitRepeatedly(t *testing.T, f *form, c *formCase) {
	first := doubleClick(t, f, w.user, w.user)
	if c.Status == 0 && first.status >= http.StatusBadRequest || c.Status != 0 && first.status != c.Status {
		t.Fatalf("the response is %v; the form had %q", first, f.visible)
	}
	changes := w.changes(t)
	if again := w.user.submit(t, f); again != first {
		t.Errorf("the first response was %v, and a repetition got %v", first, again)
	}
	w.user.clone(t, "dormouse-browser").submit(t, f).expect(t, http.StatusConflict, "already been submitted")
	if now := w.changes(t); now != changes {
		t.Errorf("the repetitions have added %d entries to the audit log", now-changes)
	}
}

// storedField returns a field that shows the case's input after the page has been loaded again, or "".
func (w *world) storedField(t *testing.T, before *form, c *formCase) string {
	after := w.user.open(t, w.address(c)).form(c.Do)
	for name, input := range w.values(c.Fields) {
		if after != nil && len(input) > 0 && slices.Equal(after.visible[name], input) && !slices.Equal(before.visible[name], input) {
			return name
		}
	}
	return ""
}

// submitStale submits a form that the colleague had opened before the user's change.
func (w *world) submitStale(t *testing.T, stale *form, c *formCase) {
	stored := w.open(t, w.user, c).visible
	if reflect.DeepEqual(stored, stale.visible) {
		t.Fatalf("the case has changed none of the fields %q", stored)
	}
	expectStored := func(what string) {
		t.Helper()
		if now := w.open(t, w.user, c).visible; !reflect.DeepEqual(now, stored) {
			t.Fatalf("%s has changed %q to %q", what, stored, now)
		}
	}
	untouched := w.colleague.submit(t, stale)
	if untouched.status >= http.StatusBadRequest {
		t.Errorf("the untouched form got %v", untouched)
	}
	expectStored("the untouched form")

	rival := w.values(c.Rival)
	conflict := w.colleague.submit(t, stale.with(rival))
	conflict.expect(t, http.StatusConflict, "someone else has")
	expectStored("a conflict")
	again := conflict.mustHave(t, c.Do)
	for name, typed := range rival {
		if !slices.Equal(again.values[name], typed) {
			t.Errorf("after a conflict, the field %s has %q instead of the input %q", name, again.values[name], typed)
		}
	}

	replaced := w.colleague.submit(t, again)
	if replaced.status >= http.StatusBadRequest || reflect.DeepEqual(w.open(t, w.user, c).visible, stored) {
		t.Errorf("saving again after the conflict has not replaced the other change: %v", replaced)
	}
}
