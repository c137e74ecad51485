package pemfile

import (
	"bytes"
	"crypto/elliptic"
	"errors"
	"slices"
)

// The beginnings of a SubjectPublicKeyInfo on P-256, up to the point (RFC 5480 section 2).
const (
	p256Algorithm    = "\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07"
	compressedHead   = "\x30\x39" + p256Algorithm + "\x03\x22\x00"
	uncompressedHead = "\x30\x59" + p256Algorithm + "\x03\x42\x00\x04"
)

// ErrCompressedKey is why crypto/x509 cannot read a certificate for which HasCompressedKey holds.
var ErrCompressedKey = errors.New("its key is a compressed point; issue it for the uncompressed form (openssl ec -conv_form uncompressed)")

// HasCompressedKey reports a compressed key on P-256 within DER.
func HasCompressedKey(der []byte) bool { return bytes.Contains(der, []byte(compressedHead)) }

// Uncompressed returns a SubjectPublicKeyInfo with a compressed point of P-256 in the uncompressed form,
// and all else as it is.
func Uncompressed(der []byte) []byte {
	if point, found := bytes.CutPrefix(der, []byte(compressedHead)); found {
		if x, y := elliptic.UnmarshalCompressed(elliptic.P256(), point); x != nil {
			return slices.Concat([]byte(uncompressedHead), x.FillBytes(make([]byte, 32)), y.FillBytes(make([]byte, 32)))
		}
	}
	return der
}
