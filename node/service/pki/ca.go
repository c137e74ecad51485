package pki

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// AuthorityUse specifies whether an authority issues certificates for servers or for devices. It is also the
// name of the authority's stored definition.
type AuthorityUse string

// These are the possible uses of an authority.
const (
	ServerCA AuthorityUse = "servers" // exists only in the management tenant
	DeviceCA AuthorityUse = "devices"
)

// backdate is how far in the past the validity of a new certificate starts. It allows for devices whose
// clocks are slow or are set to local time.
const backdate = 24 * time.Hour

var authorityKind = system.NewKind("certificate authority", access.TenantAdmin, 2, func(p *KeyPair) error {
	_, err := p.Certificates()
	return err
}).Showing(func(p *KeyPair) any { return p.AuditView() }).KeptByRestore().
	WithSealedFields(func(_ string, d *system.Defined[KeyPair]) []system.SealedField { return d.Record.sealedFields() })

// Authority is a certificate authority that the cluster operates, with its certificate and its
// encrypted private key.
type Authority struct {
	Certificate *x509.Certificate
	Revision    uint64 // the revision of the stored definition; 0 if not yet stored

	use  AuthorityUse
	pair KeyPair
	seal nodeenv.Sealer
}

// AuthorityStore reads and creates the certificate authorities in the system group. Its methods take tenant
// names as they appear in the API, and are safe for concurrent use.
type AuthorityStore struct {
	Group *system.Group
	Env   *endpoint.Env
}

// Get returns a tenant's certificate authority for the given use, or nil if the tenant has none.
func (s AuthorityStore) Get(tenant string, use AuthorityUse) (*Authority, error) {
	d, found, err := authorityKind.Get(s.Group, tenant, string(use))
	if !found {
		return nil, err
	}
	chain, err := d.Record.Certificates()
	if err != nil {
		return nil, err
	}
	return &Authority{chain[0], d.Revision, use, d.Record, s.Env.Seal}, nil
}

// New creates a self-signed certificate authority with a new key, valid until end. The authority is not
// stored until the caller applies its Edit.
func (s AuthorityStore) New(use AuthorityUse, name string, now, end time.Time) (*Authority, error) {
	key, err := NewKey()
	if err != nil {
		return nil, err
	}
	// The random suffix distinguishes the authorities of different clusters.
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name + " " + rand.Text()[:8]}, NotBefore: now.Add(-backdate)}
	return (&Authority{use: use, seal: s.Env.Seal}).selfSigned(template, key, end)
}

// HasKey reports whether this node can decrypt the authority's private key.
func (a *Authority) HasKey() bool {
	_, err := a.pair.OpenKey(a.seal)
	return err == nil
}

// Renewed returns a copy of the authority with a new certificate that expires at end. The name and key
// are unchanged, so certificates that the authority has already issued remain valid.
func (a *Authority) Renewed(end time.Time) (*Authority, error) {
	key, err := a.pair.OpenKey(a.seal)
	if err != nil {
		return nil, err
	}
	old := a.Certificate
	return a.selfSigned(&x509.Certificate{RawSubject: old.RawSubject, SubjectKeyId: old.SubjectKeyId, NotBefore: old.NotBefore}, key, end)
}

// selfSigned returns a copy of the authority with a new self-signed CA certificate, built from template
// and valid until end.
func (a Authority) selfSigned(template *x509.Certificate, key crypto.Signer, end time.Time) (_ *Authority, err error) {
	template.NotAfter = end
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	template.BasicConstraintsValid = true
	template.IsCA = true
	template.MaxPathLenZero = true
	if a.Certificate, err = sign(template, template, key.Public(), key); err != nil {
		return nil, err
	}
	a.pair, err = SealKeyPair(a.seal, []*x509.Certificate{a.Certificate}, key)
	return &a, err
}

// Edit returns the write that stores the authority in the cluster-wide configuration (the system group).
// Applying the write fails with api.ErrConflict if the authority was created or changed concurrently.
func (a *Authority) Edit() system.Edit {
	if a.Revision == 0 {
		return authorityKind.Creating(string(a.use), a.pair)
	}
	return authorityKind.Storing(string(a.use), a.pair, a.Revision)
}

// Removal returns the write that deletes the authority and its private key from the cluster-wide
// configuration (the system group).
func (a *Authority) Removal() system.Edit { return authorityKind.Removing(string(a.use), a.Revision) }

// Issue signs a certificate for a public key. template provides the names, the extended key usage and
// the expiry, which Issue limits to the authority's own expiry. If the template has no serial number, a
// random one is used.
func (a *Authority) Issue(template x509.Certificate, public crypto.PublicKey, now time.Time) (*x509.Certificate, error) {
	if !now.Before(a.Certificate.NotAfter) {
		return nil, api.Refuse(api.ErrConflict, "Cannot issue a certificate because the CA %s has expired.", a.Certificate.Subject.CommonName)
	}
	key, err := a.pair.OpenKey(a.seal)
	if err != nil {
		return nil, err
	}
	template.NotAfter = timing.Min(template.NotAfter, a.Certificate.NotAfter)
	template.NotBefore = now.Add(-backdate)
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.BasicConstraintsValid = true
	return sign(&template, a.Certificate, public, deterministic{key})
}

// deterministic wraps a signer so that it produces deterministic ECDSA signatures (RFC 6979). The same
// template then always yields the same certificate.
type deterministic struct{ crypto.Signer }

func (d deterministic) Sign(_ io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return d.Signer.Sign(nil, digest, opts)
}

func sign(template, issuer *x509.Certificate, public crypto.PublicKey, key crypto.Signer) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, public, key)
	if err != nil {
		return nil, fmt.Errorf("cannot sign a certificate for %q: %w", template.Subject, err)
	}
	return x509.ParseCertificate(der)
}
