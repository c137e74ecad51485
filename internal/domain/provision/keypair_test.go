package provision

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"strings"
	"testing"
)

// testPair has a self-signed certificate and its keys in PEM, the private one in SEC1.
type testPair struct{ certificate, public, private string }

func newTestPair(t *testing.T, curve elliptic.Curve) testPair {
	key, _ := ecdsa.GenerateKey(curve, rand.Reader)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "e"}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	public, _ := x509.MarshalPKIXPublicKey(key.Public())
	private, _ := x509.MarshalECPrivateKey(key)
	encode := func(label string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
	}
	return testPair{encode("CERTIFICATE", der), encode("PUBLIC KEY", public), encode("EC PRIVATE KEY", private)}
}

func parseMembers(rules Rules, members ...string) (Device, error) {
	all := map[string]string{"endpointId": "e"}
	for i := 0; i < len(members); i += 2 {
		all[members[i]] = members[i+1]
	}
	body, _ := json.Marshal(all)
	d, _, err := Parse(body, rules)
	return d, err
}

func TestRulesOfKeyPairs(t *testing.T) {
	a, b, large := newTestPair(t, elliptic.P256()), newTestPair(t, elliptic.P256()), newTestPair(t, elliptic.P384())
	const mode, certificate, private, raw, server = "securityMode", "x509ClientCertificate", "x509ClientPrivateKey", "rawPublicKey", "serverPublicKey"
	rules := Rules{HasServerCertificate: func(name string) bool { return name == "prod" }}
	for _, c := range []struct {
		members []string
		fault   string
	}{
		{[]string{mode, "x.509", certificate, "text\r\n" + strings.ReplaceAll(a.certificate, "\n", "\r\n"), private, a.private, server, "prod"}, ""},
		{[]string{mode, "RPK", raw, a.public, private, a.private, server, b.public}, ""},
		{[]string{mode, "EST", "bootstrapSecurityMode", "EST", server, b.certificate}, ""},
		{[]string{mode, "X509", certificate, a.certificate, private, b.private}, "x509ClientPrivateKey does not match x509ClientCertificate"},
		{[]string{mode, "X509", private, b.private}, "must not be specified without x509ClientCertificate"},
		{[]string{mode, "X509", certificate, a.certificate, "endpointId", "f"}, `is issued to "e"`},
		{[]string{mode, "X509", certificate, large.certificate}, "P-256"},
		{[]string{mode, "X509", certificate, a.private}, "private key"},
		{[]string{mode, "X509", server, "test"}, "is not the name of a server certificate"},
		{[]string{mode, "X509", server, a.public}, "or a certificate"},
		{[]string{mode, "EST", certificate, a.certificate}, "must not be specified for the security mode EST"},
		{[]string{mode, "RPK"}, "rawPublicKey is required"},
		{[]string{mode, "NO_SEC", raw, a.public}, "must not be specified for the security mode NO_SEC"},
	} {
		if _, err := parseMembers(rules, c.members...); (err == nil) != (c.fault == "") || err != nil && !strings.Contains(err.Error(), c.fault) {
			t.Errorf("%.20q: %v, want %q", c.members, err, c.fault)
		}
	}
	if d, _ := parseMembers(rules, mode, "NO_SEC", server, "prod"); d.ServerCertificate != "" || len(d.ServerPublicKey) != 3 {
		t.Errorf("without a key pair, base64 is taken for a name: %+v", d)
	}
	if d, unknown, err := Parse([]byte(`{"endpointId":"e","serverSecurity":{"serverPublicKey":"prod","securityMode":"X.509"}}`), rules); err != nil || unknown != nil || d.ServerCertificate != "prod" {
		t.Errorf("%+v, %v, %v", d, unknown, err)
	}
}

func TestAKeyPairIsStoredAndItsPrivateKeyNeverShown(t *testing.T) {
	a := newTestPair(t, elliptic.P256())
	d, err := parseMembers(Rules{}, "securityMode", "X509", "x509ClientCertificate", a.certificate, "x509ClientPrivateKey", a.private, "serverPublicKey", "prod")
	if _, notPKCS8 := x509.ParsePKCS8PrivateKey(d.PrivateKey.Bytes()); err != nil || notPKCS8 != nil {
		t.Fatal(err, notPKCS8)
	}
	stored, err := ParseRecord(d.AppendRecord(nil))
	if err != nil || !stored.PrivateKey.IsZero() || stored.SetKeys(d.AppendKeys(nil)) != nil || !stored.PrivateKey.Equal(d.PrivateKey) || stored.PinnedKey() != d.PinnedKey() {
		t.Fatalf("%+v, %v", stored, err)
	}
	file, key := d.AppendCSV(AppendHeader(nil)), d.PrivateKey.Bytes()
	for _, shown := range [][]byte{d.AppendRecord(nil), d.AppendJSON(nil), file} {
		for _, form := range []string{string(key), hex.EncodeToString(key), base64.StdEncoding.EncodeToString(key)[:60], "PRIVATE"} {
			if bytes.Contains(shown, []byte(form)) {
				t.Errorf("the private key is in %q", shown)
			}
		}
	}
	reader, _ := NewReader(bytes.NewReader(file), Options{Partial: true})
	line, err := reader.Next()
	if columns, _ := d.Difference(&line.Device); err != nil || line.Faults != nil || line.Device.PinnedKey() != d.PinnedKey() || columns != nil {
		t.Errorf("the export comes back as %+v, differing in %v (%v)", line, columns, err)
	}
	_, change := d.Difference(&Device{Endpoint: "e", Mode: EST})
	if changed, _, err := d.Change(change, Rules{}); err != nil || !changed.PrivateKey.IsZero() || changed.BootstrapSecurity() != X509 {
		t.Errorf("a line with another mode makes %+v, %v", changed, err)
	}
}

func TestGoldenRecordWithAKeyPair(t *testing.T) {
	d := Device{Endpoint: "a", Mode: X509, Certificate: []byte{1}, KeepFormerKey: Some(true), ServerCertificate: "p", Moved: true, PrivateKey: NewKey([]byte{9})}
	golden := unhex(t, "01 010161 050458353039 250101 290101 2a0170 2b00")
	if got := d.AppendRecord(nil); !bytes.Equal(got, golden) || !bytes.Equal(d.AppendKeys(nil), []byte{2, 0, 0, 1, 9}) {
		t.Errorf("%x, keys %x", got, d.AppendKeys(nil))
	}
	if read, err := ParseRecord(golden); err != nil || !read.Moved || read.ServerCertificate != "p" || len(read.later) > 0 {
		t.Errorf("%+v, %v", read, err)
	}
}
