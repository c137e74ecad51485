package trust

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"io"
	"math/big"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/provision"
	"dormouse/internal/pemfile"
)

// MaxFile bounds a file of revocations, in bytes.
const MaxFile = pemfile.MaxSize

// reasonRemoveFromCRL marks an entry of a delta list that is not revoked (RFC 5280 section 5.3.1).
const reasonRemoveFromCRL = 8

// certificateIssuer marks the entries of an indirect list (RFC 5280 section 5.3.3).
var certificateIssuer = asn1.ObjectIdentifier{2, 5, 29, 29}

// RevokeFile revokes what a file names, for good. The file is one of these:
//   - X.509 revocation lists, each signed by a trusted CA, or by an intermediate CA that is in the file too
//   - one certificate
//   - the platform's CSV: a serial number in hex and optionally a date on each line
func (s *Service) RevokeFile(ctx context.Context, by *access.Principal, file []byte) error {
	lists, notLists := pemfile.RevocationLists(file)
	certificates, notCertificates := pemfile.Certificates(file)
	switch isDER := len(file) > 1 && file[0] == 0x30 && file[1] > 0x80; {
	case notLists == nil:
		return s.revokeLists(ctx, by, lists, certificates)
	case bytes.Contains(file, []byte("X509 CRL")), notCertificates != nil && (isDER || bytes.Contains(file, []byte("-----"))):
		return unprocessable("The file is neither a revocation list nor a certificate that can be used: %v.", notLists)
	case len(certificates) > 1:
		return unprocessable("The file has %d certificates. Send only the one to revoke, so that its CA is not revoked with it.", len(certificates))
	case notCertificates == nil:
		c := certificates[0]
		return s.addRevocations(ctx, by, []entry{newEntry(c.SerialNumber, time.Time{}, c.RawIssuer, c.Issuer.String())})
	}
	list, err := parseSerialFile(file)
	if err != nil {
		return err
	}
	return s.Revoke(ctx, by, list)
}

func (s *Service) revokeLists(ctx context.Context, by *access.Principal, lists []*x509.RevocationList, intermediates []*x509.Certificate) error {
	current, err := s.current()
	if err != nil {
		return err
	}
	var entries []entry
	for _, list := range lists {
		signer, err := current.tenant(by.Tenant).signerOf(list, intermediates)
		if err != nil {
			return err
		}
		for _, e := range list.RevokedCertificateEntries {
			if slices.ContainsFunc(e.Extensions, func(x pkix.Extension) bool { return x.Id.Equal(certificateIssuer) }) {
				return unprocessable("The revocation list of %.200q is indirect: it names certificates of other CAs.", list.Issuer)
			}
			if e.ReasonCode != reasonRemoveFromCRL {
				entries = append(entries, newEntry(e.SerialNumber, e.RevocationTime, signer.RawSubject, signer.Subject.String()))
			}
		}
	}
	return s.addRevocations(ctx, by, entries)
}

// signerOf returns the certificate that has signed a list: one of the tenant's, or an intermediate under them.
func (t *tenantTrust) signerOf(list *x509.RevocationList, intermediates []*x509.Certificate) (*x509.Certificate, error) {
	var candidates []*x509.Certificate
	for _, a := range t.authorities {
		candidates = append(candidates, a.cert)
	}
	intermediates = intermediates[:min(len(intermediates), pemfile.MaxChain)]
	for _, c := range intermediates {
		if _, err := verifyChain(append([]*x509.Certificate{c}, intermediates...), t.enabled, time.Now(), x509.ExtKeyUsageAny); err == nil {
			candidates = append(candidates, c)
		}
	}
	refusal := unprocessable("The revocation list is from %.200q, which is no trusted certificate. If that is an intermediate CA, put its certificate into the same PEM file.", list.Issuer)
	for _, c := range candidates {
		if c.Subject.String() != list.Issuer.String() {
			continue
		}
		err := list.CheckSignatureFrom(c)
		if err == nil {
			return c, nil
		}
		refusal = unprocessable("The signature of the revocation list is not that of the trusted certificate %.200q: %s.", c.Subject, strings.TrimPrefix(err.Error(), "x509: "))
	}
	return nil, refusal
}

// parseSerialFile reads lines of a serial number and an optional date, below an optional header.
func parseSerialFile(file []byte) (list []Revocation, err error) {
	text, _ := io.ReadAll(provision.Decode(bytes.NewReader(file))) // it reads from memory
	for i, line := range strings.Split(strings.TrimPrefix(string(text), "\ufeff"), "\n") {
		cells := strings.Split(strings.NewReplacer(";", ",", "\t", ",", `"`, "").Replace(line), ",")
		serial, date := strings.TrimSpace(cells[0]), strings.TrimSpace(strings.Join(cells[1:], " "))
		_, err := parseSerial(serial)
		isHeader := len(list) == 0 && err != nil && strings.HasPrefix(strings.ToLower(serial), "serial") && !strings.Contains(serial, "=")
		if isHeader || serial == "" && date == "" {
			continue
		}
		if err != nil {
			return nil, unprocessable("Line %d: %v.", i+1, err)
		}
		r := Revocation{Serial: serial}
		if date != "" {
			if r.Date.Time, err = time.Parse(time.RFC3339, date); err != nil {
				return nil, unprocessable("Line %d: %.40q is no date like 2026-01-11T16:12:36.288Z.", i+1, date)
			}
		}
		list = append(list, r)
	}
	return list, nil
}

// EncodeRevocations returns revocations as an X.509 list in DER, for the platform's clients. The serials
// are of many CAs, so it is signed with a key that is thrown away.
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
