package pki_test

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"dormouse/internal/util/pemfile"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

func serial(n int64) pkitest.Option {
	return func(c *x509.Certificate) { c.SerialNumber = big.NewInt(n) }
}

func listPEM(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der}))
}

func TestFilesOfRevocations(t *testing.T) {
	root, other := pkitest.NewCA("Root", nil, serial(1)), pkitest.NewCA("Other", nil)
	middle, stranger := pkitest.NewCA("Middle", root), pkitest.NewCA("Middle", nil)
	// All three have the serial of their root.
	a, b, c := root.Issue("a", serial(1)), other.Issue("b", serial(1)), middle.Issue("c", serial(1))
	for name, test := range map[string]struct{ file, revoked, refusal string }{
		"CSV":                          {file: "\ufeffSERIAL NO.;REVOCATION DATE\r\n\"00:01\";2023-01-11T16:12:36.288Z\r\n\r\n", revoked: "abc"},
		"OpenSSL's serial":             {file: "serial=01\n", revoked: "abc"},
		"a certificate":                {file: b.PEM(), revoked: "b"},
		"with its root's serial":       {file: a.PEM(), revoked: "a"},
		"a list with its own serial":   {file: string(root.RevocationList(a.Certificate)), revoked: "a"},
		"a root":                       {file: root.PEM(), revoked: "acd"},
		"an intermediate in DER":       {file: string(middle.Raw), revoked: "c"},
		"a list in DER":                {file: string(other.RevocationList(b.Certificate)), revoked: "b"},
		"an empty list":                {file: string(other.RevocationList())},
		"an intermediate's list":       {file: listPEM(middle.RevocationList(c.Certificate)) + middle.PEM(), revoked: "c"},
		"without its issuer":           {file: listPEM(middle.RevocationList(c.Certificate)), refusal: "same PEM file"},
		"with a foreign issuer":        {file: listPEM(stranger.RevocationList(c.Certificate)) + stranger.PEM(), refusal: "not a trusted certificate"},
		"a forged list":                {file: string(pkitest.NewCA("Other", nil).RevocationList(b.Certificate)), refusal: "signature"},
		"a list that is cut":           {file: string(other.RevocationList(b.Certificate)[:150]), refusal: "not a usable revocation list or certificate"},
		"a chain":                      {file: c.PEM() + middle.PEM(), revoked: "c"},
		"without its intermediate":     {file: c.PEM(), refusal: "is not signed by a trusted CA"},
		"from a namesake":              {file: pkitest.NewCA("Other", nil).Issue("b", serial(1)).PEM(), refusal: "is not signed by a trusted CA"},
		"a list and a certificate":     {file: listPEM(middle.RevocationList(c.Certificate)) + middle.PEM() + root.PEM() + b.PEM(), revoked: "bc"},
		"a list and another CA":        {file: listPEM(other.RevocationList()) + middle.PEM(), refusal: "in a separate file"},
		"a list and a cut certificate": {file: listPEM(other.RevocationList()) + pemfile.Encode(&x509.Certificate{Raw: b.Raw[:99]}), refusal: "certificate 1"},
		"DER and then PEM":             {file: string(other.RevocationList()) + b.PEM(), refusal: "unexpected data after"},
		"PEM and then DER":             {file: b.PEM() + string(other.RevocationList()), refusal: "binary"},
		"PEM and a serial":             {file: b.PEM() + "1A2C\n", refusal: "1A2C"},
		"PEM and a public key":         {file: b.PEM() + a.PublicKeyPEM(), refusal: "PUBLIC KEY"},
		"PEM with text and its key":    {file: "Certificate:\n        30:45:02\n" + b.PEM() + b.KeyPEM(), revoked: "b"},
		"two serials with a space":     {file: "1A2C 1A2D\n", refusal: "Line 1"},
		"two serials with a colon":     {file: "1A2C:1A2D\n", refusal: "Line 1"},
		"a serial like a header":       {file: "Serial Number: 1A\n2\n", refusal: "Line 1"},
		"a bad line":                   {file: "1\n1g\n", refusal: "Line 2"},
		"two serials on a line":        {file: "2,1\n", refusal: "Line 1"},
		"nothing":                      {refusal: "this request has 0"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.trust("acme", root, other)
			err := w.RevokeFile(t.Context(), admin("acme"), []byte(test.file))
			if (err == nil) != (test.refusal == "") || err != nil && (!errors.Is(err, api.ErrUnprocessable) || !strings.Contains(err.Error(), test.refusal)) {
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

func TestARevocationSparesACAOfTheSameName(t *testing.T) {
	w, first, second, untrusted := newWorld(t), pkitest.NewCA("Same", nil), pkitest.NewCA("Same", nil), pkitest.NewCA("Same", nil)
	below := pkitest.NewCA("Below", untrusted, serial(5))
	a, b := first.Issue("a", serial(5)), second.Issue("b", serial(5))
	w.trust("acme", first, second, below)
	for _, name := range []string{"a", "b", "c"} {
		w.register("acme", name, "X509", nil)
	}
	d := w.connect(atServer, chain(b))
	wantCount := func(file []byte, want pki.RevocationCount) {
		t.Helper()
		if got, err := w.RevokeAndCount(t.Context(), admin("acme"), file); err != nil || got != want {
			t.Errorf("%+v, %v, want %+v", got, err, want)
		}
	}
	wantCount(a.Raw, pki.RevocationCount{Newly: 1})
	wantCount(first.RevocationList(a.Certificate, first.Issue("x").Certificate), pki.RevocationCount{Newly: 1, Already: 1})
	d.want("b", "2.01")
	w.want(atServer, chain(a), "revoked for acme")
	w.want(atServer, chain(b), "in as b")
	w.want(atServer, chain(below.Issue("c")), "in as c")

	wantCount(below.Raw, pki.RevocationCount{Newly: 1})
	w.want(atServer, chain(below.Issue("c")), "revoked for acme")
}

func TestAStartedNodeAsksTheLeaderBeforeItLetsAnybodyIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFamily(t, day, day, day)
		f.restart()
		f.leaderless.Store(true)
		if _, err := f.Authenticate(atServer, chain(f.leaf, f.middle)); err == nil || errors.As(err, new(*pki.Refusal)) {
			t.Errorf("without a leader: %v", err)
		}
		for _, leaderless := range []bool{false, true} { // it asks only once
			f.leaderless.Store(leaderless)
			f.want(atServer, chain(f.leaf, f.middle), "in as a")
		}
	})
}

// The files were made by OpenSSL 3.0 without any extensions.
func TestCertificateAndListOfVersion1(t *testing.T) {
	w := newWorld(t)
	read := func(name string) []byte {
		file, err := os.ReadFile("testdata/" + name)
		w.must(err)
		return file
	}
	_, err := w.Add(t.Context(), admin("acme"), nil, pki.Change{PEM: new("text\r\n" + string(read("ca.pem"))), Status: new(pki.Enabled)})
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
			list := make([]pki.Revocation, 700)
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
	w, root := newWorld(t), pkitest.NewCA("Root", nil)
	for range 8 {
		w.trust("acme", pkitest.NewCA("Root", nil))
	}
	for text, cause := range map[string]string{
		root.Issue("a").PEM(): "Upload the certificate of its issuer", root.PEM() + pkitest.NewCA("Below", root).PEM(): "bulk",
		root.KeyPEM(): "private key", root.PEM()[:200]: "END", root.PEM(): "8 certificates with the subject",
	} {
		if _, err := w.Add(t.Context(), admin("acme"), nil, pki.Change{PEM: &text, Status: new(pki.Enabled)}); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%v, want %q", err, cause)
		}
	}
}

func FuzzRevocationFile(f *testing.F) {
	root := pkitest.NewCA("Root", nil)
	version1, _ := os.ReadFile("testdata/crl-v1.pem")
	for _, file := range [][]byte{[]byte("serial\n10,2023-01-11T16:12:36Z"), root.RevocationList(root.Certificate), root.Raw, version1} {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		w := newWorld(t)
		w.trust("acme", root)
		refused := w.RevokeFile(t.Context(), admin("acme"), file)
		if list, err := w.Revocations("acme"); err != nil || refused != nil && (len(list) > 0 || !errors.Is(refused, api.ErrUnprocessable)) {
			t.Errorf("%d are revoked after %v (%v)", len(list), refused, err)
		}
	})
}

// RevokeFile is RevokeAndCount without the count.
func (w *world) RevokeFile(ctx context.Context, by *access.Principal, file []byte, consent ...string) error {
	_, err := w.RevokeAndCount(ctx, by, file, consent...)
	return err
}
