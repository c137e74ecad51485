package pki

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/textfile"
	"dormouse/internal/util/pemfile"
	"dormouse/node/api/access"
)

// MaxFile is the maximum size of an uploaded revocation file, in bytes.
const MaxFile = pemfile.MaxSize

// reasonRemoveFromCRL is the reason code with which a delta CRL states that a certificate is not
// revoked (RFC 5280 section 5.3.1).
const reasonRemoveFromCRL = 8

// certificateIssuer is the OID of the extension that marks the entries of an indirect CRL (RFC 5280
// section 5.3.3).
var certificateIssuer = asn1.ObjectIdentifier{2, 5, 29, 29}

// RevokeAndCount permanently revokes all certificates that a file identifies, and returns how many were
// newly and already revoked. It rejects the whole file if any part is invalid. The file has one of
// these formats:
//
//   - X.509 revocation lists and certificates, each signed by a trusted CA or by an intermediate CA
//     that is also in the file
//   - Cumulocity IoT's CSV format, with a serial number in hex and an optional date on each line
func (s *Service) RevokeAndCount(ctx context.Context, by *access.Principal, file []byte, consent ...string) (RevocationCount, error) {
	current, err := s.current()
	if err != nil {
		return RevocationCount{}, err
	}
	r, err := current.tenant(by.Tenant).requestOfFile(file)
	if err != nil {
		return RevocationCount{}, err
	}
	return s.revoke(ctx, by, r, consent)
}

// requestOfFile detects the format of an uploaded revocation file, and returns what the file revokes.
func (t *tenantTrust) requestOfFile(file []byte) (r revocationRequest, err error) {
	lists, notLists := pemfile.RevocationLists(file)
	certificates, notCertificates := pemfile.PresentedCertificates(file)
	text, notText := pemfile.Text(file)
	isDER := len(file) > 1 && file[0] == 0x30 && file[1] > 0x80
	switch isNeither := notLists != nil && notCertificates != nil; {
	case notText != nil && bytes.Contains(file, []byte("-----BEGIN")):
		return r, unprocessable("The file cannot be used: %v. If it contains both binary data and PEM blocks, send them as separate files.", notText)
	case isNeither && !isDER && !strings.Contains(text, "-----"):
		list, _, err := parseSerialFile(file)
		if err != nil {
			return r, err
		}
		entries, err := entriesOfSerials(list)
		return revocationRequest{entries: append(entries, decimalEntries(list)...)}, err
	case notCertificates != nil && strings.Contains(text, "CERTIFICATE-----"):
		return r, unprocessable("The file cannot be used: %v.", notCertificates)
	case isNeither, notLists != nil && strings.Contains(text, "X509 CRL-----"):
		return r, unprocessable("The file is not a usable revocation list or certificate: %v.", notLists)
	case len(certificates) > pemfile.MaxChain:
		return r, unprocessable("The file has %d certificates, but the limit is %d. Send a revocation list or serial numbers instead.", len(certificates), pemfile.MaxChain)
	}
	if err := checkRestOfPEM(text); err != nil {
		return r, err
	}
	return t.requestOfSigned(lists, certificates)
}

var (
	pemBlock = regexp.MustCompile(`(?s)-----BEGIN ([A-Z0-9 ]+)-----.*?-----END [A-Z0-9 ]+-----`)
	// usualLabel matches the PEM block labels that are expected in a revocation file: certificates and CRLs,
	// which are read, and keys, which are often stored in the same file as their certificate.
	usualLabel = regexp.MustCompile(`(CERTIFICATE|^X509 CRL|PRIVATE KEY|^EC PARAMETERS)$`)
)

// checkRestOfPEM returns an error if an uploaded PEM revocation file has content that would be ignored
// although the user may have meant to revoke it, such as unsupported blocks or bare serial numbers. Comments
// and the indented output of "openssl x509 -text" are allowed.
func checkRestOfPEM(text string) error {
	blocks := pemBlock.FindAllStringSubmatch(text, -1)
	if len(blocks) == 0 {
		return nil
	}
	for _, block := range blocks {
		if !usualLabel.MatchString(block[1]) {
			return unprocessable("The file contains a PEM block of the type %s, which cannot be revoked.", block[1])
		}
	}
	for line := range strings.Lines(pemBlock.ReplaceAllString(text, "\n")) {
		if strings.ContainsFunc(line, func(r rune) bool { return r < '\t' }) {
			return unprocessable("The file contains both binary data and PEM blocks. Send them as separate files.")
		}
		first, _ := splitSerialLine(line)
		first, _, _ = strings.Cut(first, " ")
		if _, err := parseSerial(first); err == nil && !strings.HasPrefix(line, "    ") {
			return unprocessable("The file contains the serial number %q as well as PEM blocks. Send serial numbers and PEM blocks separately.", first)
		}
	}
	return nil
}

// requestOfSigned returns the revocations for the CRLs and certificates in an uploaded file. A
// certificate that signed another item in the file serves only as an issuer, and is not revoked.
func (t *tenantTrust) requestOfSigned(lists []*x509.RevocationList, certificates []*x509.Certificate) (r revocationRequest, err error) {
	var entries []entry
	signers := t.signersWith(certificates)
	isIssuer := map[caIdentity]bool{}
	for _, list := range lists {
		signer, err := signerOf(list, signers)
		if err != nil {
			return r, err
		}
		isIssuer[identityOf(signer)] = true
		issuer := certificateID{serialName{issuer: hashIssuer(signer.RawSubject)}, hashIssuer(signer.RawSubjectPublicKeyInfo)}
		for _, e := range list.RevokedCertificateEntries {
			if slices.ContainsFunc(e.Extensions, func(x pkix.Extension) bool { return x.Id.Equal(certificateIssuer) }) {
				return r, unprocessable("The revocation list from %.200q is an indirect CRL, which lists certificates of other CAs. Indirect CRLs are not supported.", list.Issuer)
			}
			if e.ReasonCode != reasonRemoveFromCRL {
				entries = append(entries, newEntry(e.SerialNumber, e.RevocationTime).restrictedToIssuer(issuer, signer.Subject))
			}
		}
	}
	for _, c := range certificates {
		if issuer := findIssuer(c, certificates); issuer != nil && identityOf(issuer) != identityOf(c) {
			isIssuer[identityOf(issuer)] = true
		}
	}
	certificates = slices.DeleteFunc(certificates, func(c *x509.Certificate) bool { return isIssuer[identityOf(c)] })
	if len(lists)+len(certificates) == 0 {
		return r, unprocessable("Cannot tell which certificate to revoke, because the certificates in the file have signed each other. " +
			"Send only the certificate to revoke.")
	}
	for _, c := range certificates {
		issuer := findIssuer(c, signers)
		isTrusted := slices.ContainsFunc(t.certificates, c.Equal)
		switch {
		case (c.IsCA || isTrusted) && len(lists)+len(certificates) > 1:
			return r, unprocessable("The file contains the CA %.200q, which has not signed anything else in the file. To revoke that CA, send it in a separate file.", c.Subject)
		case issuer == nil && !isTrusted:
			return r, unprocessable("The certificate %.200q is not signed by a trusted CA. "+
				"If its issuer %.200q is an intermediate CA, add the issuer's certificate to the same PEM file.", c.Subject, c.Issuer)
		}
		entries = append(entries, newEntry(c.SerialNumber, time.Time{}).restrictedToIssuer(revocationID(c, certificateIDOf(c, issuer)), c.Issuer))
	}
	return revocationRequest{entries, certificates}, nil
}

// signersWith returns the certificates that may have signed the items in an uploaded revocation file: the
// tenant's trusted certificates, and the file's intermediate CAs that chain up to them. Disabled and expired
// CAs are included, because they may be enabled or renewed later.
func (t *tenantTrust) signersWith(file []*x509.Certificate) []*x509.Certificate {
	signers := slices.Clone(t.certificates)
	for i := 0; i < len(signers); i++ {
		for _, c := range file {
			if c.IsCA && !slices.Contains(signers, c) && isSignedBy(c, signers[i]) {
				signers = append(signers, c)
			}
		}
	}
	return signers
}

// signerOf returns the candidate certificate that signed a revocation list, or an error for the API if
// none of the candidates did.
func signerOf(list *x509.RevocationList, candidates []*x509.Certificate) (*x509.Certificate, error) {
	refusal := unprocessable("The revocation list was issued by %.200q, which is not a trusted certificate. "+
		"If the issuer is an intermediate CA, add its certificate to the same PEM file.", list.Issuer)
	for _, c := range candidates {
		if c.Subject.String() != list.Issuer.String() {
			continue
		}
		err := list.CheckSignatureFrom(c)
		if err == nil {
			return c, nil
		}
		refusal = unprocessable("The signature of the revocation list cannot be verified with the trusted certificate %.200q: %s.", c.Subject, strings.TrimPrefix(err.Error(), "x509: "))
	}
	return nil, refusal
}

// serialHeader matches the header line of a CSV file of serial numbers, with its two cells joined by a
// comma.
var serialHeader = regexp.MustCompile(`(?i)^serials?[ _-]*(no\.?|numbers?)?[ _-]*(in)?[ _-]*(hex)?,\D*$`)

func splitSerialLine(line string) (serial, date string) {
	cells := strings.Split(strings.NewReplacer(";", ",", "\t", ",", `"`, " ").Replace(line), ",")
	return strings.TrimSpace(cells[0]), strings.TrimSpace(strings.Join(cells[1:], " "))
}

// parseSerialFile parses a CSV file in which each line has a serial number and an optional date. The
// file may begin with a header line. saysHex reports whether the header declares the numbers to be hex.
func parseSerialFile(file []byte) (list []Revocation, saysHex bool, err error) {
	text, err := textfile.Decode(file)
	if err != nil {
		return nil, false, unprocessable("The file cannot be read, because %v.", err)
	}
	for i, line := range strings.Split(string(text), "\n") {
		serial, date := splitSerialLine(line)
		if len(list) == 0 && serialHeader.MatchString(serial+","+date) || serial == "" && date == "" {
			saysHex = saysHex || strings.HasSuffix(strings.ToLower(serial), "hex")
			continue
		}
		_, err := parseSerial(serial)
		if err != nil {
			return nil, false, unprocessable("Line %d: %v.", i+1, err)
		}
		r := Revocation{Serial: serial}
		if date != "" {
			if r.Date.Time, err = time.Parse(time.RFC3339, date); err != nil {
				return nil, false, unprocessable("Line %d: %.40q is not a valid timestamp such as 2026-01-11T16:12:36.288Z.", i+1, date)
			}
		}
		list = append(list, r)
	}
	return list, saysHex, nil
}

// EncodeRevocations encodes revocations as an X.509 revocation list in DER, for clients of the
// Cumulocity IoT API. The serial numbers may belong to many CAs, so the list is signed with a throwaway
// key.
func EncodeRevocations(tenant string, list []Revocation) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	template := &x509.RevocationList{Number: big.NewInt(int64(len(list))), ThisUpdate: now, NextUpdate: now.AddDate(0, 0, 1)}
	for _, r := range list {
		serial, err := parseSerial(r.Serial)
		if err != nil {
			return nil, err
		}
		template.RevokedCertificateEntries = append(template.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: serial, RevocationTime: r.Date.Time})
	}
	issuer := &x509.Certificate{Subject: pkix.Name{CommonName: tenant}, KeyUsage: x509.KeyUsageCRLSign, SubjectKeyId: []byte{0}}
	return x509.CreateRevocationList(rand.Reader, template, issuer, key)
}
