package ui

import (
	"net/http/httptest"
	"testing"
)

// TestAddresses: no two pages are in each other's way.
func TestAddresses(t *testing.T) {
	s := New(t.Context(), Options{}) // panics where they are
	w := httptest.NewRecorder()
	s.ServeHTTP(w, httptest.NewRequest("GET", "/ui/devices/import/7", nil))
	if to := w.Header().Get("Location"); to != "/ui/signin?to=%2Fui%2Fdevices%2Fimport%2F7" {
		t.Errorf("%d %q", w.Code, to)
	}
}
