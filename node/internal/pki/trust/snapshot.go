package trust

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/system"
)

// snapshot is what all tenants trust at one moment. It never changes.
type snapshot struct {
	read     bool
	mark     string // system.Group.DefinitionsMark before it was read
	tenants  map[string]*tenantTrust
	byID     map[tenantID]*tenantTrust
	byIssuer map[string][]*tenantTrust // those that have a certificate with this subject, in DER
}

// tenantTrust is what one tenant trusts. It never changes.
type tenantTrust struct {
	name    string
	records map[string]system.Defined[record]
	chunks  map[string]system.Defined[chunk]

	authorities  []*authority        // by fingerprint
	certificates []*x509.Certificate // of the authorities
	anchors      map[CAID]*authority // the enabled ones; of a CA that was renewed, the one that counts
	valid        map[CAID]periods    // when one of a CA's certificates lets devices in
	enabled      *x509.CertPool      // never nil, which would mean the roots of the system
	proven       *x509.CertPool      // likewise
	revoked      linkSet
	disabled     linkSet // a chain through these is refused, even if its root is enabled
}

// authority is a trusted certificate.
type authority struct {
	record
	fingerprint string
	revision    uint64
	cert        *x509.Certificate
	identity    caIdentity
	link        link
	parents     []*authority // the trusted certificates of its issuer

	revoked    bool       // it, or a trusted certificate above it
	disabledBy *authority // it, a trusted certificate above it, or nil
	until      time.Time  // its end, or the earlier end of a trusted CA above it
	valid      periods    // when it lets devices in
}

// caIdentity tells CAs apart over all tenants: the hash of subject and key.
type caIdentity [32]byte

func identityOf(c *x509.Certificate) caIdentity {
	return caIdentity(hash(slices.Concat(c.RawSubject, c.RawSubjectPublicKeyInfo)))
}

func (a *authority) id() CAID { return CAID(a.identity[:]) }

func isSelfIssued(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, c.RawIssuer) }

// Refresh brings the copy in memory up to date with this node's store. After an error it stays as it was.
func (s *Service) Refresh() error {
	_, err := s.current()
	return err
}

// current returns the snapshot of this node's store. It costs one read if no definition has changed.
func (s *Service) current() (*snapshot, error) {
	mark, err := s.o.Group.DefinitionsMark()
	if last := s.last.Load(); err != nil || last.read && last.mark == mark {
		return last, err
	}
	s.reading.Lock()
	defer s.reading.Unlock()
	last := s.last.Load()
	if mark, err = s.o.Group.DefinitionsMark(); err != nil || last.read && last.mark == mark {
		return last, err
	}
	next := &snapshot{true, mark, map[string]*tenantTrust{}, map[tenantID]*tenantTrust{}, map[string][]*tenantTrust{}}
	tenants, err := s.tenantNames()
	if err != nil {
		return last, err
	}
	for _, name := range tenants {
		t, err := s.readTenant(name, last.tenant(name))
		if err != nil {
			return last, fmt.Errorf("trust: reading the certificates of %s: %w", name, err)
		}
		next.add(t)
	}
	s.last.Store(next)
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

// tenant returns what a tenant trusts, which may be nothing.
func (s *snapshot) tenant(name string) *tenantTrust {
	if t := s.tenants[name]; t != nil {
		return t
	}
	return &tenantTrust{name: name, enabled: x509.NewCertPool(), proven: x509.NewCertPool()}
}

// readTenant returns old if nothing has changed.
func (s *Service) readTenant(name string, old *tenantTrust) (*tenantTrust, error) {
	records, newRecords, err := certificateKind.All(s.o.Group, name, old.records)
	if err != nil {
		return nil, err
	}
	chunks, newChunks, err := revocationKind.All(s.o.Group, name, old.chunks)
	if err != nil || !newRecords && !newChunks {
		return old, err
	}
	t := &tenantTrust{
		name: name, records: records, chunks: chunks, anchors: map[CAID]*authority{},
		enabled: x509.NewCertPool(), proven: x509.NewCertPool(), revoked: old.revoked, disabled: linkSet{},
	}
	if newChunks {
		t.revoked = revokedLinks(chunks)
	}
	for _, fingerprint := range slices.Sorted(maps.Keys(records)) {
		d := records[fingerprint]
		c, err := x509.ParseCertificate(d.Record.DER)
		if err != nil {
			return nil, err
		}
		t.authorities = append(t.authorities, &authority{record: d.Record, fingerprint: fingerprint, revision: d.Revision, cert: c, identity: identityOf(c)})
		t.certificates = append(t.certificates, c)
	}
	t.shareProofs()
	t.findParents()
	t.markRevoked()
	t.inheritFromParents()
	t.findPeriods()
	t.index()
	return t, nil
}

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
	for _, a := range t.authorities {
		if t.anchors[a.id()] == nil {
			t.disabled.add(a.link)
		}
	}
}

// find returns the first certificate of a CA that is wanted, or nil.
func (t *tenantTrust) find(identity caIdentity, wanted func(*authority) bool) *authority {
	if i := slices.IndexFunc(t.authorities, func(a *authority) bool { return a.identity == identity && wanted(a) }); i >= 0 {
		return t.authorities[i]
	}
	return nil
}

// registrarOf returns the one tenant for which a CA registers devices, or nil. The API refuses a second
// one. If two nodes have let two through at once, the earlier one counts.
func (s *snapshot) registrarOf(of *authority) (registrar *tenantTrust) {
	var first *authority
	for _, t := range s.byIssuer[string(of.cert.RawSubject)] {
		a := t.find(of.identity, (*authority).registers)
		if a != nil && (first == nil || cmp.Or(a.RegistersSince.Compare(first.RegistersSince), cmp.Compare(t.name, registrar.name)) < 0) {
			first, registrar = a, t
		}
	}
	return registrar
}
