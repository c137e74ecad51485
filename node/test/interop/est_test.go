package interop

import (
	"bytes"
	"crypto/x509"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/pemfile"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/est"
	"dormouse/node/service/pki/pkitest"
)

func openssl(t *testing.T, arguments ...string) string {
	t.Helper()
	out, err := exec.Command(tool(t, "openssl", "openssl"), arguments...).CombinedOutput()
	if err != nil {
		t.Fatalf("openssl %v: %v\n%s", arguments, err, out)
	}
	return string(out)
}

// newKeyAndRequest has OpenSSL make both, and returns their files. The request asks for what it must not get.
func (c libcoap) newKeyAndRequest() (key, request string) {
	key, request = c.file(""), c.file("")
	openssl(c.t, "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key, "-outform", "DER", "-out", request,
		"-subj", "/CN=another device", "-addext", "basicConstraints=CA:TRUE", "-addext", "subjectAltName=DNS:localhost")
	return key, request
}

// askEST sends a request in blocks of 64 bytes, and returns the PEM that OpenSSL finds in the answer.
func (c libcoap) askEST(code, resource string, arguments ...string) string {
	c.t.Helper()
	answer := c.file("")
	if h := c.last(code, append(arguments, "-b", "64", "-o", answer, "/.well-known/est/"+resource)...); !strings.Contains(h.options, "Block2") {
		c.t.Errorf("%s came in one piece: %+v", resource, h)
	}
	return openssl(c.t, "pkcs7", "-inform", "DER", "-in", answer, "-print_certs")
}

func leafOf(t *testing.T, text string) *x509.Certificate {
	t.Helper()
	chain, err := pemfile.Chain([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return chain[0]
}

func TestLibcoapEnrolsByEST(t *testing.T) {
	suite.Integration(t)
	sealed(t, func(t *testing.T, c libcoap, n node) {
		maker := pkitest.NewCA("maker", nil)
		trustCA(t, n.API, maker)
		post(t, n.API, platform.RegistrationsPath, map[string]string{"endpointId": "meter", "securityMode": "EST"})
		post(t, n.API, platform.RegistrationsPath, map[string]string{"endpointId": "lamp", "securityMode": "X509"})
		with := func(certificate, keyFile string) libcoap {
			c := c
			c.proof = []string{"-c", c.file(certificate), "-j", keyFile, "-C", c.file(serversCA(t, n))}
			return c
		}
		meter, lamp := maker.Issue("meter"), maker.Issue("lamp")
		key, request := c.newKeyAndRequest()
		enrol := []string{"-m", "post", "-t", "286", "-f", request}
		with(lamp.PEM(), c.file(lamp.KeyPEM())).last("4.03", append(enrol, "/.well-known/est/sen")...)

		factory := with(meter.PEM(), c.file(meter.KeyPEM()))
		factory.base = "coaps://" + n.bootstraps.String()
		if h := factory.last("2.05", "/.well-known/core?rt=ace.est*"); !strings.Contains(h.payload, "</.well-known/est/sen>") {
			t.Errorf("discovered %+v", h)
		}
		authority, first := factory.askEST("2.05", "crts"), factory.askEST("2.04", "sen", enrol...)
		openssl(t, "verify", "-x509_strict", "-purpose", "sslclient", "-CAfile", c.file(authority), c.file(first))
		issued := leafOf(t, first)
		if issued.Subject.String() != "CN=meter" || issued.IsCA || len(issued.DNSNames) > 0 {
			t.Errorf("the device got %s, CA %t, for %v", issued.Subject, issued.IsCA, issued.DNSNames)
		}

		single := c.file("")
		factory.last("2.04", append(enrol, "-A", "287", "-o", single, "/.well-known/est/sen")...)
		der, _ := os.ReadFile(single)
		if again := leafOf(t, string(der)); !bytes.Equal(der, issued.Raw) && again.NotAfter.Equal(issued.NotAfter) { // else midnight has passed
			t.Error("a repeated request gets another certificate")
		}

		operational := with(first, key)
		operational.wantMode(n, "meter", "EST")
		key, request = c.newKeyAndRequest()
		renewed := with(operational.askEST("2.04", "sren", "-m", "post", "-t", "286", "-f", request), key)
		serial := issued.SerialNumber.Text(16)
		if events, err := n.Expect(http.StatusOK, http.MethodGet, platform.EventsPath+"?type="+est.EventType, ""); err != nil || !bytes.Contains(events.Body, []byte(serial)) {
			t.Errorf("no event has the serial number %s: %v", serial, err)
		}
		if _, err := n.Expect(http.StatusNoContent, http.MethodPut, pki.RevocationsPath, `{"crls":[{"serialNumberInHex":"`+serial+`"}]}`); err != nil {
			t.Fatal(err)
		}
		renewed.wantMode(n, "meter", "EST")
		operational.wantRefused(n, "revoked")
		if sameDay := time.Now().Before(issued.NotBefore.Add(47 * time.Hour)); sameDay { // it begins a day before its day
			factory.last("4.03", append(enrol, "/.well-known/est/sen")...)
		}
	})
}
