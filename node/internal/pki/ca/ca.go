// Package ca keeps the certificate authorities that a cluster runs: one for its own servers, and one for
// the devices of each tenant that wants it. They are definitions in the system group, with sealed keys, so
// every node can issue certificates. It does not decide who gets one, or whom the servers trust.
package ca

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"time"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/system"
)

// Use says what an authority issues. It is the name of its definition.
type Use string

// Uses.
const (
	Servers Use = "servers" // in the management tenant
	Devices Use = "devices"
)

// backdate allows for devices whose clocks are behind, or show local time.
const backdate = 24 * time.Hour

var kind = system.NewKind("certificate authority", access.TenantAdmin, 2, func(p *KeyPair) error {
	_, err := p.Certificates()
	return err
}).Showing(func(p *KeyPair) any { return p.AuditView() })

// Authority issues certificates.
type Authority struct {
	Certificate *x509.Certificate
	Revision    uint64 // of its definition; 0 before it is stored

	use  Use
	pair KeyPair
	seal endpoint.Sealer
}

// Store reads and changes authorities. Tenants are named as in the API. It may be used concurrently.
type Store struct {
	Group *system.Group
	Env   *endpoint.Env
}

// Get returns an authority, or nil if there is none.
func (s Store) Get(tenant string, use Use) (*Authority, error) {
	d, found, err := kind.Get(s.Group, tenant, string(use))
	if !found {
		return nil, err
	}
	chain, err := d.Record.Certificates()
	if err != nil {
		return nil, err
	}
	return &Authority{chain[0], d.Revision, use, d.Record, s.Env.Seal}, nil
}

// New returns an authority with a new key. Its Edit stores it.
func (s Store) New(use Use, name string, now, end time.Time) (*Authority, error) {
	if err := format.Require(s.Env.FormatLevel(), format.Third, "make certificates"); err != nil {
		return nil, err
	}
	key, err := NewKey()
	if err != nil {
		return nil, err
	}
	// The random part tells the authorities of two clusters apart.
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name + " " + rand.Text()[:8]}, NotBefore: now.Add(-backdate)}
	return (&Authority{use: use, seal: s.Env.Seal}).selfSigned(template, key, end)
}

// HasKey reports whether this node can open the private key.
func (a *Authority) HasKey() bool {
	_, err := a.pair.OpenKey(a.seal)
	return err == nil
}

// Renewed returns the authority with another end. Its name and key stay, so what it has issued remains valid.
func (a *Authority) Renewed(end time.Time) (*Authority, error) {
	key, err := a.pair.OpenKey(a.seal)
	if err != nil {
		return nil, err
	}
	old := a.Certificate
	return a.selfSigned(&x509.Certificate{RawSubject: old.RawSubject, SubjectKeyId: old.SubjectKeyId, NotBefore: old.NotBefore}, key, end)
}

// selfSigned returns a copy of the authority with a new certificate.
func (a Authority) selfSigned(template *x509.Certificate, key crypto.Signer, end time.Time) (_ *Authority, err error) {
	template.NotAfter, template.KeyUsage = end, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
	template.BasicConstraintsValid, template.IsCA, template.MaxPathLenZero = true, true, true
	if a.Certificate, err = sign(template, template, key.Public(), key); err != nil {
		return nil, err
	}
	a.pair, err = SealKeyPair(a.seal, []*x509.Certificate{a.Certificate}, key)
	return &a, err
}

// Edit stores the authority. It fails with backend.ErrConflict if somebody else has made or changed it meanwhile.
func (a *Authority) Edit() system.Edit {
	if a.Revision == 0 {
		return kind.Creating(string(a.use), a.pair)
	}
	return kind.Storing(string(a.use), a.pair, a.Revision)
}

// Removal removes the authority with its key.
func (a *Authority) Removal() system.Edit { return kind.Removing(string(a.use), a.Revision) }

// Issue signs a certificate for a public key. The template gives the names, the extended use and the end,
// which Issue moves forward to the authority's own. Without a serial number it gets a random one.
func (a *Authority) Issue(template x509.Certificate, public crypto.PublicKey, now time.Time) (*x509.Certificate, error) {
	if !now.Before(a.Certificate.NotAfter) {
		return nil, backend.Refuse(backend.ErrConflict, "The CA %s has expired.", a.Certificate.Subject.CommonName)
	}
	key, err := a.pair.OpenKey(a.seal)
	if err != nil {
		return nil, err
	}
	template.NotAfter = timing.Min(template.NotAfter, a.Certificate.NotAfter)
	template.NotBefore, template.KeyUsage, template.BasicConstraintsValid = now.Add(-backdate), x509.KeyUsageDigitalSignature, true
	return sign(&template, a.Certificate, public, deterministic{key})
}

// deterministic signs by RFC 6979, so the same template gives the same certificate.
type deterministic struct{ crypto.Signer }

func (d deterministic) Sign(_ io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return d.Signer.Sign(nil, digest, opts)
}

func sign(template, issuer *x509.Certificate, public crypto.PublicKey, key crypto.Signer) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, public, key)
	if err != nil {
		return nil, fmt.Errorf("ca: signing a certificate for %q: %w", template.Subject, err)
	}
	return x509.ParseCertificate(der)
}

// Reseal seals the keys of the tenants' authorities again that are under an old seal key, and returns their number.
// The tenants may be named as in records.
func (s Store) Reseal(ctx context.Context, tenants []string) (count int, err error) {
	for _, tenant := range tenants {
		n, err := Reseal(ctx, s, kind, access.Named(tenant), func(p *KeyPair) *KeyPair { return p })
		if count += n; err != nil {
			return count, err
		}
	}
	return count, nil
}

// Reseal does the same for a tenant's definitions of any kind that holds a KeyPair.
func Reseal[T any](ctx context.Context, s Store, k *system.Kind[T], tenant string, pairOf func(*T) *KeyPair) (count int, err error) {
	all, _, err := k.All(s.Group, tenant, nil)
	for name, d := range all {
		changed, err := pairOf(&d.Record).Reseal(s.Env.Seal)
		if changed {
			_, err = k.Put(ctx, s.Group, system.NodeIn(tenant), name, d.Record, d.Revision)
			count++
		}
		if err != nil {
			return count, fmt.Errorf("sealing the key of %s in %s again: %w", name, tenant, err)
		}
	}
	return count, err
}
