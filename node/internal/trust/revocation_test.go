package trust_test

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"strings"
	"sync"
	"testing"

	"dormouse/internal/pemfile"
	"dormouse/node/backend"
	"dormouse/node/internal/trust"
	"dormouse/node/internal/trust/trusttest"
)

func serial(n int64) trusttest.Option {
	return func(c *x509.Certificate) { c.SerialNumber = big.NewInt(n) }
}

func listPEM(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der}))
}

func TestFilesOfRevocations(t *testing.T) {
	root, other := trusttest.NewCA("Root", nil, serial(1)), trusttest.NewCA("Other", nil)
	middle, stranger := trusttest.NewCA("Middle", root), trusttest.NewCA("Middle", nil)
	// All three have the serial of their root.
	a, b, c := root.Issue("a", serial(1)), other.Issue("b", serial(1)), middle.Issue("c", serial(1))
	for name, test := range map[string]struct{ file, revoked, refusal string }{
		"CSV":                    {file: "\ufeffSERIAL NO.;REVOCATION DATE\r\n\"00:01\";2023-01-11T16:12:36.288Z\r\n\r\n", revoked: "abc"},
		"OpenSSL's serial":       {file: "serial=01\n", revoked: "abc"},
		"a certificate":          {file: b.PEM(), revoked: "b"},
		"an intermediate in DER": {file: string(middle.Raw), revoked: "c"},
		"a list in DER":          {file: string(other.RevocationList(b.Certificate)), revoked: "b"},
		"an empty list":          {file: string(other.RevocationList())},
		"an intermediate's list": {file: listPEM(middle.RevocationList(c.Certificate)) + middle.PEM(), revoked: "c"},
		"without its issuer":     {file: listPEM(middle.RevocationList(c.Certificate)), refusal: "same PEM file"},
		"with a foreign issuer":  {file: listPEM(stranger.RevocationList(c.Certificate)) + stranger.PEM(), refusal: "no trusted certificate"},
		"a forged list":          {file: string(trusttest.NewCA("Other", nil).RevocationList(b.Certificate)), refusal: "signature"},
		"a list that is cut":     {file: string(other.RevocationList(b.Certificate)[:150]), refusal: "neither"},
		"a chain":                {file: c.PEM() + middle.PEM(), refusal: "2 certificates"},
		"a bad line":             {file: "1\n1g\n", refusal: "Line 2"},
		"two serials on a line":  {file: "2,1\n", refusal: "Line 1"},
		"nothing":                {refusal: "not 0"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.trust("acme", root, other)
			err := w.RevokeFile(t.Context(), admin("acme"), []byte(test.file))
			if (err == nil) != (test.refusal == "") || err != nil && (!errors.Is(err, backend.ErrUnprocessable) || !strings.Contains(err.Error(), test.refusal)) {
				t.Errorf("%v, want %q", err, test.refusal)
			}
			for name, sent := range map[string][]*pair{"a": {a}, "b": {b}, "c": {c, middle}, "d": {root.Issue("d"), root}} {
				w.register("acme", name, "X509", nil)
				want := "in as " + name
				if strings.Contains(test.revoked, name) {
					want = "revoked for acme"
				}
				w.want(atServer, chain(sent...), want)
			}
		})
	}
}

// The files were made by OpenSSL 3.0 without any extensions.
func TestCertificateAndListOfVersion1(t *testing.T) {
	w := newWorld(t)
	read := func(name string) []byte {
		file, err := os.ReadFile("testdata/" + name)
		w.must(err)
		return file
	}
	_, err := w.Add(t.Context(), admin("acme"), trust.Change{PEM: new("text\r\n" + string(read("ca.pem"))), Status: new(trust.Enabled)})
	w.must(err)
	device, err := pemfile.Certificates(read("device-v1.pem"))
	if w.must(err); device[0].Version != 1 {
		t.Fatal("the certificate has extensions")
	}
	w.register("acme", "meter-1", "X509", nil)
	w.want(atServer, chain(&pair{Certificate: device[0]}), "in as meter-1")
	w.must(w.RevokeFile(t.Context(), admin("acme"), read("crl-v1.pem")))
	w.want(atServer, chain(&pair{Certificate: device[0]}), "revoked for acme")
}

func TestRevocationsAtOnceLoseNone(t *testing.T) {
	w := newWorld(t)
	var requests sync.WaitGroup
	for request := range 3 {
		requests.Go(func() {
			list := make([]trust.Revocation, 700)
			for i := range list {
				list[i].Serial = fmt.Sprintf("%X", request*600+i) // some are in two requests
			}
			if err := w.Revoke(t.Context(), admin("acme"), list); err != nil {
				t.Error(err)
			}
		})
	}
	requests.Wait()
	w.restart()
	if list, err := w.Revocations("acme"); err != nil || len(list) != 1900 {
		t.Errorf("%d, %v", len(list), err)
	}
}

func TestWhatCannotBeTrusted(t *testing.T) {
	w, root := newWorld(t), trusttest.NewCA("Root", nil)
	for range 8 {
		w.trust("acme", trusttest.NewCA("Root", nil))
	}
	for text, cause := range map[string]string{
		root.Issue("a").PEM(): "upload its issuer", root.PEM() + trusttest.NewCA("Below", root).PEM(): "bulk",
		root.KeyPEM(): "private key", root.PEM()[:200]: "END", root.PEM(): "8 certificates with the subject",
	} {
		if _, err := w.Add(t.Context(), admin("acme"), trust.Change{PEM: &text, Status: new(trust.Enabled)}); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%v, want %q", err, cause)
		}
	}
}

func FuzzRevocationFile(f *testing.F) {
	root := trusttest.NewCA("Root", nil)
	version1, _ := os.ReadFile("testdata/crl-v1.pem")
	for _, file := range [][]byte{[]byte("serial\n10,2023-01-11T16:12:36Z"), root.RevocationList(root.Certificate), root.Raw, version1} {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		w := newWorld(t)
		w.trust("acme", root)
		refused := w.RevokeFile(t.Context(), admin("acme"), file)
		if list, err := w.Revocations("acme"); err != nil || refused != nil && (len(list) > 0 || !errors.Is(refused, backend.ErrUnprocessable)) {
			t.Errorf("%d are revoked after %v (%v)", len(list), refused, err)
		}
	})
}
