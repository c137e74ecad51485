package cli

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

func TestABundleAddsOnlyItsNewCAsAndARevocationIsCounted(t *testing.T) {
	known, fresh := pkitest.NewCA("Known", nil), pkitest.NewCA("Fresh", nil)
	file := filepath.Join(t.TempDir(), "bundle.pem")
	if err := os.WriteFile(file, []byte(known.PEM()+fresh.PEM()), 0o600); err != nil {
		t.Fatal(err)
	}
	changes := make(chan string, 9)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); r.Method != http.MethodGet {
			changes <- r.Method + " " + path.Base(r.URL.Path) + " " + string(body)
		}
		switch r.URL.Path {
		case platform.CurrentTenantPath:
			fmt.Fprint(w, `{"name":"acme"}`)
		case pki.Path("acme"):
			fmt.Fprintf(w, `{"certificates":[{"fingerprint":%q}]}`, pki.Fingerprint(known.Certificate))
		case pki.RevocationsPath:
			w.Header().Set(pki.NewlyRevokedHeader, "2")
			w.Header().Set(pki.AlreadyRevokedHeader, "1")
		default:
			fmt.Fprint(w, `{"name":"CA"}`)
		}
	}))
	defer server.Close()
	o := &office{T: t, url: server.URL}

	out, told := o.run(Done, "certificates", "add", file)
	freshPEM, _ := json.Marshal(fresh.PEM())
	if sent := <-changes; strings.Count(out+told, "is already in the list") != 1 || strings.Count(sent, "BEGIN") != 1 || !strings.Contains(sent, string(freshPEM)) || strings.Contains(sent, "autoRegistration") {
		t.Errorf("it says %q, and sends %s", out+told, sent)
	}
	o.run(Done, "certificates", "add", file, "--auto-register")
	if <-changes; len(changes) != 1 || !strings.Contains(<-changes, `"autoRegistrationEnabled":true`) {
		t.Error("the known CA does not get --auto-register")
	}
	if err := os.WriteFile(file, []byte("1A\n4097\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, given := range [][2]string{{"1A", "4097"}, {"--file", file}} {
		if _, told := o.run(Usage, "certificates", "revoke", given[0], given[1]); !strings.Contains(told, "0x4097 if it is hexadecimal, or 0x1001") {
			t.Errorf("%s: it says %q", given, told)
		}
	}
	if out, told := o.run(Done, "certificates", "revoke", "1", "2", "3"); !strings.Contains(out+told, "revoked: 2. Already revoked: 1.") {
		t.Errorf("it says %q", out+told)
	}
}

func TestCertificatesThatAreNotValidNowAreNamed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{}`) }))
	defer server.Close()
	o, file := &office{T: t, url: server.URL}, filepath.Join(t.TempDir(), "x.pem")
	for _, test := range []struct {
		begin           time.Duration
		warning, status string
	}{{-3 * time.Hour, "expired on", " and expired"}, {-time.Hour, "", ""}, {time.Hour, "is not valid before", " and not valid before"}} {
		c := pkitest.NewCA("x", nil, func(c *x509.Certificate) {
			c.NotBefore, c.NotAfter = time.Now().Add(test.begin), time.Now().Add(test.begin+2*time.Hour)
		})
		if err := os.WriteFile(file, []byte(c.PEM()), 0o600); err != nil {
			t.Fatal(err)
		}
		out, told := o.run(Done, "devices", "add", "x", "securityMode=X509", "x509ClientCertificate=@"+file)
		if strings.Contains(out+told, "warning") != (test.warning != "") || !strings.Contains(out+told, test.warning) {
			t.Errorf("it says %q, want %q", out+told, test.warning)
		}
		for _, status := range []string{pki.Enabled, pki.Disabled} {
			ca := pki.Certificate{Status: status, NotBefore: platform.Timestamp{Time: c.NotBefore}, NotAfter: platform.Timestamp{Time: c.NotAfter}}
			if got, want := certificateStatus(&ca), strings.ToLower(status)+test.status; !strings.HasPrefix(got, want) {
				t.Errorf("the status is %q, want %q", got, want)
			}
		}
	}
}
