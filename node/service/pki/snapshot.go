package pki

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/node/core/system"
)

// snapshot is an immutable in-memory copy of all tenants' trusted certificates and revocations.
type snapshot struct {
	tenants  map[string]*tenantTrust
	byID     map[tenantID]*tenantTrust
	byIssuer map[string][]*tenantTrust // the tenants that trust a certificate, by its subject in DER
}

// storedTrust holds one tenant's stored definitions, by name.
type storedTrust struct {
	records        map[string]system.Defined[record]
	chunks         map[string]system.Defined[chunk]
	revokedRecords map[string]system.Defined[revokedCA]
}

// tenantTrust holds one tenant's trusted certificates and revocations, with indexes for verification.
// It is immutable once built.
type tenantTrust struct {
	name string
	storedTrust

	authorities  []*authority        // sorted by fingerprint
	certificates []*x509.Certificate // the parsed certificate of each authority
	revokedCAs   []*x509.Certificate // the revoked CAs that are not among the authorities
	anchors      map[CAID]*authority // the enabled CAs; for a renewed CA, the certificate that is in effect
	valid        map[CAID]periods    // the periods in which any of a CA's certificates admits devices
	enabled      *x509.CertPool      // never nil, because nil would select the system's roots
	proven       *x509.CertPool      // the proven certificates; also never nil
	revoked      certificateIDSet
	disabled     certificateIDSet // a chain through these certificates is rejected, even if its root is enabled
	// blockedIssuers holds, for each revoked or disabled CA, the reason to reject the certificates that it has signed.
	blockedIssuers map[issuerID]string
}

// authority is a tenant's trusted certificate in parsed form, with the state that it inherits from the
// trusted CAs above it.
type authority struct {
	record
	fingerprint string
	revision    uint64
	cert        *x509.Certificate
	identity    caIdentity
	link        certificateID
	parents     []*authority // the trusted certificates of its issuer

	detached   bool       // the issuer of this certificate, or of a trusted certificate above it, is not trusted
	revoked    bool       // this certificate or a known CA above it is revoked
	disabledBy *authority // the disabled certificate (this one or one above it), or nil
	until      time.Time  // the earliest expiry of this certificate and the trusted CAs above it
	valid      periods    // the periods in which this certificate admits devices
}

// caIdentity identifies a CA across all tenants. It is the SHA-256 hash of the CA's subject and public
// key.
type caIdentity [32]byte

func identityOf(c *x509.Certificate) caIdentity {
	return caIdentity(hash(slices.Concat(c.RawSubject, c.RawSubjectPublicKeyInfo)))
}

func (a *authority) id() CAID { return CAID(a.identity[:]) }

// isSameCA reports whether c has the subject and key of the trusted certificate.
func (a *authority) isSameCA(c *x509.Certificate) bool { return identityOf(c) == a.identity }

func isSelfIssued(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, c.RawIssuer) }

// Refresh updates the in-memory copy of the trusted certificates and revocations from this node's
// store. On an error the previous copy stays in use.
func (s *Service) Refresh() error {
	_, err := s.current()
	return err
}

// current returns an up-to-date snapshot of all tenants' trust settings, and rebuilds it if any
// definition has changed. If nothing has changed, it costs one store read. On an error it returns the
// previous snapshot together with the error.
func (s *Service) current() (*snapshot, error) {
	return s.snapshots.Current(s.o.Group, s.readSnapshot)
}

// readSnapshot builds a new snapshot, and reuses the parts of the previous one that have not changed.
func (s *Service) readSnapshot() (*snapshot, error) {
	last := s.snapshots.Last()
	next := &snapshot{map[string]*tenantTrust{}, map[tenantID]*tenantTrust{}, map[string][]*tenantTrust{}}
	tenants, err := s.tenantNames()
	if err != nil {
		return nil, err
	}
	for _, name := range tenants {
		t, err := s.readTenant(name, last.tenant(name))
		if err != nil {
			return nil, fmt.Errorf("cannot read the certificates of %s: %w", name, err)
		}
		next.add(t)
	}
	return next, nil
}

func (s *Service) tenantNames() (names []string, err error) {
	err = s.o.Group.Scan(wire.ClassTenant, nil, nil, false, func(key, _ []byte) (bool, error) {
		names = append(names, string(key))
		return true, nil
	})
	return names, err
}

func (s *snapshot) add(t *tenantTrust) {
	s.tenants[t.name], s.byID[idOfTenant(t.name)] = t, t
	for _, a := range t.authorities {
		if subject := string(a.cert.RawSubject); !slices.Contains(s.byIssuer[subject], t) {
			s.byIssuer[subject] = append(s.byIssuer[subject], t)
		}
	}
}

// tenant returns the trust settings of the named tenant. For a tenant that is not in the snapshot, it
// returns empty settings rather than nil.
func (s *snapshot) tenant(name string) *tenantTrust {
	if t := s.tenants[name]; t != nil {
		return t
	}
	return &tenantTrust{name: name, enabled: x509.NewCertPool(), proven: x509.NewCertPool()}
}

// readTenant reads a tenant's trusted certificates and revocations from the store, and builds their indexes.
// The argument old is the previous result, which is returned again if nothing has changed.
func (s *Service) readTenant(name string, old *tenantTrust) (*tenantTrust, error) {
	records, newRecords, err := certificateKind.All(s.o.Group, name, old.records)
	if err != nil {
		return nil, err
	}
	chunks, newChunks, err := revocationKind.All(s.o.Group, name, old.chunks)
	if err != nil {
		return nil, err
	}
	revokedRecords, newRevoked, err := revokedCAKind.All(s.o.Group, name, old.revokedRecords)
	if err != nil || !newRecords && !newChunks && !newRevoked {
		return old, err
	}
	revoked := old.revoked
	if newChunks {
		revoked = revokedLinks(chunks)
	}
	return newTenantTrust(name, storedTrust{records, chunks, revokedRecords}, revoked)
}

// after returns the tenant's trust settings as they would be after the edits, and with the given revocations.
func (t *tenantTrust) after(edits []system.Edit, revoked certificateIDSet) (*tenantTrust, error) {
	records, err := certificateKind.After(t.records, edits)
	if err != nil {
		return nil, err
	}
	revokedRecords, err := revokedCAKind.After(t.revokedRecords, edits)
	if err != nil {
		return nil, err
	}
	return newTenantTrust(t.name, storedTrust{records, t.chunks, revokedRecords}, revoked)
}

// newTenantTrust builds the indexes for a tenant's records. The argument revoked is the content of stored.chunks.
func newTenantTrust(name string, stored storedTrust, revoked certificateIDSet) (*tenantTrust, error) {
	t := &tenantTrust{
		name: name, storedTrust: stored, anchors: map[CAID]*authority{},
		enabled: x509.NewCertPool(), proven: x509.NewCertPool(), revoked: revoked, disabled: certificateIDSet{},
	}
	for _, fingerprint := range slices.Sorted(maps.Keys(t.records)) {
		d := t.records[fingerprint]
		c, err := x509.ParseCertificate(d.Record.DER)
		if err != nil {
			return nil, err
		}
		t.authorities = append(t.authorities, &authority{record: d.Record, fingerprint: fingerprint, revision: d.Revision, cert: c, identity: identityOf(c)})
		t.certificates = append(t.certificates, c)
	}
	err := t.parseRevokedCAs()
	if err != nil {
		return nil, err
	}
	t.shareProofs()
	t.findParents()
	t.markRevoked()
	t.inheritFromParents()
	t.findPeriods()
	t.index()
	return t, nil
}

// index fills the tenant's certificate pools, chooses the certificate in effect for each enabled CA,
// and collects the disabled CAs.
func (t *tenantTrust) index() {
	for _, a := range t.authorities {
		if a.proven() {
			t.proven.AddCert(a.cert)
		}
		if a.disabledBy != nil {
			continue
		}
		t.enabled.AddCert(a.cert)
		if other := t.anchors[a.id()]; other == nil || other.revoked && !a.revoked || other.revoked == a.revoked && a.until.After(other.until) {
			t.anchors[a.id()] = a
		}
	}
	t.blockedIssuers = map[issuerID]string{}
	for _, c := range t.revokedCAs {
		t.blockedIssuers[issuerIDOf(c)] = endpoint.WhyRevoked
	}
	for _, a := range t.authorities {
		anchor := t.anchors[a.id()]
		if anchor == nil {
			t.disabled.add(a.link)
			t.blockedIssuers[issuerIDOf(a.cert)] = endpoint.WhyUntrusted
		} else if anchor.revoked {
			t.blockedIssuers[issuerIDOf(a.cert)] = endpoint.WhyRevoked
		}
	}
}

// find returns the tenant's first certificate that belongs to the given CA and satisfies wanted, or nil
// if there is none.
func (t *tenantTrust) find(identity caIdentity, wanted func(*authority) bool) *authority {
	if i := slices.IndexFunc(t.authorities, func(a *authority) bool { return a.identity == identity && wanted(a) }); i >= 0 {
		return t.authorities[i]
	}
	return nil
}

// registrarOf returns the tenant to which unknown devices of the given CA are added automatically, or nil if
// there is none. The API allows only one such tenant per CA, but concurrent requests on two nodes can produce
// two. In that case, the tenant with the earlier RegistersSince wins.
func (s *snapshot) registrarOf(of *authority) (registrar *tenantTrust) {
	var first *authority
	for _, t := range s.byIssuer[string(of.cert.RawSubject)] {
		a := t.find(of.identity, (*authority).registers)
		if a != nil && (first == nil || cmp.Or(a.RegistersSince.Compare(first.RegistersSince), cmp.Compare(t.name, registrar.name)) < 0) {
			first = a
			registrar = t
		}
	}
	return registrar
}
