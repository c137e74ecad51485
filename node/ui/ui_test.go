package ui

import (
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

// Templates name static files and parts: each is there, and no two have one name.
func TestTemplates(t *testing.T) {
	called := regexp.MustCompile(`\{\{-? ?template "([^"]+)"|\.Live (?:\([^)]*\)|[^ ]+) "([^"]+)"`)
	defined, homes := regexp.MustCompile(`\{\{-? ?define "([^"]+)"`), map[string]string{}
	asked := regexp.MustCompile(`asset "([^"]+)"`)
	for _, dir := range []string{"pages", "parts"} {
		entries, err := templateFiles.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			b, err := templateFiles.ReadFile(dir + "/" + e.Name())
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range defined.FindAllStringSubmatch(string(b), -1) {
				if other := homes[m[1]]; other != "" {
					t.Errorf("%s and %s both define %q", other, e.Name(), m[1])
				}
				homes[m[1]] = e.Name()
			}
			for _, m := range called.FindAllStringSubmatch(string(b), -1) {
				if name := m[1] + m[2]; templates.Lookup(name) == nil {
					t.Errorf("%s: there is no template %q", e.Name(), name)
				}
			}
			for _, m := range asked.FindAllStringSubmatch(string(b), -1) {
				if assets[m[1]] == nil {
					t.Errorf("%s: there is no static file %q", e.Name(), m[1])
				}
			}
			for _, never := range []string{" style=", "<style", "onclick=", "hx-on", "javascript:"} {
				if strings.Contains(string(b), never) {
					t.Errorf("%s has %q, which the policy of pages forbids", e.Name(), never)
				}
			}
		}
	}
}

func TestInner(t *testing.T) {
	for address, want := range map[string]string{
		"/ui/devices?q=a": "/ui/devices?q=a", "/ui/": "/ui/", "": "", "//evil.example/ui/": "", "https://evil.example/ui/": "",
		"/ui/../inventory": "", "/other": "", "/ui/\\evil": "", "javascript:alert(1)": "",
	} {
		if got := localAddress(address); got != want {
			t.Errorf("inner(%q) = %q, want %q", address, got, want)
		}
	}
}

// TestAddresses: no two pages are in each other's way.
func TestAddresses(t *testing.T) {
	s := New(t.Context(), Options{}) // panics where they are
	w := httptest.NewRecorder()
	s.ServeHTTP(w, httptest.NewRequest("GET", "/ui/devices/import/7", nil))
	if to := w.Header().Get("Location"); to != "/ui/signin?to=%2Fui%2Fdevices%2Fimport%2F7" {
		t.Errorf("%d %q", w.Code, to)
	}
}
