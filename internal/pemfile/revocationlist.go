package pemfile

import (
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"slices"
)

// version2 is the first field of a revocation list of version 2: the INTEGER 1.
var version2 = []byte{asn1.TagInteger, 1, 1}

// parseRevocationList also reads a list of version 1, which "openssl ca -gencrl" writes unless it is given
// extensions. crypto/x509 reads only version 2, so it gets a copy with that version. The result has the
// original bytes, over which the signature was made.
func parseRevocationList(der []byte) (*x509.RevocationList, error) {
	var signed struct{ Content, Algorithm, Signature asn1.RawValue }
	if rest, err := asn1.Unmarshal(der, &signed); err == nil && len(rest) > 0 { // crypto/x509 would ignore it
		return nil, errors.New("x509: other data follows its DER")
	} else if err != nil || len(signed.Content.Bytes) == 0 || signed.Content.Bytes[0] == asn1.TagInteger {
		return x509.ParseRevocationList(der)
	}
	original := signed.Content.FullBytes
	signed.Content.Bytes, signed.Content.FullBytes = slices.Concat(version2, signed.Content.Bytes), nil
	upgraded, err := asn1.Marshal(signed)
	if err != nil {
		return nil, err
	}
	list, err := x509.ParseRevocationList(upgraded)
	if err == nil {
		list.Raw, list.RawTBSRevocationList = der, original
	}
	return list, err
}
