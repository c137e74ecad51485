package pki

import (
	"bytes"
	"crypto/x509"
	"math/big"
	"slices"
)

type (
	serialHash [8]byte
	issuerHash [3]byte // the hash of an issuer's name or key; zero matches any issuer
)

// serialName identifies a certificate by the hashes of its serial number and its issuer's name. It is
// not always unique, because two CAs may have the same name.
type serialName struct {
	serial serialHash
	issuer issuerHash
}

// certificateID identifies a certificate for the purpose of revocation, by the hashes of its serial number, its
// issuer's name and its issuer's key.
type certificateID struct {
	serialName
	issuerKey issuerHash
}

// issuerID identifies a CA in the way in which a certificateID names its issuer.
type issuerID struct{ name, key issuerHash }

func issuerIDOf(ca *x509.Certificate) issuerID {
	return issuerID{hashIssuer(ca.RawSubject), hashIssuer(ca.RawSubjectPublicKeyInfo)}
}

func hashSerial(serial *big.Int) serialHash { return serialHash(hash(unsigned(serial).Bytes())) }

// unsigned converts a negative certificate serial number to the unsigned number that has the same two's
// complement bytes. That number is what the CA intended and what many tools print. Other serial numbers are
// returned unchanged.
func unsigned(serial *big.Int) *big.Int {
	if serial.Sign() >= 0 {
		return serial
	}
	size := new(big.Int).Not(serial).BitLen()/8 + 1
	return new(big.Int).Add(serial, new(big.Int).Lsh(big.NewInt(1), uint(8*size)))
}

func hashIssuer(der []byte) issuerHash {
	h := issuerHash(hash(der))
	h[0] |= 1 // never zero
	return h
}

// certificateIDOf returns the identifier by which certificate c is looked up in the revocations. The argument issuer
// is the certificate that signed c, or nil if that certificate is unknown.
func certificateIDOf(c, issuer *x509.Certificate) certificateID {
	l := certificateID{serialName: serialName{hashSerial(c.SerialNumber), hashIssuer(c.RawIssuer)}}
	if issuer != nil {
		l.issuerKey = hashIssuer(issuer.RawSubjectPublicKeyInfo)
	}
	return l
}

// revocationID returns the identifier under which a revocation of certificate c is stored. Normally that is
// l, the result of certificateIDOf for c. For a root, the hash of the whole certificate replaces the hash of the
// issuer's key, to distinguish the root from a device certificate with the same serial number.
func revocationID(c *x509.Certificate, l certificateID) certificateID {
	if isSelfIssued(c) && l.issuerKey == hashIssuer(c.RawSubjectPublicKeyInfo) {
		l.issuerKey = hashIssuer(c.Raw)
	}
	return l
}

// certificateIDSet is a set of certificate identifiers (links). It maps each serial number and issuer name to
// the hashes of the issuers' keys.
type certificateIDSet map[serialName][]issuerHash

func (s certificateIDSet) add(l certificateID) {
	if !s.has(l) {
		s[l.serialName] = append(s[l.serialName], l.issuerKey)
	}
}

func (s certificateIDSet) has(l certificateID) bool {
	return slices.Contains(s[l.serialName], l.issuerKey)
}

// matches reports whether the set contains the certificate identifier l. The serial number and issuer name
// must be equal. The issuer keys are compared only if both l and the set's entry specify one.
func (s certificateIDSet) matches(l certificateID) bool {
	var unknown issuerHash
	keys := s[l.serialName]
	return slices.Contains(keys, l.issuerKey) || slices.Contains(keys, unknown) || l.issuerKey == unknown && len(keys) > 0
}

// hasSerial reports whether the set contains the serial number of l in an entry that applies to every
// issuer.
func (s certificateIDSet) hasSerial(l certificateID) bool {
	return len(s[serialName{serial: l.serial}]) > 0
}

// hasAbsoluteSerial reports whether a certificate with a negative serial number is in the set under the absolute
// value of that number, as release 0.2.0 stored it. The argument l identifies the certificate. The result is
// false if serial is not negative.
func (s certificateIDSet) hasAbsoluteSerial(serial *big.Int, l certificateID) bool {
	if serial.Sign() >= 0 {
		return false
	}
	l.serial = hashSerial(new(big.Int).Abs(serial))
	return s.matches(l) || s.hasSerial(l)
}

func isSignedBy(c, issuer *x509.Certificate) bool {
	return bytes.Equal(c.RawIssuer, issuer.RawSubject) && issuer.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

// findIssuer returns the first of the candidates that has signed certificate c, or nil if none of them
// has.
func findIssuer(c *x509.Certificate, candidates []*x509.Certificate) *x509.Certificate {
	if i := slices.IndexFunc(candidates, func(issuer *x509.Certificate) bool { return isSignedBy(c, issuer) }); i >= 0 {
		return candidates[i]
	}
	return nil
}
