package pki

import (
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// ErrProof indicates that the bytes passed to ParseProof are not a valid encoded Proof.
var ErrProof = errors.New("the stored record of how the device authenticated is malformed")

// ProofKind identifies the type of credential with which a device authenticated.
type ProofKind byte

// These are the kinds of proof. The values are stored, so they must not change.
const (
	RawKey         ProofKind = 1
	ByTrustedCA    ProofKind = 2 // a certificate under a CA that the tenant has uploaded
	ByTenantsOwnCA ProofKind = 3
)

// maxLinks is the maximum number of certificates that a Proof identifies, counting the device's own
// certificate and its intermediate CAs.
const maxLinks = 4

// CAID identifies one of a tenant's CAs by a hash of its subject and public key. It stays the same when
// the CA is renewed with the same key.
type CAID [8]byte

type tenantID [8]byte

// Proof records how a device authenticated in its DTLS handshake, and is stored with the session
// (docs/formats/session.md). If Kind is RawKey, the other fields are zero.
type Proof struct {
	Kind     ProofKind
	CA       CAID      // the trusted certificate at which the chain ended
	NotAfter time.Time // the earliest expiry of the certificates below that CA, in whole seconds

	tenant tenantID
	links  [maxLinks]certificateID // the device's certificate first
	count  int                     // the number of used entries in links
}

func idOfTenant(name string) tenantID { return tenantID(hash([]byte(name))) }

func hash(b []byte) []byte {
	sum := sha256.Sum256(b)
	return sum[:]
}

// IsOf reports whether the device authenticated with certificate c, comparing the issuer name and the
// serial number.
func (p *Proof) IsOf(c *x509.Certificate) bool {
	return p.count > 0 && p.links[0].serialName == certificateIDOf(c, nil).serialName
}

// Append appends the binary encoding of the proof, at most 78 bytes, to dst.
func (p *Proof) Append(dst []byte) []byte {
	dst = append(dst, byte(p.Kind))
	if p.Kind == RawKey {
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

// ParseProof decodes a Proof that Proof.Append encoded. It returns ErrProof if the bytes are malformed.
func ParseProof(b []byte) (p Proof, err error) {
	f := wire.NewFields(b)
	p.Kind = ProofKind(f.Byte())
	if p.Kind == ByTrustedCA || p.Kind == ByTenantsOwnCA {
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

// CheckProof checks whether the credentials with which a DTLS session was authenticated are still accepted.
// The argument proof is the session's encoded Proof. The result is the reason for rejecting it, or "" if it
// is valid. CheckProof implements the hook in endpoint.Env.
//
// A valid proof is confirmed from the cached trust settings, without a store read. Before rejecting a proof,
// CheckProof refreshes the cache, because the proof's CA may have just been added.
func (s *Service) CheckProof(now time.Time, proof []byte) (why string, err error) {
	p, err := ParseProof(proof)
	switch {
	case err != nil:
		return endpoint.WhyUntrusted, nil
	case p.Kind == RawKey, s.snapshots.Last().judge(now, &p) == "":
		return "", nil
	}
	current, err := s.current()
	if err != nil {
		return "", err
	}
	return current.judge(now, &p), nil
}

// judge returns the reason why a certificate-based proof is invalid at the time now, or "" if the proof
// is valid.
func (s *snapshot) judge(now time.Time, p *Proof) (why string) {
	t := s.byID[p.tenant]
	if t == nil {
		return endpoint.WhyUntrusted
	}
	return t.judge(now, p)
}

// judge returns the reason why this tenant does not accept a certificate-based proof at the time now,
// or "" if the proof is valid.
func (t *tenantTrust) judge(now time.Time, p *Proof) (why string) {
	why = t.judgeWithoutTime(p)
	if why != "" {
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

// judgeWithoutTime returns the reason why a proof is invalid because of a revocation or a disabled or
// removed CA, or "" if there is no such reason. It ignores validity dates.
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
		if !a.detached { // the state of the CAs above is inherited already, and other links are cross-certificates
			continue
		}
		why = t.blockedIssuers[issuerID{l.issuer, l.issuerKey}]
		if why != "" {
			return why
		}
	}
	return ""
}
