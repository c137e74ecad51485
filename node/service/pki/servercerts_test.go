package pki_test

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/internal/util/pemfile"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/catest"
)

var operator = system.NodeIn(access.Management)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newService(store pki.AuthorityStore) *pki.ServerCertificates {
	return pki.NewServerCertificates(store, []string{"iot.example.com", "192.0.2.1"})
}

// shown returns the name of the certificate that a handshake gets.
func shown(t *testing.T, s *pki.ServerCertificates, server pki.Server, sni string) string {
	leaf := must(s.ForHandshake(server, sni)).Leaf
	for _, c := range must(s.All(t.Context())) {
		if c.Leaf().Equal(leaf) {
			return c.Name
		}
	}
	return ""
}

// ownCertificate is one that an operator brings, its CA first.
func ownCertificate(store pki.AuthorityStore, name string, template x509.Certificate) pki.NewServerCertificate {
	now := time.Now()
	authority, key := must(store.New(pki.ServerCA, "operator", now, now.Add(time.Hour))), must(pki.NewKey())
	if template.NotAfter.IsZero() {
		template.NotAfter = now.Add(time.Hour)
	}
	return pki.NewServerCertificate{
		Name: name, Server: pki.LwM2MServer, Certificate: pemfile.Encode(authority.Certificate, must(authority.Issue(template, key.Public(), now))),
		PrivateKey: string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))})),
	}
}

func TestNodesMakeTheSameFirstCertificates(t *testing.T) {
	store := catest.NewStore(t, nil)
	var got [4][]byte
	var nodes sync.WaitGroup
	for i := range got {
		nodes.Go(func() {
			got[i] = bytes.Join(must(newService(store).ForHandshake(pki.LwM2MServer, "")).Certificate, nil)
		})
	}
	nodes.Wait()
	set := must(newService(store).Stored())
	server, bootstrap := set.Default(pki.LwM2MServer), set.Default(pki.BootstrapServer)
	for _, sent := range got {
		if !bytes.Equal(sent, server.Leaf().Raw) {
			t.Error("a node sends another certificate, or the root too")
		}
	}
	if len(set) != 2 || bytes.Equal(server.Leaf().RawSubjectPublicKeyInfo, bootstrap.Leaf().RawSubjectPublicKeyInfo) {
		t.Errorf("%d certificates, want two with different keys", len(set))
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(server.File("ca.pem")))
	for _, host := range []string{"iot.example.com", "192.0.2.1"} {
		if _, err := must(x509.ParseCertificate(must(bootstrap.File("certificate.der")))).Verify(x509.VerifyOptions{Roots: roots, DNSName: host}); err != nil {
			t.Error(err)
		}
	}
}

func TestChoiceBySNI(t *testing.T) {
	store := catest.NewStore(t, nil)
	s := newService(store)
	for _, n := range []pki.NewServerCertificate{
		{Name: "renewed", Server: pki.LwM2MServer, Hosts: []string{"iot.example.com"}},
		{Name: "plant", Server: pki.LwM2MServer, Hosts: []string{"plant.example.com"}},
		ownCertificate(store, "any", x509.Certificate{DNSNames: []string{"*.example.com"}}),
	} {
		if err := s.Add(t.Context(), operator, n); err != nil {
			t.Fatal(err)
		}
	}
	want := func(choices map[string]string) {
		t.Helper()
		for sni, name := range choices {
			if got := shown(t, s, pki.LwM2MServer, sni); got != name {
				t.Errorf("SNI %q gets %s, want %s", sni, got, name)
			}
			if got := shown(t, s, pki.BootstrapServer, sni); got != "bootstrap" {
				t.Errorf("SNI %q gets %s at the bootstrap server", sni, got)
			}
		}
	}
	want(map[string]string{"": "lwm2m", "iot.example.com": "lwm2m", "PLANT.example.com.": "plant", "x.example.com": "any", "x.y.example.com": "lwm2m"})
	set := must(s.Stored())
	if v := set.View(set.Find("renewed"), time.Now()); len(v.Warnings) != 1 || v.Object0.SNI != "" {
		t.Errorf("a certificate that nobody gets has the warnings %q and the SNI %q", v.Warnings, v.Object0.SNI)
	}
	if got := set.Choose(pki.LwM2MServer, "x.example.com", time.Now().Add(2*time.Hour)); got.Name != "any" {
		t.Errorf("the only certificate of a host has expired, and the host gets %s", got.Name)
	}

	for asked, want := range map[[2]string]string{
		{"", "iot.example.com"}: "lwm2m/", {"", "192.0.2.1"}: "lwm2m/iot.example.com", {"", "x.example.com"}: "any/x.example.com",
		{"plant", "iot.example.com"}: "plant/plant.example.com", {"renewed", "iot.example.com"}: "", {"any", "192.0.2.1"}: "", {"bootstrap", "a"}: "",
	} {
		got := ""
		if c, sni, err := set.ForDevice(pki.LwM2MServer, asked[0], asked[1], time.Now()); err == nil {
			got = c.Name + "/" + sni
		}
		if got != want {
			t.Errorf("a device with the certificate and host %q is told %q, want %q", asked, got, want)
		}
	}

	if err := s.Remove(t.Context(), operator, "lwm2m"); !errors.Is(err, api.ErrConflict) {
		t.Errorf("removing the default: %v", err)
	}
	if err := errors.Join(s.MakeDefault(t.Context(), operator, "any"), s.Remove(t.Context(), operator, "lwm2m")); err != nil {
		t.Fatal(err)
	}
	want(map[string]string{"": "any", "iot.example.com": "any"})
	if got := must(s.Stored()).Choose(pki.LwM2MServer, "iot.example.com", time.Now().Add(2*time.Hour)); got.Name != "renewed" {
		t.Errorf("the default has expired, and its host gets %s", got.Name)
	}
}

func TestRefusalsNameTheCause(t *testing.T) {
	store := catest.NewStore(t, nil)
	s, good := newService(store), ownCertificate(store, "own", x509.Certificate{})
	if err := s.Add(t.Context(), operator, good); err != nil {
		t.Fatal(err)
	}
	changed := func(f func(*pki.NewServerCertificate)) pki.NewServerCertificate {
		n := good
		n.Name = "other"
		f(&n)
		return n
	}
	for cause, n := range map[string]pki.NewServerCertificate{
		"already":                 good,
		"name:":                   changed(func(n *pki.NewServerCertificate) { n.Name = `a"b` }),
		"server:":                 changed(func(n *pki.NewServerCertificate) { n.Server = "" }),
		"either":                  changed(func(n *pki.NewServerCertificate) { n.Hosts = []string{"a"} }),
		"must use different keys": changed(func(n *pki.NewServerCertificate) { n.Server = pki.BootstrapServer }),
		"does not match the certificate": changed(func(n *pki.NewServerCertificate) {
			n.PrivateKey = ownCertificate(store, "", x509.Certificate{}).PrivateKey
		}),
		"but the input is a private key": changed(func(n *pki.NewServerCertificate) { n.Certificate = n.PrivateKey }),
		"expired on":                     ownCertificate(store, "old", x509.Certificate{NotAfter: time.Now().Add(-time.Hour)}),
		"must include serverAuth":        ownCertificate(store, "client", x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}),
		"Omit the scheme":                {Name: "url", Server: pki.LwM2MServer, Hosts: []string{"coaps://a:5684"}},
	} {
		if err := s.Add(t.Context(), operator, n); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%v, want %q", err, cause)
		}
	}
}

func TestKeysSurviveANewSealKey(t *testing.T) {
	store := catest.NewStore(t, nil)
	must(newService(store).All(t.Context()))
	store.Env.Seal = catest.Ring(t, 2)
	if _, err := newService(store).ForHandshake(pki.LwM2MServer, ""); err == nil {
		t.Error("a key opens without its seal key")
	}
	store.Env.Seal = catest.Ring(t, 2, 1)
	if n := must(store.Group.Reseal(t.Context())); n != 3 {
		t.Errorf("%d keys are sealed again, want those of two servers and their CA", n)
	}
	store.Env.Seal = catest.Ring(t, 2)
	s := newService(store)
	if err := s.Add(t.Context(), operator, pki.NewServerCertificate{Name: "new", Server: pki.LwM2MServer, Hosts: []string{"a"}}); err != nil || shown(t, s, pki.LwM2MServer, "") != "lwm2m" {
		t.Error(err)
	}
}
