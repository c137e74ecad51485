package pki

import (
	"context"
	"crypto/x509"
	"encoding/hex"
	"maps"
	"slices"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// revokedCA is the stored certificate of a revoked CA that is not among the tenant's trusted certificates. A revocation
// entry holds only hashes, so this record is needed to recognize the certificates that the CA has signed.
type revokedCA struct {
	DER []byte `json:"der"`
}

var revokedCAKind = system.NewKind("certificateOfRevokedCA", access.TenantAdmin, maxCertificates, func(r *revokedCA) error {
	_, err := x509.ParseCertificate(r.DER)
	return err
}).Showing(func(r *revokedCA) any {
	c, err := x509.ParseCertificate(r.DER)
	if err != nil {
		return nil
	}
	return map[string]any{"subject": c.Subject.String()}
}).KeptByRestore()

// revokedCAName returns the name of the revokedCA record for a certificate. All certificates of a CA share one record.
func revokedCAName(c *x509.Certificate) string {
	identity := identityOf(c)
	return hex.EncodeToString(identity[:])
}

// parseRevokedCAs fills t.revokedCAs from the stored records.
func (t *tenantTrust) parseRevokedCAs() error {
	for _, name := range slices.Sorted(maps.Keys(t.revokedRecords)) {
		c, err := x509.ParseCertificate(t.revokedRecords[name].Record.DER)
		if err != nil {
			return err
		}
		t.revokedCAs = append(t.revokedCAs, c)
	}
	return nil
}

// isRemembered reports whether the tenant has a revokedCA record with the subject and key of c.
func (t *tenantTrust) isRemembered(c *x509.Certificate) bool {
	_, found := t.revokedRecords[revokedCAName(c)]
	return found
}

// editsRemembering returns the edit that stores the revoked certificate c as a revokedCA. It returns no edit if c is a
// device's certificate, or if the record exists.
func (t *tenantTrust) editsRemembering(c *x509.Certificate) []system.Edit {
	if !canIssue(c) || t.isRemembered(c) {
		return nil
	}
	return []system.Edit{revokedCAKind.Storing(revokedCAName(c), revokedCA{c.Raw}, 0)}
}

// canIssue reports whether c is a CA. A root of version 1 has no extension that could say so.
func canIssue(c *x509.Certificate) bool { return c.IsCA || c.Version < 3 && isSelfIssued(c) }

// editsForgetting returns the edits that delete the revokedCA records of CAs that become trusted. From then on, the
// trusted certificate decides whether the CA is revoked.
func (t *tenantTrust) editsForgetting(added []*x509.Certificate) (edits []system.Edit) {
	for name, d := range t.revokedRecords {
		if slices.ContainsFunc(added, func(c *x509.Certificate) bool { return revokedCAName(c) == name }) {
			edits = append(edits, revokedCAKind.Removing(name, d.Revision))
		}
	}
	return edits
}

// revocationRequest is what one request revokes.
type revocationRequest struct {
	entries      []entry
	certificates []*x509.Certificate // the revoked certificates that the request has supplied in full
}

// revoke stores the revocations of a request, once the sender has confirmed any CAs that they might wrongly spare.
func (s *Service) revoke(ctx context.Context, by *access.Principal, r revocationRequest, consent api.Consent) (RevocationCount, error) {
	current, err := s.current()
	if err != nil {
		return RevocationCount{}, err
	}
	t := current.tenant(by.Tenant)
	var edits []system.Edit
	for _, c := range r.certificates {
		if len(t.certificatesOf(identityOf(c))) == 0 {
			edits = append(edits, t.editsRemembering(c)...)
		}
	}
	err = t.confirmRevocation(consent, r.entries, edits)
	if err != nil {
		return RevocationCount{}, err
	}
	count, err := s.addRevocations(ctx, by, r.entries)
	if err != nil || len(edits) == 0 {
		return count, err
	}
	return count, s.define(ctx, by, edits...)
}
