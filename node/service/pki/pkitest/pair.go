// Package pkitest creates CAs, device certificates and revocation lists for tests. Its functions
// panic on errors.
package pkitest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"math/big"
	"time"

	"dormouse/internal/util/pemfile"
)

// Pair is a certificate with its private key.
type Pair struct {
	*x509.Certificate
	Key *ecdsa.PrivateKey
}

// Option modifies a certificate template before it is signed. An option that sets PublicKey makes the
// certificate certify that key instead of the generated key.
type Option func(*x509.Certificate)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// NewCA creates a CA that is signed by parent, or a self-signed root if parent is nil. The CA is valid
// for ten years.
func NewCA(name string, parent *Pair, options ...Option) *Pair {
	template := &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, NotAfter: time.Now().AddDate(10, 0, 0)}
	return parent.sign(name, template, options)
}

// Issue creates a device certificate that is signed by the CA p and valid for one year. If p is nil,
// the certificate is self-signed.
func (p *Pair) Issue(name string, options ...Option) *Pair {
	return p.sign(name, &x509.Certificate{NotAfter: time.Now().AddDate(1, 0, 0)}, options)
}

func (p *Pair) sign(name string, template *x509.Certificate, options []Option) *Pair {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template.Subject, template.NotBefore, template.PublicKey = pkix.Name{CommonName: name}, time.Now().AddDate(0, 0, -1), key.Public()
	for _, change := range options {
		change(template)
	}
	if p == nil {
		p = &Pair{template, key}
	}
	return &Pair{must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, template, p.Certificate, template.PublicKey, p.Key)))), key}
}

// PEM returns the certificate as PEM.
func (p *Pair) PEM() string { return pemfile.Encode(p.Certificate) }

// PublicKeyPEM returns the public key as PEM.
func (p *Pair) PublicKeyPEM() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: p.RawSubjectPublicKeyInfo}))
}

// KeyPEM returns the private key as PEM, in SEC1.
func (p *Pair) KeyPEM() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: must(x509.MarshalECPrivateKey(p.Key))}))
}

// SignCode signs a verification code with the pair's private key, and returns the base64 signature that
// serves as a proof of possession.
func (p *Pair) SignCode(code string) string {
	sum := sha256.Sum256([]byte(code))
	return base64.StdEncoding.EncodeToString(must(ecdsa.SignASN1(rand.Reader, p.Key, sum[:])))
}

// RevocationList returns a DER-encoded revocation list of the given certificates, signed by the CA p.
func (p *Pair) RevocationList(revoked ...*x509.Certificate) []byte {
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: time.Now(), NextUpdate: time.Now().AddDate(0, 0, 7)}
	for _, c := range revoked {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: c.SerialNumber, RevocationTime: time.Now()})
	}
	return must(x509.CreateRevocationList(rand.Reader, list, p.Certificate, p.Key))
}
