package pemfile

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// MaxChain is the maximum number of certificates in a chain.
const MaxChain = 10

// Certificates returns the certificates in data, in their original order and without duplicates. It
// ignores any keys in the input.
func Certificates(data []byte) ([]*x509.Certificate, error) {
	return readCertificates(data, x509.ParseCertificates)
}

// PresentedCertificates is like Certificates, but also accepts certificates with a compressed P-256
// key. Its results must not be stored; see ParsePresented.
func PresentedCertificates(data []byte) ([]*x509.Certificate, error) {
	return readCertificates(data, func(der []byte) ([]*x509.Certificate, error) {
		if c, err := ParsePresented(der); err == nil {
			return []*x509.Certificate{c}, nil
		}
		return x509.ParseCertificates(der)
	})
}

func readCertificates(data []byte, parse func(der []byte) ([]*x509.Certificate, error)) (all []*x509.Certificate, err error) {
	found, err := find(data, certificateLabel)
	seen := map[string]bool{}
	for i, der := range found {
		parsed, err := parse(der)
		if err != nil && HasCompressedKey(der) {
			return nil, fmt.Errorf("certificate %d cannot be used: %w", i+1, ErrCompressedKey)
		}
		if err != nil || len(parsed) == 0 {
			return nil, fmt.Errorf("certificate %d cannot be read: %s", i+1, describeParseError(err))
		}
		for _, c := range parsed {
			if !seen[string(c.Raw)] {
				seen[string(c.Raw)] = true
				all = append(all, c)
			}
		}
	}
	return all, err
}

// Chain parses the certificates in data, which may be in any order, and returns them with the leaf
// first. Each following certificate is the issuer of the previous one, judged by name and key
// identifier. Chain returns an error if the certificates do not form a single chain.
func Chain(data []byte) ([]*x509.Certificate, error) {
	rest, err := Certificates(data)
	if err != nil {
		return nil, err
	}
	if len(rest) > MaxChain {
		return nil, fmt.Errorf("the chain has %d certificates, but the limit is %d", len(rest), MaxChain)
	}
	if slices.ContainsFunc(rest, func(c *x509.Certificate) bool { return c.SerialNumber.Sign() < 0 }) {
		return nil, errors.New("a certificate with a negative serial number cannot be stored") // earlier releases cannot parse such a certificate
	}
	next := max(0, slices.IndexFunc(rest, func(issuer *x509.Certificate) bool {
		return !slices.ContainsFunc(rest, func(c *x509.Certificate) bool { return c != issuer && namesIssuer(c, issuer) })
	}))
	var chain []*x509.Certificate
	for next >= 0 {
		last := rest[next]
		chain = append(chain, last)
		rest = slices.Delete(rest, next, next+1)
		next = slices.IndexFunc(rest, func(issuer *x509.Certificate) bool { return namesIssuer(last, issuer) })
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("the certificates do not form a single chain: %q is not an issuer of %q", rest[0].Subject, chain[0].Subject)
	}
	return chain, nil
}

func namesIssuer(c, issuer *x509.Certificate) bool {
	sameKey := len(c.AuthorityKeyId) == 0 || len(issuer.SubjectKeyId) == 0 || bytes.Equal(c.AuthorityKeyId, issuer.SubjectKeyId)
	return sameKey && bytes.Equal(c.RawIssuer, issuer.RawSubject)
}

// PrivateKey parses the single private key in data, which may be in SEC1, PKCS#8 or PKCS#1 format. It
// ignores any certificates in the input.
func PrivateKey(data []byte) (crypto.Signer, error) {
	der, err := findOne(data, privateKeyLabel)
	if err != nil {
		return nil, err
	}
	return parsePrivateKey(der)
}

func parsePrivateKey(der []byte) (crypto.Signer, error) {
	parsed, err := x509.ParsePKCS8PrivateKey(der)
	if key, signs := parsed.(crypto.Signer); signs {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, nil
	} else if strings.Contains(err.Error(), "unknown elliptic curve") {
		return nil, errUnknownCurve
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	if err != nil && strings.Contains(err.Error(), "unknown elliptic curve") {
		return nil, errUnknownCurve
	}
	return nil, errors.New("the private key is damaged, or is not a signing key")
}

var errUnknownCurve = errors.New("the key's curve is missing or unknown; LwM2M requires P-256 (prime256v1)")

// PublicKey parses the single public key in data. It also returns the key's SubjectPublicKeyInfo in
// DER, with a P-256 point in uncompressed form.
func PublicKey(data []byte) (key crypto.PublicKey, der []byte, err error) {
	if der, err = findOne(data, publicKeyLabel); err != nil {
		return nil, nil, err
	}
	der = Uncompressed(der)
	if key, err = x509.ParsePKIXPublicKey(der); err != nil {
		return nil, nil, fmt.Errorf("the public key cannot be read: %s", describeParseError(err))
	}
	return key, der, nil
}

// Request parses the single certificate signing request (PKCS#10) in data.
func Request(data []byte) (*x509.CertificateRequest, error) {
	der, err := findOne(data, requestLabel)
	if err != nil {
		return nil, err
	}
	request, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, fmt.Errorf("the certificate request cannot be read: %s", describeParseError(err))
	}
	return request, nil
}

// RevocationLists parses all certificate revocation lists in data.
func RevocationLists(data []byte) (lists []*x509.RevocationList, err error) {
	found, err := find(data, revocationLabel)
	for i, der := range found {
		list, err := parseRevocationList(der)
		if err != nil {
			return nil, fmt.Errorf("revocation list %d cannot be read: %s", i+1, describeParseError(err))
		}
		lists = append(lists, list)
	}
	return lists, err
}

// describeParseError converts an error from crypto/x509 into a text for the user. Errors from encoding/asn1 print Go
// data structures, so they are replaced by a general message.
func describeParseError(err error) string {
	if err != nil {
		if text, plain := strings.CutPrefix(err.Error(), "x509: "); plain {
			return text
		}
	}
	return "the data is damaged or truncated"
}

// RequireP256 returns an error unless key is an ECDSA key on the curve P-256, which LwM2M requires.
func RequireP256(key crypto.PublicKey) error {
	kind := "of an unknown type"
	switch key := key.(type) {
	case *ecdsa.PublicKey:
		if key.Curve == elliptic.P256() {
			return nil
		}
		kind = "on the curve " + key.Curve.Params().Name
	case *rsa.PublicKey:
		kind = "RSA"
	case ed25519.PublicKey:
		kind = "Ed25519"
	}
	return fmt.Errorf("the key is %s, but LwM2M requires the curve P-256 (prime256v1)", kind)
}

// Matches reports whether a private key belongs to a public key.
func Matches(private crypto.Signer, public crypto.PublicKey) bool {
	own, comparable := private.Public().(interface{ Equal(crypto.PublicKey) bool })
	return comparable && own.Equal(public)
}

// Encode returns the certificates as concatenated PEM blocks.
func Encode(certificates ...*x509.Certificate) string {
	var text []byte
	for _, c := range certificates {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: certificateLabel, Bytes: c.Raw})...)
	}
	return string(text)
}
