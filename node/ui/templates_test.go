package ui

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"dormouse/node/ui/web"
)

// readFiles returns the contents of the files with an extension in all areas and parts, by their paths with slashes.
func readFiles(t *testing.T, extension string) map[string]string {
	t.Helper()
	areas, _ := filepath.Glob("*/*" + extension) // both patterns are valid
	parts, _ := filepath.Glob("parts/*/*" + extension)
	if len(areas) == 0 || len(parts) == 0 {
		t.Fatalf("no %s files were found", extension)
	}
	names := append(areas, parts...)
	texts := map[string]string{}
	for _, name := range names {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		texts[filepath.ToSlash(name)] = string(b)
	}
	return texts
}

// Each template is in the catalog under a name of its own. A template or a page uses only templates of its
// own package, of package web and of the parts, and only static files that exist.
func TestTemplates(t *testing.T) {
	var (
		defined = regexp.MustCompile(`\{\{-? ?define "([^"]+)"`)
		called  = regexp.MustCompile(`\{\{-? ?template "([^"]+)"|\.Live (?:\([^)]*\)|[^ ]+) "([^"]+)"`)
		shown   = regexp.MustCompile(`\bTemplate: +"([a-z-]+)"`)
		asked   = regexp.MustCompile(`asset "([^"]+)"`)
	)
	files, homes := readFiles(t, ".html"), map[string]string{}
	for file, text := range files {
		for _, m := range defined.FindAllStringSubmatch(text, -1) {
			if other := homes[m[1]]; other != "" {
				t.Errorf("%s and %s both define %q", other, file, m[1])
			}
			if !allPages().HasTemplate(m[1]) {
				t.Errorf("%s defines %q, but areas.go does not list the templates of its package", file, m[1])
			}
			homes[m[1]] = file
		}
	}
	checkUse := func(file, name string) {
		switch home := homes[name]; {
		case home == "":
			t.Errorf("%s: there is no template %q", file, name)
		case !strings.HasPrefix(home, "web/") && !strings.HasPrefix(home, "parts/") && filepath.Dir(home) != filepath.Dir(file):
			t.Errorf("%s uses the template %q of another area, in %s: move it to a package of parts", file, name, home)
		}
	}
	for file, text := range files {
		for _, m := range called.FindAllStringSubmatch(text, -1) {
			checkUse(file, m[1]+m[2])
		}
		for _, m := range asked.FindAllStringSubmatch(text, -1) {
			web.AssetAddress(m[1]) // panics if there is no such file
		}
		for _, never := range []string{" style=", "<style", "onclick=", "hx-on", "javascript:"} {
			if strings.Contains(text, never) {
				t.Errorf("%s has %q, which the policy of pages forbids", file, never)
			}
		}
	}
	for file, text := range readFiles(t, ".go") {
		if strings.HasSuffix(file, "_test.go") { // a test may define templates of its own
			continue
		}
		for _, m := range shown.FindAllStringSubmatch(text, -1) {
			checkUse(file, m[1])
		}
	}
}

func TestNoPageNamesTheBuildDirectory(t *testing.T) {
	for file, text := range readFiles(t, ".html") {
		if found := regexp.MustCompile(`bin/dormouse|go run \./`).FindString(text); found != "" {
			t.Errorf(`%s shows %q, which an installed node lacks: use {{program "dormouse"}}`, file, found)
		}
	}
}

// After Back, a browser would otherwise put the next page's filter into the fields above the earlier list.
func TestBrowsersDoNotRestoreTheFieldsOfFilters(t *testing.T) {
	filter := regexp.MustCompile(`<form[^>]* data-filter[ >][^<]*`)
	for file, text := range readFiles(t, ".html") {
		for _, form := range filter.FindAllString(text, -1) {
			if !strings.Contains(form, `autocomplete="off"`) {
				t.Errorf(`%s has a filter without autocomplete="off": %s`, file, form)
			}
		}
	}
}
