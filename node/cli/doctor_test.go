package cli

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
)

func TestDoctorStatuses(t *testing.T) {
	const full = `{"conditions":[{"name":"disk","ready":false,"detail":"The disk is full."}]}`
	const ready = `{"conditions":[{"name":"disk","ready":true}]}`
	diagnosis := func(severity string) string {
		return fmt.Sprintf(`{"status":%q,"findings":[{"severity":%[1]q,"sentence":"So it is.","cure":"Do that."}]}`, severity)
	}
	for _, tc := range []struct {
		readiness, answer string
		code, status      int
		want              string
	}{
		{ready, `{"status":"well","checked":[{"topic":"disks","sentence":"Room."}]}`, 200, 0, "ok  disks         Room.\n\nAll checks passed.\n"},
		{ready, diagnosis("fault"), 200, 1, "FAULT: So it is.\n  Do that.\n\nFound 1 fault and no warning.\n"},
		{ready, diagnosis("warning"), 200, 3, "WARNING: So it is."},
		{ready, diagnosis("unchecked"), 200, 4, "NOT CHECKED: So it is."},
		{ready, ``, 401, 4, "Only the node's readiness was checked: cannot log in"},
		{full, ``, 503, 1, "is full"},
		{`{}`, `{}`, 200, 4, "does not contain a diagnosis"},
		{``, ``, 502, 4, "Nothing was checked"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/readyz" {
				fmt.Fprint(w, tc.readiness)
				return
			}
			w.WriteHeader(tc.code)
			fmt.Fprint(w, tc.answer)
		}))
		o := &office{T: t, url: server.URL}
		if out, _ := o.run(tc.status, "doctor"); !strings.Contains(out, tc.want) {
			t.Errorf("got %q, want %q", out, tc.want)
		}
		var d api.Diagnosis
		if out, _ := o.run(tc.status, "doctor", "--json"); json.Unmarshal([]byte(out), &d) != nil || d.Status == "" {
			t.Errorf("the JSON is %s", out)
		}
		server.Close()
	}
}

func TestDoctorRejectsWrongCommandLines(t *testing.T) {
	o := newOffice(t)
	o.run(Usage, "doctor", "--data", "")
	o.run(Usage, "doctor", "--data", t.TempDir(), "--api", o.url)
	o.run(Usage, "doctor", "everything")
}

func TestDoctorNamesAnExpiredCertificate(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	later := func() time.Time { return server.Certificate().NotAfter.Add(time.Hour) }
	c := clusterCommand{people: &invocation{api: &nodeAPI{base: server.URL, http: http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Time: later}}}}}}
	if d := c.diagnose(); d.Status != api.SeverityFault || d.Findings[0].Code != "certificate_expired" {
		t.Errorf("got %+v", d)
	}
}
