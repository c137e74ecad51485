package dtls

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"sync"
	"time"

	"dormouse/codec/wire"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newKey() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

// issue makes a certificate that is valid inside a bubble and outside. Its chain ends before the
// root. Without an issuer it is a root.
func issue(name string, key crypto.Signer, usage x509.KeyUsage, issuer *tls.Certificate) *tls.Certificate {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: time.Unix(0, 0), NotAfter: time.Date(2099, 1, 1, 0, 0, 0, 0, time.UTC),
		KeyUsage: usage, IsCA: usage == x509.KeyUsageCertSign, BasicConstraintsValid: true,
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der := must(x509.CreateCertificate(rand.Reader, template, issuer.Leaf, key.Public(), issuer.PrivateKey))
	c := &tls.Certificate{PrivateKey: key, Leaf: must(x509.ParseCertificate(der))}
	if issuer.Leaf != template {
		c.Certificate = append([][]byte{der}, issuer.Certificate...)
	}
	return c
}

// testPKI has a root, and below an intermediate CA the certificates of the server and of a device.
type testPKI struct {
	root, intermediate, server, device *tls.Certificate
	roots                              *x509.CertPool
}

var pki = sync.OnceValue(func() (p testPKI) {
	p.root = issue("root", newKey(), x509.KeyUsageCertSign, nil)
	p.intermediate = issue("intermediate", newKey(), x509.KeyUsageCertSign, p.root)
	p.server = issue("localhost", newKey(), x509.KeyUsageDigitalSignature, p.intermediate)
	p.device = issue("device-1", newKey(), x509.KeyUsageDigitalSignature, p.intermediate)
	p.roots = x509.NewCertPool()
	p.roots.AddCert(p.root.Leaf)
	return p
})

// withCertificates lets in the certificates below the root, and the device's key as a raw one.
func withCertificates(_ *network, o *Options) {
	o.Certificate = func(wire.ReturnPath, string) (*tls.Certificate, error) { return pki().server, nil }
	o.Authenticate = func(_ wire.ReturnPath, c Client) (Credential, error) {
		if c.Chain == nil {
			if !bytes.Equal(c.RawKey, pki().device.Leaf.RawSubjectPublicKeyInfo) {
				return Credential{}, ErrUnknownKey
			}
			return Credential{Endpoint: "raw", Proof: []byte("key")}, nil
		}
		between := x509.NewCertPool()
		for _, ca := range c.Chain[1:] {
			between.AddCert(ca)
		}
		if _, err := c.Chain[0].Verify(x509.VerifyOptions{Roots: pki().roots, Intermediates: between}); err != nil {
			return Credential{}, fmt.Errorf("%w: %w", ErrUnknownCA, err)
		}
		return Credential{Endpoint: c.Chain[0].Subject.CommonName, Serial: 9, Proof: []byte("chain")}, nil
	}
}
