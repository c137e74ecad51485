package trust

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

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/provision"
	"dormouse/internal/pemfile"
	"dormouse/node/backend"
	"dormouse/node/owner"
	"dormouse/node/system"
)

const (
	maxCertificates = 100      // of a tenant
	maxSameSubject  = 8        // of them: each may cost a handshake one check of a signature
	maxCertificate  = 16 << 10 // bytes of DER
	maxName         = 255      // bytes
)

// record is the stored form of a trusted certificate, under its fingerprint.
type record struct {
	DER              []byte    `json:"der"`
	Name             string    `json:"name"`
	Disabled         bool      `json:"disabled,omitempty"`
	AutoRegistration bool      `json:"autoRegistration,omitempty"`
	Own              bool      `json:"own,omitempty"`   // the tenant's own CA, whose key the cluster has
	Proven           time.Time `json:"proven,omitzero"` // by its key, or by a platform-admin
	RegistersSince   time.Time `json:"registersSince,omitzero"`
	Code             string    `json:"code,omitempty"` // to be signed for the proof
	CodeUntil        time.Time `json:"codeUntil,omitzero"`
}

func (r *record) proven() bool { return !r.Proven.IsZero() }

// registers reports that the CA registers unknown devices, unless another tenant's copy came first.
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
})

// Options of New. All are needed.
type Options struct {
	Group *system.Group
	Env   *endpoint.Env
	State endpoint.State // of all shards
	// Register registers a device for a tenant, by the name that records have for it. It fails with
	// backend.ErrConflict if anybody has the name, and with backend.ErrLimit beyond the quota.
	Register func(ctx context.Context, tenant string, d provision.Device) error
	// DeviceQuota returns how many devices a tenant may have, or 0 for any number. CountDevices counts
	// them now. Both take the name that records have.
	DeviceQuota  func(tenant string) (int64, error)
	CountDevices func(ctx context.Context, tenant string) (int64, error)
}

// Service keeps what tenants trust, and authenticates devices by it. It may be used concurrently.
// Its methods take tenants by the names of the API, and change the tenant by.Tenant.
type Service struct {
	o       Options
	last    atomic.Pointer[snapshot]
	reading sync.Mutex // held while a new snapshot is made

	caughtUp   atomic.Bool   // with the leader of the system group, once since the start
	catchingUp chan struct{} // a lock
	counts     sync.Map      // of *deviceCount, by tenant
}

// New returns the service. It reads nothing yet.
func New(o Options) *Service {
	s := &Service{o: o, catchingUp: make(chan struct{}, 1)}
	s.last.Store(&snapshot{})
	return s
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Group.Door() }

// In implements owner.Service. The arguments of a call name the tenant.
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

// Get returns one of them.
func (s *Service) Get(tenant, fingerprint string) (Certificate, error) {
	current, a, err := s.lookUp(tenant, fingerprint)
	if err != nil {
		return Certificate{}, err
	}
	return current.view(current.tenant(tenant), a), nil
}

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
	return nil, nil, backend.Refuse(backend.ErrNotFound, "There is no trusted certificate with the fingerprint %.64q.", fingerprint)
}

// Add stores certificates: all of them, or none.
func (s *Service) Add(ctx context.Context, by *access.Principal, wanted ...Change) (added []Certificate, err error) {
	current, err := s.current()
	if err != nil {
		return nil, err
	}
	if len(wanted) == 0 || len(wanted) > maxCertificates {
		return nil, unprocessable("certificates must have 1 to %d certificates.", maxCertificates)
	}
	t := current.tenant(by.Tenant)
	all := slices.Clone(t.certificates)
	var edits []system.Edit
	for _, w := range wanted {
		c, r, err := newRecord(w, all)
		if err != nil {
			return nil, err
		}
		if c.SerialNumber.Sign() < 0 { // earlier releases cannot read it
			if err := format.Require(s.o.Env.FormatLevel(), format.Fourth, "trust a CA with a negative serial number"); err != nil {
				return nil, err
			}
		}
		a := &authority{record: r, cert: c, identity: identityOf(c)}
		if old := t.find(a.identity, func(old *authority) bool { return old.revoked }); old != nil {
			return nil, backend.Refuse(backend.ErrConflict, "The revoked certificate %s has this subject and key, so this one would let its devices in again. If you want that, remove the revoked one first.", old.fingerprint)
		}
		t.inherit(a, w)
		if err := current.claimRegistration(t, a, &a.record); err != nil {
			return nil, err
		}
		all, edits = append(all, c), append(edits, certificateKind.Creating(Fingerprint(c), a.record))
	}
	if err := s.define(ctx, by, edits...); err != nil {
		return nil, err
	}
	for _, c := range all[len(all)-len(wanted):] {
		view, err := s.Get(by.Tenant, Fingerprint(c))
		if err != nil {
			return nil, err
		}
		added = append(added, view)
	}
	return added, nil
}

// newRecord checks a new certificate, also against the others of its tenant.
func newRecord(w Change, others []*x509.Certificate) (c *x509.Certificate, r record, err error) {
	if w.PEM == nil || w.Status == nil {
		return nil, r, unprocessable("A trusted certificate needs certInPemFormat and status.")
	}
	if c, err = parseCA(*w.PEM); err != nil {
		return nil, r, err
	}
	namesakes := 0
	for _, other := range others {
		if other.Equal(c) {
			return nil, r, backend.Refuse(backend.ErrConflict, "The certificate %.200q is there already, with the fingerprint %s. Nothing was added.", c.Subject, Fingerprint(c))
		}
		if bytes.Equal(other.RawSubject, c.RawSubject) {
			namesakes++
		}
	}
	if namesakes >= maxSameSubject {
		return nil, r, backend.Refuse(backend.ErrLimit, "The tenant has %d certificates with the subject %.200q, which is the most.", namesakes, c.Subject)
	}
	r = record{DER: c.Raw, Name: defaultName(c)}
	r.renewCode(time.Now())
	return c, r, r.apply(w)
}

func defaultName(c *x509.Certificate) string {
	name := cmp.Or(c.Subject.CommonName, c.Subject.String())
	return strings.ToValidUTF8(name[:min(len(name), maxName)], "")
}

// parseCA reads the one certificate of a text. A self-signed certificate of a device counts as its own CA.
func parseCA(text string) (*x509.Certificate, error) {
	all, err := pemfile.Certificates([]byte(text))
	switch {
	case err != nil:
		return nil, unprocessable("certInPemFormat cannot be used: %v.", err)
	case len(all) > 1:
		return nil, unprocessable("certInPemFormat has %d certificates: send each by itself, or all to trusted-certificates/bulk.", len(all))
	case len(all[0].Raw) > maxCertificate:
		return nil, unprocessable("The certificate has %d bytes, at most %d.", len(all[0].Raw), maxCertificate)
	case all[0].Version >= 3 && !all[0].IsCA && !isSelfIssued(all[0]):
		return nil, unprocessable("The certificate %.200q is not that of a CA: upload its issuer, %.200q.", all[0].Subject, all[0].Issuer)
	}
	return all[0], nil
}

func (r *record) apply(w Change) error {
	if w.Status != nil {
		if *w.Status != Enabled && *w.Status != Disabled {
			return unprocessable("status must be %s or %s, not %.40q.", Enabled, Disabled, *w.Status)
		}
		r.Disabled = *w.Status == Disabled
	}
	if w.Name != nil && *w.Name != "" {
		if r.Name = *w.Name; len(r.Name) > maxName {
			return unprocessable("name has %d bytes, at most %d.", len(r.Name), maxName)
		}
	}
	if w.AutoRegistration != nil {
		r.AutoRegistration = *w.AutoRegistration
	}
	return nil
}

// Update changes the name, the status or autoRegistrationEnabled.
func (s *Service) Update(ctx context.Context, by *access.Principal, fingerprint string, w Change) (Certificate, error) {
	return s.change(ctx, by, fingerprint, func(r *record, c *x509.Certificate) error {
		if w.PEM != nil {
			if same, err := parseCA(*w.PEM); err != nil || !same.Equal(c) {
				return unprocessable("certInPemFormat cannot be changed: add the other certificate, and remove this one.")
			}
		}
		return r.apply(w)
	})
}

// change stores a record after edit. It refuses to let a CA register devices for a second tenant.
func (s *Service) change(ctx context.Context, by *access.Principal, fingerprint string, edit func(*record, *x509.Certificate) error) (Certificate, error) {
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
	if err := s.define(ctx, by, edits...); err != nil {
		return Certificate{}, err
	}
	return s.Get(by.Tenant, a.fingerprint)
}

// Remove deletes a certificate. The sessions under it end, but trusted CAs below it stay. The tenant's own CA loses its key too.
func (s *Service) Remove(ctx context.Context, by *access.Principal, fingerprint string) error {
	current, a, err := s.lookUp(by.Tenant, fingerprint)
	if err != nil {
		return err
	}
	removal := certificateKind.Removing(a.fingerprint, a.revision)
	if a.Own {
		return s.removeOwnCA(ctx, by, removal)
	}
	return s.define(ctx, by, append(current.tenant(by.Tenant).handOver(a), removal)...)
}

// define stores edits, and has this node obey them at once.
func (s *Service) define(ctx context.Context, by *access.Principal, edits ...system.Edit) error {
	if err := format.Require(s.o.Env.FormatLevel(), format.Third, "keep trusted certificates"); err != nil {
		return err
	}
	if _, err := s.o.Group.Define(ctx, by, edits...); err != nil {
		return err
	}
	return s.Refresh()
}

func unprocessable(sentence string, args ...any) error {
	return backend.Refuse(backend.ErrUnprocessable, sentence, args...)
}
