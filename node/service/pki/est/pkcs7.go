package est

import (
	"crypto/x509"
	"encoding/asn1"
)

var (
	oidData       = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
	oidSignedData = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 2}
)

// signedData is the SignedData structure of RFC 5652 section 5.1. It is used without content and
// signers, to carry only certificates (RFC 5272 section 4.1).
type signedData struct {
	Version          int
	DigestAlgorithms []asn1.RawValue `asn1:"set"`
	Content          struct{ Type asn1.ObjectIdentifier }
	Certificates     []asn1.RawValue `asn1:"set,tag:0"`
	Signers          []asn1.RawValue `asn1:"set"`
}

// certsOnly encodes certificates as a certificates-only PKCS#7 message in DER.
func certsOnly(certificates []*x509.Certificate) []byte {
	data := signedData{Version: 1}
	for _, c := range certificates {
		data.Certificates = append(data.Certificates, asn1.RawValue{FullBytes: c.Raw})
	}
	data.Content.Type = oidData
	der, err := asn1.Marshal(struct {
		Type    asn1.ObjectIdentifier
		Content signedData `asn1:"explicit,tag:0"`
	}{oidSignedData, data})
	if err != nil {
		panic("est: " + err.Error()) // cannot happen, because the structure is fixed
	}
	return der
}
