package pemfile

import (
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"slices"
)

// version2 is the DER encoding of the version field of a version 2 revocation list, which is the
// INTEGER 1.
var version2 = []byte{asn1.TagInteger, 1, 1}

// parseRevocationList parses a revocation list of version 1 or 2. "openssl ca -gencrl" writes version 1
// unless it is given extensions, but crypto/x509 accepts only version 2. So a version 1 list is parsed
// from a copy with the version field added. The result holds the original bytes, which the signature
// covers.
func parseRevocationList(der []byte) (*x509.RevocationList, error) {
	var signed struct{ Content, Algorithm, Signature asn1.RawValue }
	if rest, err := asn1.Unmarshal(der, &signed); err == nil && len(rest) > 0 { // crypto/x509 would ignore trailing data
		return nil, errors.New("x509: unexpected data after the DER encoding")
	} else if err != nil || len(signed.Content.Bytes) == 0 || signed.Content.Bytes[0] == asn1.TagInteger {
		return x509.ParseRevocationList(der)
	}
	original := signed.Content.FullBytes
	signed.Content.Bytes = slices.Concat(version2, signed.Content.Bytes)
	signed.Content.FullBytes = nil
	upgraded, err := asn1.Marshal(signed)
	if err != nil {
		return nil, err
	}
	list, err := x509.ParseRevocationList(upgraded)
	if err == nil {
		list.Raw = der
		list.RawTBSRevocationList = original
	}
	return list, err
}
