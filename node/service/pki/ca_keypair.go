package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"

	"dormouse/actors/nodeenv"
	"dormouse/internal/util/pemfile"
	"dormouse/node/api"
	"dormouse/node/core/system"
)

// KeyPair is the stored form of a certificate chain that the cluster owns, together with its encrypted
// private key.
type KeyPair struct {
	Chain [][]byte `json:"chain"` // DER: the certificate, then its issuers
	Key   []byte   `json:"key"`   // PKCS#8, encrypted with the seal key
}

// NewKey generates an ECDSA private key on the curve P-256.
func NewKey() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

// SealKeyPair encrypts key, the private key of the first certificate in chain, and returns it with the
// chain as a KeyPair for storage.
func SealKeyPair(s nodeenv.Sealer, chain []*x509.Certificate, key crypto.Signer) (p KeyPair, err error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return p, fmt.Errorf("cannot store a key: %w", err)
	}
	for _, c := range chain {
		p.Chain = append(p.Chain, c.Raw)
	}
	p.Key = s.Seal(nil, der, p.associatedData())
	return p, nil
}

// associatedData returns the associated data for encrypting the private key. The associated data binds the
// ciphertext to the key's certificate.
func (p *KeyPair) associatedData() []byte {
	sum := sha256.Sum256(p.Chain[0])
	return append([]byte("private key\x00"), sum[:]...)
}

// Certificates parses and returns the stored certificate chain. It returns an error if the chain is
// empty.
func (p *KeyPair) Certificates() (chain []*x509.Certificate, err error) {
	if len(p.Chain) == 0 {
		return nil, errors.New("the stored key pair has no certificate")
	}
	for _, der := range p.Chain {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("cannot read a stored certificate: %w", err)
		}
		chain = append(chain, c)
	}
	return chain, nil
}

var errOtherSealKey = api.Refuse(api.ErrConflict, "The certificate's private key cannot be decrypted with this node's seal keys.")

// OpenKey decrypts and returns the private key. It returns api.ErrConflict if none of this node's keys
// for stored secrets (seal keys) can decrypt it.
func (p *KeyPair) OpenKey(s nodeenv.Sealer) (crypto.Signer, error) {
	der, err := s.Open(nil, p.Key, p.associatedData())
	if err != nil {
		return nil, errOtherSealKey
	}
	return pemfile.PrivateKey(der)
}

// sealedFields returns the private key. An unusable key does not hold up a rotation of the seal keys.
func (p *KeyPair) sealedFields() []system.SealedField {
	return []system.SealedField{{Value: &p.Key, Place: p.associatedData(), MayBeLost: true}}
}

// AuditView describes the certificate for the audit log, without the key.
func (p *KeyPair) AuditView() map[string]any {
	chain, err := p.Certificates()
	if err != nil {
		return map[string]any{}
	}
	return map[string]any{"subject": chain[0].Subject.String(), "notAfter": chain[0].NotAfter, "sha256": AuthorityFingerprint(chain[0])}
}

// AuthorityFingerprint returns the SHA-256 of a certificate in hex.
func AuthorityFingerprint(c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return hex.EncodeToString(sum[:])
}
