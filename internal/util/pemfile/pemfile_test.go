package pemfile

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"math/big"
	"slices"
	"strings"
	"testing"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

type pair struct {
	*x509.Certificate
	key *ecdsa.PrivateKey
}

func issue(name string, by *pair) *pair {
	p := &pair{&x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true},
		must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))}
	if by == nil {
		by = p
	}
	p.Certificate = must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, p.Certificate, by.Certificate, p.key.Public(), by.key))))
	return p
}

func armor(label string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
}

// savedForms returns the ways in which people save one block.
func savedForms(label string, der []byte) map[string]string {
	text := armor(label, der)
	return map[string]string{
		"PEM": text, "DER": string(der), "hex": hex.EncodeToString(der), "base64": base64.StdEncoding.EncodeToString(der) + "\n",
		"CR LF":           strings.ReplaceAll(text, "\n", "\r\n"),
		"CR":              strings.ReplaceAll(text, "\n", "\r"),
		"one line":        strings.ReplaceAll(text, "\n", " "),
		"no line ends":    strings.ReplaceAll(text, "\n", ""),
		"indented":        "  " + strings.ReplaceAll(text, "\n", "\n  "),
		"out of JSON":     strings.ReplaceAll(text, "\n", `\n`),
		"text around":     "0 s:CN = meter\nBag Attributes\n" + text + "---\n",
		"byte order mark": "\ufeff" + text,
		"UTF-16":          "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00",
		"with parameters": armor("EC PARAMETERS", []byte{6, 1, 1}) + text,
	}
}

func TestSavedForms(t *testing.T) {
	p := issue("meter", nil)
	for form, data := range savedForms("CERTIFICATE", p.Raw) {
		if got, err := Chain([]byte(data)); err != nil || len(got) != 1 || !got[0].Equal(p.Certificate) {
			t.Errorf("certificate, %s: %v", form, err)
		}
		if _, err := Chain([]byte(strings.ToValidUTF8(must(Text([]byte(data))), "?"))); err != nil {
			t.Errorf("certificate as text, %s: %v", form, err)
		}
	}
	for label, der := range map[string][]byte{"EC PRIVATE KEY": must(x509.MarshalECPrivateKey(p.key)), "PRIVATE KEY": must(x509.MarshalPKCS8PrivateKey(p.key))} {
		for form, data := range savedForms(label, der) {
			if got, err := PrivateKey([]byte(data)); err != nil || !Matches(got, p.PublicKey) {
				t.Errorf("%s, %s: %v", label, form, err)
			}
		}
	}
	for form, data := range savedForms("PUBLIC KEY", p.RawSubjectPublicKeyInfo) {
		if key, der, err := PublicKey([]byte(data)); err != nil || !Matches(p.key, key) || !slices.Equal(der, p.RawSubjectPublicKeyInfo) {
			t.Errorf("public key, %s: %v", form, err)
		}
	}
}

func TestChainInAnyOrder(t *testing.T) {
	root := issue("root", nil)
	middle := issue("middle", root)
	want := []*x509.Certificate{issue("meter", middle).Certificate, middle.Certificate, root.Certificate}
	for _, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}, {2, 0, 2, 1}} {
		text := armor("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(root.key)))
		for _, i := range order {
			text += Encode(want[i])
		}
		if got, err := Chain([]byte(text)); err != nil || !slices.EqualFunc(got, want, (*x509.Certificate).Equal) {
			t.Errorf("order %v: %v", order, err)
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	p := issue("meter", nil)
	text, key := Encode(p.Certificate), must(x509.MarshalECPrivateKey(p.key))
	chain := func(data []byte) error { _, err := Chain(data); return err }
	private := func(data []byte) error { _, err := PrivateKey(data); return err }
	for _, c := range []struct {
		read       func([]byte) error
		data, want string
	}{
		{chain, " \n", "the input is empty"},
		{chain, "meter.pem", "neither PEM nor DER"},
		{chain, text + text[:200], "-----END CERTIFICATE----- is missing"},
		{chain, text[:200] + text, "-----END CERTIFICATE----- is missing"},
		{chain, text[3:], "-----BEGIN CERTIFICATE----- is missing"},
		{chain, strings.ReplaceAll(text, "-----", "——-"), "five plain hyphens"},
		{chain, text + text[:50] + "…" + text[50:], "not base64"},
		{chain, text + armor("CERTIFICATE", p.Raw[:100]), "certificate 2 cannot be read"},
		{chain, armor("CERTIFICATE", nil), "certificate 1 cannot be read"},
		{chain, string(p.Raw[:100]), "certificate 1 cannot be read"},
		{chain, string(key), "expected a certificate, but the input is a private key"},
		{chain, string(must(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, p.key))), "but the input is a certificate request"},
		{chain, "\x30\x82\x01\x00\x02\x01\x03\x30\x82\x01\x00" + string(oidData), "openssl pkcs12"},
		{chain, armor("PKCS7", nil), "openssl pkcs7"},
		{chain, text + Encode(issue("other", nil).Certificate), `"CN=other" is not an issuer of "CN=meter"`},
		{chain, strings.Repeat(" ", MaxSize+1), "the limit is 1048576"},
		{private, text, "expected a private key, but the input is a certificate"},
		{private, armor("ENCRYPTED PRIVATE KEY", key), "encrypted"},
		{private, strings.Replace(armor("EC PRIVATE KEY", key), "\n", "\nProc-Type: 4,ENCRYPTED\n\n", 1), "encrypted"},
		{private, strings.Repeat(armor("EC PRIVATE KEY", key), 2), "more than one"},
		{private, armor("PRIVATE KEY", key[:50]), "damaged"},
	} {
		if err := c.read([]byte(c.data)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.60q: %v, want %q", c.data, err, c.want)
		}
	}
	if err := RequireP256(must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)).Public()); err == nil || !strings.Contains(err.Error(), "P-384") {
		t.Errorf("P-384: %v", err)
	}
}

func FuzzRead(f *testing.F) {
	for _, data := range savedForms("CERTIFICATE", issue("meter", nil).Raw) {
		f.Add([]byte(data))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		PrivateKey(data)
		PublicKey(data)
		Request(data)
		RevocationLists(data)
		chain, err := Chain(data)
		if err != nil {
			return
		}
		if again, err := Certificates([]byte(Encode(chain...))); err != nil || !slices.EqualFunc(again, chain, (*x509.Certificate).Equal) {
			t.Fatalf("the chain differs after writing it: %v", err)
		}
	})
}
