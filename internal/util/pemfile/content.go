package pemfile

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
)

// The PEM labels defined by RFC 7468, and those that OpenSSL adds.
const (
	certificateLabel  = "CERTIFICATE"
	privateKeyLabel   = "PRIVATE KEY"
	encryptedKeyLabel = "ENCRYPTED PRIVATE KEY"
	publicKeyLabel    = "PUBLIC KEY"
	requestLabel      = "CERTIFICATE REQUEST"
	revocationLabel   = "X509 CRL"
	pkcs7Label        = "PKCS7"
	pkcs12Label       = "PKCS12"
)

var synonyms = map[string]string{
	"X509 CERTIFICATE": certificateLabel, "TRUSTED CERTIFICATE": certificateLabel,
	"EC PRIVATE KEY": privateKeyLabel, "RSA PRIVATE KEY": privateKeyLabel,
	"NEW CERTIFICATE REQUEST": requestLabel,
}

// descriptions maps a PEM label to a description of its contents, for error messages about input of the
// wrong kind.
var descriptions = map[string]string{
	certificateLabel:      "a certificate",
	privateKeyLabel:       "a private key",
	encryptedKeyLabel:     "an encrypted private key",
	publicKeyLabel:        "a public key",
	requestLabel:          "a certificate request, which a CA must sign first",
	revocationLabel:       "a revocation list",
	pkcs7Label:            "PKCS#7; convert it with: openssl pkcs7 -print_certs -in FILE (add -inform DER for a binary file)",
	pkcs12Label:           "PKCS#12; convert it with: openssl pkcs12 -in FILE -nodes",
	"OPENSSH PRIVATE KEY": "an OpenSSH key",
}

// readLabelled splits the input into blocks like readBlocks, and gives each block the canonical label
// for its kind of content. The label stays empty for DER that cannot be identified.
func readLabelled(data []byte) ([]block, error) {
	blocks, err := readBlocks(data)
	for i, b := range blocks {
		if b.label == "TRUSTED CERTIFICATE" { // OpenSSL appends its trust settings to the certificate
			var certificate asn1.RawValue
			if _, err := asn1.Unmarshal(b.der, &certificate); err == nil {
				blocks[i].der = certificate.FullBytes
			}
		}
		if label, found := synonyms[b.label]; found {
			blocks[i].label = label
		} else if b.label == "" {
			blocks[i].label = guessLabel(b.der)
		}
	}
	return blocks, err
}

// The DER encodings of object identifiers under 1.2.840.113549.1 (PKCS).
var (
	oidData       = []byte{6, 9, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 7, 1}
	oidSignedData = []byte{6, 9, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 7, 2}
	oidPBES2      = []byte{6, 9, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 5, 13}
)

// guessLabel returns the PEM label that matches the contents of der, or "" if it does not recognize
// them.
func guessLabel(der []byte) string {
	head := der[:min(len(der), 32)]
	switch {
	case succeeds(x509.ParseCertificates(der)), succeeds(ParsePresented(der)):
		return certificateLabel
	case succeeds(parsePrivateKey(der)):
		return privateKeyLabel
	case succeeds(x509.ParsePKIXPublicKey(Uncompressed(der))):
		return publicKeyLabel
	case succeeds(x509.ParseCertificateRequest(der)):
		return requestLabel
	case succeeds(parseRevocationList(der)):
		return revocationLabel
	case bytes.Contains(head, oidSignedData):
		return pkcs7Label
	case bytes.Contains(head, oidData):
		return pkcs12Label
	case bytes.Contains(head, oidPBES2):
		return encryptedKeyLabel
	}
	return ""
}

func succeeds[T any](_ T, err error) bool { return err == nil }

// find returns the DER bytes of all PEM blocks in data that have the given label. Raw DER input of an
// unrecognized kind counts as a match too, so that the caller's parser can report what is wrong with it. If
// nothing matches, the error describes what the input contains instead.
func find(data []byte, label string) (found [][]byte, err error) {
	blocks, err := readLabelled(data)
	if err != nil {
		return nil, err
	}
	for _, b := range blocks {
		if b.label == label || b.label == "" {
			found = append(found, b.der)
		}
		if b.label == encryptedKeyLabel && label == privateKeyLabel {
			return nil, errEncrypted
		}
	}
	if len(found) > 0 {
		return found, nil
	}
	for _, b := range blocks {
		if is, known := descriptions[b.label]; known {
			return nil, fmt.Errorf("expected %s, but the input is %s", shortDescription(label), is)
		}
	}
	return nil, fmt.Errorf("expected %s, but the input is %s", shortDescription(label), blocks[0].label)
}

func shortDescription(label string) string {
	if label == requestLabel {
		return "a certificate request"
	}
	return descriptions[label]
}

// findOne returns the DER of the only block with the given label. It returns an error if the input has
// no such block, or more than one.
func findOne(data []byte, label string) ([]byte, error) {
	found, err := find(data, label)
	if err != nil {
		return nil, err
	}
	if len(found) > 1 {
		return nil, errors.New("the input has more than one -----BEGIN " + label + "----- block")
	}
	return found[0], nil
}
