package pki

import (
	"context"
	"crypto/x509"
	"errors"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/transport/refusals"
)

// A tenant's own CA consists of two definitions that always change together: its key pair in
// the AuthorityStore, and a trusted certificate that is marked as Own. A device in the security mode
// EST is accepted only with a certificate from this CA.

// OwnCAPath is the API path of the CA that dormouse operates for the caller's tenant.
const OwnCAPath = "/certificate-authority"

// ownCAYears is the validity period of a tenant's own CA, in years. The period is long because a
// renewal keeps the same key, so frequent renewals would not improve security.
const ownCAYears = 20

func (s *Service) authorities() AuthorityStore { return AuthorityStore{Group: s.o.Group, Env: s.o.Env} }

// CreateOwnCA creates a CA for the caller's tenant and adds it to the tenant's trusted certificates. It
// returns api.ErrConflict if the tenant already has its own CA.
func (s *Service) CreateOwnCA(ctx context.Context, by *access.Principal) (Certificate, error) {
	if old, err := s.authorities().Get(by.Tenant, DeviceCA); err != nil {
		return Certificate{}, err
	} else if old != nil {
		return Certificate{}, api.Refuse(api.ErrConflict, "The tenant already has its own CA, with the fingerprint %s.", Fingerprint(old.Certificate))
	}
	now := time.Now()
	made, err := s.authorities().New(DeviceCA, by.Tenant+" devices", now, now.AddDate(ownCAYears, 0, 0))
	if err != nil {
		return Certificate{}, err
	}
	r := record{Name: defaultName(made.Certificate), Own: true}
	r.markProven(now)
	return s.storeOwnCA(ctx, by, made, r)
}

// RenewOwnCA replaces the certificate of the tenant's own CA with one that expires later. The CA keeps
// its name and key, so existing device certificates and sessions stay valid.
func (s *Service) RenewOwnCA(ctx context.Context, by *access.Principal) (Certificate, error) {
	old, err := s.authorities().Get(by.Tenant, DeviceCA)
	if err != nil {
		return Certificate{}, err
	} else if old == nil {
		return Certificate{}, api.Refuse(api.ErrNotFound, "There is no CA to renew because the tenant does not have its own CA.")
	}
	_, trusted, err := s.lookUp(by.Tenant, Fingerprint(old.Certificate))
	if err != nil {
		return Certificate{}, err
	} else if trusted.revoked {
		return Certificate{}, api.Refuse(api.ErrConflict, "The tenant's own CA is revoked and cannot be renewed. Remove it, and create a new CA.")
	}
	renewed, err := old.Renewed(time.Now().AddDate(ownCAYears, 0, 0))
	if err != nil {
		return Certificate{}, err
	}
	return s.storeOwnCA(ctx, by, renewed, trusted.record, certificateKind.Removing(trusted.fingerprint, trusted.revision))
}

func (s *Service) storeOwnCA(ctx context.Context, by *access.Principal, a *Authority, r record, also ...system.Edit) (Certificate, error) {
	r.DER = a.Certificate.Raw
	fingerprint := Fingerprint(a.Certificate)
	if err := s.define(ctx, by, append(also, a.Edit(), certificateKind.Creating(fingerprint, r))...); err != nil {
		return Certificate{}, err
	}
	return s.Get(by.Tenant, fingerprint)
}

// EnsureOwnCA returns the CA that dormouse operates for a tenant, and creates the CA if necessary. The result
// trusted is false if the CA is disabled, revoked or expired, in which case the certificates that it issues
// would be rejected.
func (s *Service) EnsureOwnCA(ctx context.Context, tenant string) (own *Authority, trusted bool, err error) {
	own, err = s.authorities().Get(tenant, DeviceCA)
	if own == nil && err == nil {
		_, failed := s.CreateOwnCA(ctx, system.NodeIn(tenant))
		own, err = s.authorities().Get(tenant, DeviceCA)
		if own == nil && err == nil { // creation may fail because another request created the CA first
			err = errors.Join(errors.New("the tenant's own CA cannot be created at the moment"), failed)
		}
	}
	if err != nil {
		return nil, false, err
	}
	_, a, err := s.lookUp(tenant, Fingerprint(own.Certificate))
	return own, err == nil && !a.Disabled && !a.revoked && time.Now().Before(a.cert.NotAfter), err
}

// IsRevoked reports whether a tenant has revoked a certificate that one of its CAs has issued.
func (s *Service) IsRevoked(tenant string, c *x509.Certificate) (bool, error) {
	current, err := s.current()
	_, _, refused := current.tenant(tenant).verify([]*x509.Certificate{c}, time.Now())
	return refused != nil && refused.Cause == refusals.Revoked, err
}

// removeOwnCA deletes the certificate and the private key of the CA that dormouse operates for a tenant, in
// one transaction. The caller passes the edits that remove the certificate.
func (s *Service) removeOwnCA(ctx context.Context, by *access.Principal, edits []system.Edit) error {
	own, err := s.authorities().Get(by.Tenant, DeviceCA)
	if err != nil {
		return err
	} else if own == nil {
		return s.define(ctx, by, edits...)
	}
	return s.define(ctx, by, append(edits, own.Removal())...)
}
