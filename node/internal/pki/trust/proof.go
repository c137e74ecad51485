package trust

import (
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// ErrProof says that bytes are no Proof.
var ErrProof = errors.New("trust: malformed proof")

// ProofKind is what a device has proven itself with.
type ProofKind byte

// The kinds. They are stored.
const (
	RawKey         ProofKind = 1
	ByTrustedCA    ProofKind = 2 // a certificate under a CA that the tenant has uploaded
	ByTenantsOwnCA ProofKind = 3
)

// maxLinks bounds the certificates of a device that a Proof names: its own, and intermediate CAs.
const maxLinks = 4

// CAID names a CA among those of a tenant, by its subject and key. A renewal with the same key keeps it.
type CAID [8]byte

type tenantID [8]byte

// Proof is what a session remembers of its handshake (docs/formats/session.md). With RawKey the
// other fields are zero.
type Proof struct {
	Kind     ProofKind
	CA       CAID      // the trusted certificate at which the chain ended
	NotAfter time.Time // the earliest end of a certificate below that CA, in whole seconds

	tenant tenantID
	links  [maxLinks]link // the device's certificate first
	count  int            // of links
}

func idOfTenant(name string) tenantID { return tenantID(hash([]byte(name))) }

func hash(b []byte) []byte {
	sum := sha256.Sum256(b)
	return sum[:]
}

// IsOf reports whether the device proved itself with this certificate, by issuer and serial.
func (p *Proof) IsOf(c *x509.Certificate) bool {
	return p.count > 0 && p.links[0].serialName == linkOf(c, nil).serialName
}

// Append appends the stored form: at most 78 bytes.
func (p *Proof) Append(dst []byte) []byte {
	if dst = append(dst, byte(p.Kind)); p.Kind == RawKey {
		return dst
	}
	end := p.NotAfter.Unix()
	dst = append(append(dst, p.tenant[:]...), p.CA[:]...)
	dst = append(dst, byte(end>>32), byte(end>>24), byte(end>>16), byte(end>>8), byte(end)) // enough for the year 9999
	for _, l := range p.links[:p.count] {
		dst = append(append(append(dst, l.serial[:]...), l.issuer[:]...), l.issuerKey[:]...)
	}
	return dst
}

// ParseProof reads what Append wrote.
func ParseProof(b []byte) (p Proof, err error) {
	f := wire.NewFields(b)
	if p.Kind = ProofKind(f.Byte()); p.Kind == ByTrustedCA || p.Kind == ByTenantsOwnCA {
		copy(p.tenant[:], f.Cut(len(p.tenant)))
		copy(p.CA[:], f.Cut(len(p.CA)))
		var end int64
		for range 5 {
			end = end<<8 | int64(f.Byte())
		}
		p.NotAfter = time.Unix(end, 0).UTC()
		for ; p.count == 0 || p.count < maxLinks && f.Len() > 0; p.count++ {
			l := &p.links[p.count]
			copy(l.serial[:], f.Cut(len(l.serial)))
			copy(l.issuer[:], f.Cut(len(l.issuer)))
			copy(l.issuerKey[:], f.Cut(len(l.issuerKey)))
		}
	}
	if f.Err() != nil || p.count == 0 && p.Kind != RawKey {
		return Proof{}, ErrProof
	}
	return p, nil
}

// CheckProof is for endpoint.Env. A proof that holds costs no read. Before one is declared void, the
// copy in memory is brought up to date: its CA may have been added a moment ago.
func (s *Service) CheckProof(now time.Time, proof []byte) (why string, err error) {
	p, err := ParseProof(proof)
	switch {
	case err != nil:
		return endpoint.WhyUntrusted, nil
	case p.Kind == RawKey, s.last.Load().judge(now, &p) == "":
		return "", nil
	}
	current, err := s.current()
	if err != nil {
		return "", err
	}
	return current.judge(now, &p), nil
}

// judge says why a proof with a certificate does not hold, or "".
func (s *snapshot) judge(now time.Time, p *Proof) (why string) {
	t := s.byID[p.tenant]
	if t == nil {
		return endpoint.WhyUntrusted
	}
	return t.judge(now, p)
}

func (t *tenantTrust) judge(now time.Time, p *Proof) (why string) {
	if why = t.judgeWithoutTime(p); why != "" {
		return why
	}
	switch {
	case t.isEarly(p.CA, now):
		return endpoint.WhyUntrusted
	case now.After(p.NotAfter), !t.valid[p.CA].has(now):
		return endpoint.WhyExpired
	}
	return ""
}

// judgeWithoutTime looks only at revocations, and at which CAs are enabled.
func (t *tenantTrust) judgeWithoutTime(p *Proof) (why string) {
	a := t.anchors[p.CA]
	switch {
	case a == nil:
		return endpoint.WhyUntrusted
	case a.revoked:
		return endpoint.WhyRevoked
	}
	for _, l := range p.links[:p.count] {
		if t.revoked.matches(l) || t.revoked.hasSerial(l) {
			return endpoint.WhyRevoked
		}
		if t.disabled.matches(l) {
			return endpoint.WhyUntrusted
		}
	}
	return ""
}
