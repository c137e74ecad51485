package trust

import (
	"context"
	"crypto/x509"
	"errors"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/internal/pki/ca"
	"dormouse/node/refusals"
	"dormouse/node/system"
)

// A tenant's own CA is two definitions, which change together: its key pair in node/internal/pki/ca, and a
// trusted certificate that is marked as Own. Only certificates under it open a device of the mode EST.

// OwnCAPath is the route of the own CA of the caller's tenant.
const OwnCAPath = "/certificate-authority"

// ownCAYears is the life of that CA. It is long, because nothing is gained by renewing a key that stays.
const ownCAYears = 20

func (s *Service) authorities() ca.Store { return ca.Store{Group: s.o.Group, Env: s.o.Env} }

// CreateOwnCA makes the tenant's own CA. It fails with backend.ErrConflict if there is one.
func (s *Service) CreateOwnCA(ctx context.Context, by *access.Principal) (Certificate, error) {
	if old, err := s.authorities().Get(by.Tenant, ca.Devices); err != nil {
		return Certificate{}, err
	} else if old != nil {
		return Certificate{}, backend.Refuse(backend.ErrConflict, "The tenant has its own CA already, with the fingerprint %s.", Fingerprint(old.Certificate))
	}
	now := time.Now()
	made, err := s.authorities().New(ca.Devices, by.Tenant+" devices", now, now.AddDate(ownCAYears, 0, 0))
	if err != nil {
		return Certificate{}, err
	}
	r := record{Name: defaultName(made.Certificate), Own: true}
	r.markProven(now)
	return s.storeOwnCA(ctx, by, made, r)
}

// RenewOwnCA gives the tenant's own CA a new certificate with a later end. Its name and key stay, so its
// devices and their sessions go on.
func (s *Service) RenewOwnCA(ctx context.Context, by *access.Principal) (Certificate, error) {
	old, err := s.authorities().Get(by.Tenant, ca.Devices)
	if err != nil {
		return Certificate{}, err
	} else if old == nil {
		return Certificate{}, backend.Refuse(backend.ErrNotFound, "The tenant has no CA of its own.")
	}
	_, trusted, err := s.lookUp(by.Tenant, Fingerprint(old.Certificate))
	if err != nil {
		return Certificate{}, err
	} else if trusted.revoked {
		return Certificate{}, backend.Refuse(backend.ErrConflict, "The tenant's own CA is revoked: remove it, and make a new one.")
	}
	renewed, err := old.Renewed(time.Now().AddDate(ownCAYears, 0, 0))
	if err != nil {
		return Certificate{}, err
	}
	return s.storeOwnCA(ctx, by, renewed, trusted.record, certificateKind.Removing(trusted.fingerprint, trusted.revision))
}

func (s *Service) storeOwnCA(ctx context.Context, by *access.Principal, a *ca.Authority, r record, also ...system.Edit) (Certificate, error) {
	r.DER = a.Certificate.Raw
	fingerprint := Fingerprint(a.Certificate)
	if err := s.define(ctx, by, append(also, a.Edit(), certificateKind.Creating(fingerprint, r))...); err != nil {
		return Certificate{}, err
	}
	return s.Get(by.Tenant, fingerprint)
}

// EnsureOwnCA returns a tenant's own CA, and makes it if there is none. trusted is false if the
// certificates that it issues would be refused.
func (s *Service) EnsureOwnCA(ctx context.Context, tenant string) (own *ca.Authority, trusted bool, err error) {
	if own, err = s.authorities().Get(tenant, ca.Devices); own == nil && err == nil {
		_, failed := s.CreateOwnCA(ctx, system.NodeIn(tenant))
		if own, err = s.authorities().Get(tenant, ca.Devices); own == nil && err == nil { // else somebody has made it
			err = errors.Join(errors.New("trust: the tenant's own CA cannot be made now"), failed)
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

// removeOwnCA removes the trusted certificate of a tenant's own CA, together with its key.
func (s *Service) removeOwnCA(ctx context.Context, by *access.Principal, trusted system.Edit) error {
	own, err := s.authorities().Get(by.Tenant, ca.Devices)
	if err != nil {
		return err
	} else if own == nil {
		return s.define(ctx, by, trusted)
	}
	return s.define(ctx, by, trusted, own.Removal())
}
