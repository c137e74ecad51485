package trust

import (
	"bytes"
	"crypto/x509"
	"math/big"
	"slices"
)

type (
	serialHash [8]byte
	issuerHash [3]byte // of an issuer's name or key; zero stands for any
)

// serialName names a certificate by its serial and its issuer's name. Two CAs may have the same name.
type serialName struct {
	serial serialHash
	issuer issuerHash
}

// link names a certificate as a revocation does.
type link struct {
	serialName
	issuerKey issuerHash
}

func hashSerial(serial *big.Int) serialHash { return serialHash(hash(unsigned(serial).Bytes())) }

// unsigned reads the bytes of a negative serial without a sign, as its CA meant them and many tools print them.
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

// linkOf names a certificate. issuer is nil if it is not known.
func linkOf(c, issuer *x509.Certificate) link {
	l := link{serialName: serialName{hashSerial(c.SerialNumber), hashIssuer(c.RawIssuer)}}
	if issuer != nil {
		l.issuerKey = hashIssuer(issuer.RawSubjectPublicKeyInfo)
	}
	return l
}

// revocationLink returns the link under which a certificate is revoked. A root has the hash of the whole
// certificate in place of its issuer's key, which tells it from a device with its serial.
func revocationLink(c *x509.Certificate, l link) link {
	if isSelfIssued(c) && l.issuerKey == hashIssuer(c.RawSubjectPublicKeyInfo) {
		l.issuerKey = hashIssuer(c.Raw)
	}
	return l
}

// linkSet has the issuers' keys for each serialName.
type linkSet map[serialName][]issuerHash

func (s linkSet) add(l link) {
	if !s.has(l) {
		s[l.serialName] = append(s[l.serialName], l.issuerKey)
	}
}

func (s linkSet) has(l link) bool { return slices.Contains(s[l.serialName], l.issuerKey) }

// matches is like has, but a key that is not known matches any.
func (s linkSet) matches(l link) bool {
	var unknown issuerHash
	keys := s[l.serialName]
	return slices.Contains(keys, l.issuerKey) || slices.Contains(keys, unknown) || l.issuerKey == unknown && len(keys) > 0
}

// hasSerial reports that the set has the serial under every issuer.
func (s linkSet) hasSerial(l link) bool { return len(s[serialName{serial: l.serial}]) > 0 }

// hasMagnitude reports that a negative serial is there without its minus, as release 0.2.0 stores it.
func (s linkSet) hasMagnitude(serial *big.Int, l link) bool {
	if serial.Sign() >= 0 {
		return false
	}
	l.serial = hashSerial(new(big.Int).Abs(serial))
	return s.matches(l) || s.hasSerial(l)
}

func isSignedBy(c, issuer *x509.Certificate) bool {
	return bytes.Equal(c.RawIssuer, issuer.RawSubject) && issuer.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

// findIssuer returns the first candidate that has signed a certificate, or nil.
func findIssuer(c *x509.Certificate, candidates []*x509.Certificate) *x509.Certificate {
	if i := slices.IndexFunc(candidates, func(issuer *x509.Certificate) bool { return isSignedBy(c, issuer) }); i >= 0 {
		return candidates[i]
	}
	return nil
}
