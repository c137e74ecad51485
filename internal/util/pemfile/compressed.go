package pemfile

import (
	"bytes"
	"crypto/elliptic"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"slices"
)

// The DER prefixes of a P-256 SubjectPublicKeyInfo, up to the curve point (RFC 5480 section 2).
const (
	p256Algorithm    = "\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07"
	compressedHead   = "\x30\x39" + p256Algorithm + "\x03\x22\x00"
	uncompressedHead = "\x30\x59" + p256Algorithm + "\x03\x42\x00\x04"
)

// ErrCompressedKey explains that a certificate cannot be used because its public key is a compressed
// point, which crypto/x509 cannot parse. See HasCompressedKey.
var ErrCompressedKey = errors.New("the certificate's public key is a compressed point, which is accepted only in a handshake; " +
	"issue the certificate with the uncompressed key (openssl ec -conv_form uncompressed)")

// HasCompressedKey reports whether the DER data contains a P-256 public key in compressed form.
func HasCompressedKey(der []byte) bool { return bytes.Contains(der, []byte(compressedHead)) }

// ParsePresented parses a certificate that a device presents in a handshake. Unlike crypto/x509, it
// accepts a compressed P-256 key. In that case, RawSubjectPublicKeyInfo holds the uncompressed form,
// while Raw holds the original bytes. crypto/x509 cannot parse those bytes, so they must not be stored.
func ParsePresented(der []byte) (*x509.Certificate, error) {
	c, err := x509.ParseCertificate(der)
	if err == nil || !HasCompressedKey(der) {
		return c, err
	}
	var signed struct{ Content, Algorithm, Signature asn1.RawValue }
	var fields []asn1.RawValue
	if rest, err := asn1.Unmarshal(der, &signed); err != nil || len(rest) > 0 || !succeeds(asn1.Unmarshal(signed.Content.FullBytes, &fields)) {
		return nil, errors.New("x509: malformed certificate")
	}
	original := signed.Content.FullBytes
	signed.Content.Bytes = nil
	signed.Content.FullBytes = nil
	for _, field := range fields {
		signed.Content.Bytes = append(signed.Content.Bytes, Uncompressed(field.FullBytes)...)
	}
	readable, err := asn1.Marshal(signed)
	if err != nil {
		return nil, err
	}
	c, err = x509.ParseCertificate(readable)
	if err == nil {
		c.Raw = der
		c.RawTBSCertificate = original
	}
	return c, err
}

// Uncompressed converts a SubjectPublicKeyInfo with a compressed P-256 point to the uncompressed form.
// It returns any other input unchanged.
func Uncompressed(der []byte) []byte {
	if point, found := bytes.CutPrefix(der, []byte(compressedHead)); found {
		if x, y := elliptic.UnmarshalCompressed(elliptic.P256(), point); x != nil {
			return slices.Concat([]byte(uncompressedHead), x.FillBytes(make([]byte, 32)), y.FillBytes(make([]byte, 32)))
		}
	}
	return der
}
