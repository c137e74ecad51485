package est

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/pemfile"
	"dormouse/node/api/access"
	"dormouse/node/service/pki"
)

// EventType is the type of the event that is recorded for a device whenever it is issued a certificate.
// The event's fragment has the same name.
const EventType = "c8y_LWM2MCertificateIssued"

// Registrar implements Issuer with each tenant's own CA. It creates a tenant's CA when the tenant's
// first device sends an EST request.
type Registrar struct {
	Trust    *pki.Service
	Validity time.Duration // the validity period of issued device certificates
	Servers  func() (pki.ServerSet, error)
	// Record stores an event for the tenant with the given stored name.
	Record func(ctx context.Context, tenant string, e platform.Event) error
}

// authorityFor returns the CA that issues certificates for the requesting device, or a *Refusal if the device
// may not enrol.
//
// A device that authenticated with a certificate from another CA, such as its manufacturer's, may enrol only
// if its configured security mode is EST. This opt-in is required because the newly issued certificate stays
// valid even if the manufacturer's certificate is revoked.
func (g *Registrar) authorityFor(ctx context.Context, r *endpoint.ESTRequest) (*pki.Authority, error) {
	proof, err := pki.ParseProof(r.Proof)
	switch {
	case err != nil || proof.Kind == pki.RawKey:
		return nil, &Refusal{"EST requires a DTLS session authenticated with a certificate"}
	case r.Mode != provision.EST && proof.Kind != pki.ByTenantsOwnCA:
		return nil, &Refusal{"the securityMode of this device is not EST"}
	}
	authority, trusted, err := g.Trust.EnsureOwnCA(ctx, access.Named(r.Tenant))
	if err == nil && !trusted {
		err = &Refusal{"the CA of this tenant is disabled, revoked or expired"}
	}
	return authority, err
}

// Authority implements Issuer.
func (g *Registrar) Authority(ctx context.Context, r *endpoint.ESTRequest) (*x509.Certificate, error) {
	authority, err := g.authorityFor(ctx, r)
	if err != nil {
		return nil, err
	}
	return authority.Certificate, nil
}

// ServerCAs implements Issuer.
func (g *Registrar) ServerCAs() (all []*x509.Certificate, err error) {
	set, err := g.Servers()
	for _, c := range set {
		if authority := c.CA(); authority != nil && !slices.ContainsFunc(all, authority.Equal) {
			all = append(all, authority)
		}
	}
	return all, err
}

// Enroll implements Issuer. It uses only the public key from the certificate request; the subject is
// always the device's authenticated name. The certificate is returned only after an event for it has
// been stored, so that an operator can find and revoke every issued certificate.
func (g *Registrar) Enroll(ctx context.Context, r *endpoint.ESTRequest, request *x509.CertificateRequest) (*x509.Certificate, error) {
	authority, err := g.authorityFor(ctx, r)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	c, err := issue(authority, r.Name, request, now, g.Validity)
	if err != nil {
		return nil, err
	}
	if revoked, err := g.Trust.IsRevoked(access.Named(r.Tenant), c); err != nil {
		return nil, err
	} else if revoked {
		return nil, &Refusal{"the certificate for this key is revoked: generate a new key"}
	}
	serial := c.SerialNumber.Text(16)
	fragment, _ := json.Marshal(map[string]string{"serialNumberInHex": serial, "certInPemFormat": pemfile.Encode(c)}) // marshalling strings cannot fail
	event := platform.Event{
		Type: EventType, Source: r.Endpoint.Object(), Time: now, Other: platform.Fragments{{Name: EventType, Raw: fragment}},
		Text: fmt.Sprintf("The device was issued a certificate with the serial number %s. The certificate expires at %s.", serial, c.NotAfter.Format(time.RFC3339)),
	}
	if err := g.Record(ctx, r.Tenant, event); err != nil {
		return nil, fmt.Errorf("cannot record the device's new certificate: %w", err)
	}
	return c, nil
}

// issue creates a device certificate for the key in request. So that a repeated request does not create a
// second certificate, the result is deterministic: within one time window, every node issues the same
// certificate for the same name and key. The window is one day, or 1/16 of the certificate's validity if that
// is shorter.
func issue(authority *pki.Authority, name string, request *x509.CertificateRequest, now time.Time, validity time.Duration) (*x509.Certificate, error) {
	start := now.Truncate(max(time.Second, min(24*time.Hour, validity/16)))
	end := start.Add(validity)
	serial := sha256.Sum256(fmt.Appendf(nil, "%x %q %x %d %d", authority.Certificate.Raw, name, request.RawSubjectPublicKeyInfo, start.Unix(), end.Unix()))
	serial[0] = serial[0]&0x7f | 0x40 // make the serial number positive and always 16 bytes long
	return authority.Issue(x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(serial[:16]), Subject: pkix.Name{CommonName: name}, NotAfter: end,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, request.PublicKey, start)
}
