package certificates

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"dormouse/node/api/access"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

func postCertificateForm(api http.HandlerFunc, form url.Values) *web.Visit {
	r := httptest.NewRequest(http.MethodPost, deviceview.CertificatesAddress, nil)
	r.PostForm = form
	s := &web.Site{Options: web.Options{Now: time.Now, API: api}}
	return s.NewVisit(r, &access.Principal{Tenant: "acme", Permissions: access.AllPermissions})
}

func TestThePageAddsOnlyTheNewCAsOfABundle(t *testing.T) {
	known, fresh := pkitest.NewCA("Known", nil), pkitest.NewCA("Fresh", nil)
	var sent []byte
	api := func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			sent, _ = io.ReadAll(r.Body)
		}
		fmt.Fprintf(w, `{"certificates":[{"fingerprint":%q}]}`, pki.Fingerprint(known.Certificate))
	}
	_, err := addTrustedCAs(postCertificateForm(api, url.Values{"text": {known.PEM() + fresh.PEM()}}))
	if err != nil || strings.Count(string(sent), "BEGIN") != 1 || !strings.Contains(string(sent), fmt.Sprintf("%q", fresh.PEM())) {
		t.Errorf("it sends %s, %v", sent, err)
	}
	if _, err := addTrustedCAs(postCertificateForm(api, url.Values{"text": {known.PEM()}})); err == nil || !strings.Contains(web.AsError(err).Message, "have already been added") {
		t.Errorf("with nothing new: %v", err)
	}
}

func TestThePageRefusesASerialThatMayBeDecimal(t *testing.T) {
	var sent []byte
	api := func(_ http.ResponseWriter, r *http.Request) { sent, _ = io.ReadAll(r.Body) }
	_, err := revokeCertificates(postCertificateForm(api, url.Values{"text": {"1A\r\n4097"}}))
	if err == nil || sent != nil || !strings.Contains(web.AsError(err).Message, "0x4097 if it is hexadecimal, or 0x1001") {
		t.Errorf("it sends %q, %v", sent, err)
	}
	if _, err := revokeCertificates(postCertificateForm(api, url.Values{"text": {"0x1001"}})); err != nil || string(sent) != "0x1001" {
		t.Errorf("it sends %q, %v", sent, err)
	}
}
