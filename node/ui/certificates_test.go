package ui

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/format"
)

// Below format level 3 the API refuses to list the servers' certificates. The page says why, and has no form.
func TestServerCertificatesBelowLevel3(t *testing.T) {
	s := &site{Options: Options{Now: time.Now, FormatLevel: func() format.Level { return format.Second }}}
	v := s.newVisit(httptest.NewRequest(http.MethodGet, serverCertificatesAddress, nil), &access.Principal{Permissions: access.AllPermissions})
	shown, err := showServerCertificates(v)
	if err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	s.render(w, v, shown)
	if page := w.Body.String(); !strings.Contains(page, "have certificates for devices") || strings.Contains(page, "Add a certificate") {
		t.Errorf("the page is %s", page)
	}
}
