package pki

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/pemfile"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

const (
	maxCertificates = 100      // per tenant
	maxSameSubject  = 8        // certificates with one subject; each may add a signature check to a handshake
	maxCertificate  = 16 << 10 // bytes of DER
	maxName         = 255      // bytes
)

// record is the stored form of a trusted certificate. It is stored under the certificate's fingerprint.
type record struct {
	DER              []byte    `json:"der"`
	Name             string    `json:"name"`
	Disabled         bool      `json:"disabled,omitempty"`
	AutoRegistration bool      `json:"autoRegistration,omitempty"`
	Own              bool      `json:"own,omitempty"`   // this is the tenant's own CA, whose key the cluster holds
	Proven           time.Time `json:"proven,omitzero"` // when possession was proven, or approved by a platform-admin
	RegistersSince   time.Time `json:"registersSince,omitzero"`
	Code             string    `json:"code,omitempty"` // the verification code to sign for the proof of possession
	CodeUntil        time.Time `json:"codeUntil,omitzero"`
}

func (r *record) proven() bool { return !r.Proven.IsZero() }

// registers reports whether the CA is set up to register unknown devices automatically:
// auto-registration is on, and the CA is proven and enabled. Another tenant's copy of the CA may still
// take precedence.
func (r *record) registers() bool { return r.AutoRegistration && r.proven() && !r.Disabled }

var certificateKind = system.NewKind("trustedCertificate", access.TenantAdmin, maxCertificates, func(r *record) error {
	_, err := x509.ParseCertificate(r.DER)
	return err
}).Showing(func(r *record) any {
	shown := map[string]any{"name": r.Name, "enabled": !r.Disabled, "autoRegistrationEnabled": r.AutoRegistration, "proofOfPossessionValid": r.proven()}
	if c, err := x509.ParseCertificate(r.DER); err == nil {
		shown["subject"] = c.Subject.String()
	}
	return shown
}).KeptByRestore()

// Options configure a Service. All fields are required.
type Options struct {
	Group *system.Group
	Env   *endpoint.Env
	State wire.Reader // reads records from all shards
	// Register creates a device in the tenant with the given stored name. It returns
	// api.ErrConflict if any tenant already has a device of that name, and api.ErrLimit if the
	// tenant's quota is reached.
	Register func(ctx context.Context, tenant string, d provision.Device) error
	// DeviceQuota returns the maximum number of devices for a tenant, or 0 if there is no limit.
	// CountDevices returns the tenant's current number of devices. Both take the tenant's stored name.
	DeviceQuota  func(tenant string) (int64, error)
	CountDevices func(ctx context.Context, tenant string) (int64, error)
}

// Service manages the tenants' trusted certificates and revocations, and authenticates devices against them.
// It is safe for concurrent use. Its methods take tenant names as they appear in the API. A method that makes
// a change applies it to the calling user's tenant.
type Service struct {
	o         Options
	snapshots system.Cache[snapshot]

	caughtUp   atomic.Bool   // this node has caught up with the system group's leader since it started
	catchingUp chan struct{} // a lock that is held during catchUp
	counts     sync.Map      // maps each tenant to its *deviceCount
}

// New returns a trust service. Certificates are not read from the store until they are first needed.
func New(o Options) *Service {
	return &Service{o: o, catchingUp: make(chan struct{}, 1)}
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Group.Door() }

// In implements owner.Service. It returns s itself, because the tenant is passed in the arguments of
// each call.
func (s *Service) In(string) *Service { return s }

// List returns a tenant's trusted certificates, sorted by fingerprint.
func (s *Service) List(tenant string) (list []Certificate, err error) {
	current, err := s.current()
	t := current.tenant(tenant)
	for _, a := range t.authorities {
		list = append(list, current.view(t, a))
	}
	return list, err
}

// Get returns the tenant's trusted certificate with the given fingerprint, or api.ErrNotFound if
// there is none.
func (s *Service) Get(tenant, fingerprint string) (Certificate, error) {
	current, a, err := s.lookUp(tenant, fingerprint)
	if err != nil {
		return Certificate{}, err
	}
	return current.view(current.tenant(tenant), a), nil
}

// lookUp returns the current snapshot and the tenant's trusted certificate with the given fingerprint,
// or api.ErrNotFound.
func (s *Service) lookUp(tenant, fingerprint string) (*snapshot, *authority, error) {
	current, err := s.current()
	if err != nil {
		return nil, nil, err
	}
	for _, a := range current.tenant(tenant).authorities {
		if a.fingerprint == plainHex(fingerprint) {
			return current, a, nil
		}
	}
	return nil, nil, api.Refuse(api.ErrNotFound, "There is no trusted certificate with the fingerprint %.64q.", fingerprint)
}

// Add atomically adds trusted certificates to the caller's tenant, and returns them. If any certificate
// is rejected, none is added.
func (s *Service) Add(ctx context.Context, by *access.Principal, consent api.Consent, wanted ...Change) (added []Certificate, err error) {
	current, err := s.current()
	if err != nil {
		return nil, err
	}
	if len(wanted) == 0 || len(wanted) > maxCertificates {
		return nil, unprocessable("The field certificates must contain 1 to %d certificates.", maxCertificates)
	}
	t := current.tenant(by.Tenant)
	all := slices.Clone(t.certificates)
	var edits []system.Edit
	for _, w := range wanted {
		c, r, err := newRecord(w, all)
		if err != nil {
			return nil, err
		}
		a := &authority{record: r, cert: c, identity: identityOf(c)}
		if old := t.find(a.identity, func(old *authority) bool { return old.revoked }); old != nil {
			return nil, api.Refuse(api.ErrConflict, "The revoked certificate %s has the same subject and key, so adding this certificate would allow its devices to connect again. "+
				"If you intend that, remove the revoked certificate first.", old.fingerprint)
		}
		t.inherit(a, w)
		if err := current.claimRegistration(t, a, &a.record); err != nil {
			return nil, err
		}
		all = append(all, c)
		edits = append(edits, certificateKind.Creating(Fingerprint(c), a.record))
	}
	certificates := all[len(t.certificates):]
	err = s.admit(ctx, by, t, append(edits, t.editsForgetting(certificates)...), consent)
	if err != nil {
		return nil, err
	}
	for _, c := range certificates {
		view, err := s.Get(by.Tenant, Fingerprint(c))
		if err != nil {
			return nil, err
		}
		added = append(added, view)
	}
	return added, nil
}

// newRecord parses and validates a trusted certificate that is being added, and builds its stored record. The
// argument others holds the tenant's existing certificates. The new certificate is rejected if it duplicates
// one of them, or if too many of them have the same subject.
func newRecord(w Change, others []*x509.Certificate) (c *x509.Certificate, r record, err error) {
	if w.PEM == nil || w.Status == nil {
		return nil, r, unprocessable("The fields %s and status are required for a trusted certificate.", platform.Field("certInPemFormat"))
	}
	if c, err = parseCA(*w.PEM); err != nil {
		return nil, r, err
	}
	namesakes := 0
	for _, other := range others {
		if other.Equal(c) {
			return nil, r, api.Refuse(api.ErrConflict, "The certificate %.200q already exists, with the fingerprint %s. No certificate was added.", c.Subject, Fingerprint(c))
		}
		if bytes.Equal(other.RawSubject, c.RawSubject) {
			namesakes++
		}
	}
	if namesakes >= maxSameSubject {
		return nil, r, api.Refuse(api.ErrLimit, "The tenant has reached its limit of %d certificates with the subject %.200q.", namesakes, c.Subject)
	}
	r = record{DER: c.Raw, Name: defaultName(c)}
	r.renewCode(time.Now())
	return c, r, r.apply(w)
}

func defaultName(c *x509.Certificate) string {
	name := cmp.Or(c.Subject.CommonName, c.Subject.String())
	return strings.ToValidUTF8(name[:min(len(name), maxName)], "")
}

// parseCA parses a text that must contain exactly one CA certificate. A self-signed device certificate
// is accepted as its own CA.
func parseCA(text string) (*x509.Certificate, error) {
	all, err := pemfile.Certificates([]byte(text))
	switch {
	case err != nil:
		return nil, unprocessable("%s is not a usable certificate: %v.", platform.Field("certInPemFormat"), err)
	case len(all) > 1:
		return nil, unprocessable("%s contains %d certificates, but must contain only one. "+
			"Send each certificate separately, or send them all to trusted-certificates/bulk.", platform.Field("certInPemFormat"), len(all))
	case len(all[0].Raw) > maxCertificate:
		return nil, unprocessable("The certificate has %d bytes, but the limit is %d bytes.", len(all[0].Raw), maxCertificate)
	case !all[0].IsCA && !isSelfIssued(all[0]):
		return nil, unprocessable("The certificate %.200q is not a CA certificate. Upload the certificate of its issuer, %.200q, instead.", all[0].Subject, all[0].Issuer)
	}
	return all[0], nil
}

// apply validates the status, name and auto-registration fields that w sets, and copies them to the
// record.
func (r *record) apply(w Change) error {
	if w.Status != nil {
		if *w.Status != Enabled && *w.Status != Disabled {
			return unprocessable("The field status must be %s or %s, not %.40q.", Enabled, Disabled, *w.Status)
		}
		r.Disabled = *w.Status == Disabled
	}
	if w.Name != nil && *w.Name != "" {
		r.Name = *w.Name
		if len(r.Name) > maxName {
			return unprocessable("The field name has %d bytes, but the limit is %d bytes.", len(r.Name), maxName)
		}
	}
	if w.AutoRegistration != nil {
		r.AutoRegistration = *w.AutoRegistration
	}
	return nil
}

// Update changes the name, status or auto-registration setting of a trusted certificate, and returns
// the updated certificate.
func (s *Service) Update(ctx context.Context, by *access.Principal, fingerprint string, w Change, consent ...string) (Certificate, error) {
	return s.change(ctx, by, fingerprint, consent, func(r *record, c *x509.Certificate) error {
		if w.PEM != nil {
			if same, err := parseCA(*w.PEM); err != nil || !same.Equal(c) {
				return unprocessable("%s cannot be changed. Add the new certificate, and then remove this certificate.", platform.Field("certInPemFormat"))
			}
		}
		return r.apply(w)
	})
}

// change updates a trusted certificate: it calls the function edit on a copy of the certificate's record,
// stores the result, and returns the updated certificate. It rejects a change that would let two tenants
// register devices automatically with the same CA.
func (s *Service) change(ctx context.Context, by *access.Principal, fingerprint string, consent api.Consent, edit func(*record, *x509.Certificate) error) (Certificate, error) {
	current, a, err := s.lookUp(by.Tenant, fingerprint)
	if err != nil {
		return Certificate{}, err
	}
	r := a.record
	if err := edit(&r, a.cert); err != nil {
		return Certificate{}, err
	}
	edits, err := current.editsFor(current.tenant(by.Tenant), a, r)
	if err != nil {
		return Certificate{}, err
	}
	err = s.admit(ctx, by, current.tenant(by.Tenant), edits, consent)
	if err != nil {
		return Certificate{}, err
	}
	return s.Get(by.Tenant, a.fingerprint)
}

// admit commits edits that add or change trusted certificates, once the sender has confirmed any harmful effect.
func (s *Service) admit(ctx context.Context, by *access.Principal, t *tenantTrust, edits []system.Edit, consent api.Consent) error {
	err := t.confirmChange(consent, edits)
	if err != nil {
		return err
	}
	return s.define(ctx, by, edits...)
}

// Remove deletes a trusted certificate. DTLS sessions that depend on it end, but trusted CAs issued by
// it remain, so a removal that would let devices in needs a confirmation. A revoked CA is remembered, and
// keeps the CAs below it revoked. If the certificate is the tenant's own CA, the CA's private key is deleted too.
func (s *Service) Remove(ctx context.Context, by *access.Principal, fingerprint string, consent ...string) error {
	current, a, err := s.lookUp(by.Tenant, fingerprint)
	if err != nil {
		return err
	}
	t := current.tenant(by.Tenant)
	edits := append(t.editsKeepingProof(a), certificateKind.Removing(a.fingerprint, a.revision))
	if a.revoked && len(t.certificatesOf(a.identity)) == 1 {
		edits = append(edits, t.editsRemembering(a.cert)...)
	}
	err = t.confirmRemoval(consent, a, edits, time.Now())
	if err != nil {
		return err
	}
	if a.Own {
		return s.removeOwnCA(ctx, by, edits)
	}
	return s.define(ctx, by, edits...)
}

// define commits edits of trusted certificates or revocations to the replicated store. It then refreshes the
// in-memory copy, so that the edits take effect on this node immediately.
func (s *Service) define(ctx context.Context, by *access.Principal, edits ...system.Edit) error {
	if _, err := s.o.Group.Define(ctx, by, edits...); err != nil {
		return err
	}
	return s.Refresh()
}

func unprocessable(sentence string, args ...any) error {
	return api.Refuse(api.ErrUnprocessable, sentence, args...)
}
