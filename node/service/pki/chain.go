package pki

import (
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"slices"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/internal/util/timing"
	"dormouse/node/transport/refusals"
)

var commonName = asn1.ObjectIdentifier{2, 5, 4, 3}

// checkLeaf performs the checks of a device's certificate that need no CA: common name, key usage and
// validity dates. They run first, for known and unknown devices alike, so the DTLS alert for a failed check
// does not reveal to an attacker whether the device name is registered.
func checkLeaf(c *x509.Certificate, now time.Time) *Refusal {
	names := 0
	for _, attribute := range c.Subject.Names {
		if attribute.Type.Equal(commonName) {
			names++
		}
	}
	switch {
	case names != 1 || c.Subject.CommonName == "":
		return refuse(refusals.OtherName, "The certificate's subject must have exactly one non-empty common name (CN), but has %d.", names)
	case c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageDigitalSignature == 0:
		return refuse(refusals.BadCertificate, "The certificate's key usage does not include digitalSignature.")
	}
	return checkDates(c, now)
}

func checkDates(c *x509.Certificate, now time.Time) *Refusal {
	switch {
	case now.After(c.NotAfter):
		return refuse(refusals.Expired, "The certificate %.100q expired at %s.", c.Subject, c.NotAfter.UTC().Format(time.RFC3339))
	case now.Before(c.NotBefore):
		return refuse(refusals.NotYetValid, "The certificate %.100q is not valid before %s.", c.Subject, c.NotBefore.UTC().Format(time.RFC3339))
	}
	return nil
}

// verifyChain verifies the certificate sent[0] against the trusted roots, and returns all valid chains,
// shortest first. The remaining certificates, sent[1:], may be used as intermediates.
func verifyChain(sent []*x509.Certificate, roots *x509.CertPool, now time.Time, usage x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
	if roots == nil {
		panic("trust: without roots, crypto/x509 takes those of the system")
	}
	intermediates := x509.NewCertPool()
	for _, c := range sent[1:] {
		if !isSelfIssued(c) { // a root sent by the client proves nothing, and would cost signature checks
			intermediates.AddCert(c)
		}
	}
	chains, err := sent[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}})
	slices.SortStableFunc(chains, func(a, b []*x509.Certificate) int { return len(a) - len(b) })
	return chains, err
}

// verify checks a device's certificate chain against the tenant's enabled CAs and its revocations. On
// success it returns the Proof to store in the session, and the chain up to the nearest trusted
// certificate.
func (t *tenantTrust) verify(sent []*x509.Certificate, now time.Time) (p Proof, chain []*x509.Certificate, _ *Refusal) {
	chains, err := verifyChain(sent, t.enabled, now, x509.ExtKeyUsageClientAuth)
	if err != nil {
		return p, nil, refusalOf(err, sent, now)
	}
	chain = chains[0]
	anchor := identityOf(chain[len(chain)-1])
	p = Proof{Kind: ByTrustedCA, CA: CAID(anchor[:]), NotAfter: sent[0].NotAfter, tenant: idOfTenant(t.name)}
	if t.find(anchor, func(a *authority) bool { return a.Own }) != nil {
		p.Kind = ByTenantsOwnCA
	}
	for _, c := range chain[:len(chain)-1] {
		p.NotAfter = timing.Min(p.NotAfter, c.NotAfter)
	}
	for i, c := range sent { // include certificates above the trusted CA, whose revocation also applies
		if i > 0 && (isSelfIssued(c) || identityOf(c) == anchor) {
			continue
		}
		if p.count == maxLinks {
			return p, nil, refuse(refusals.BadCertificate, "The device's chain exceeds the limit of %d intermediate CAs.", maxLinks-1)
		}
		if at := slices.IndexFunc(chain, c.Equal); at >= 0 && at+1 < len(chain) {
			p.links[p.count] = certificateIDOf(c, chain[at+1])
		} else {
			p.links[p.count] = certificateIDOf(c, findIssuer(c, slices.Concat(t.certificates, t.revokedCAs, sent)))
		}
		if t.revoked.hasAbsoluteSerial(c.SerialNumber, p.links[p.count]) {
			return p, nil, refuse(refusals.Revoked, "The revoked certificate has the serial number %s and the issuer %.100q.", c.SerialNumber.Text(16), c.Issuer)
		}
		p.count++
	}
	if t.isEarly(p.CA, now) {
		return p, nil, refuse(refusals.NotYetValid, "A trusted CA certificate in the device's chain is not valid yet.")
	}
	switch t.judge(now, &p) {
	case "":
		return p, chain, nil
	case endpoint.WhyRevoked:
		return p, nil, refuse(refusals.Revoked, "The device's certificate has the serial number %s and the issuer %.100q.", sent[0].SerialNumber.Text(16), sent[0].Issuer)
	case endpoint.WhyExpired:
		return p, nil, refuse(refusals.Expired, "A trusted CA certificate in the device's chain has expired.")
	}
	return p, nil, refuse(refusals.UnknownCA, "An intermediate CA in the device's chain is disabled.")
}

// refusalOf converts an error from verifyChain to a Refusal with a cause and an explanation for users.
func refusalOf(err error, sent []*x509.Certificate, now time.Time) *Refusal {
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	if isInvalid && invalid.Reason == x509.Expired {
		if r := checkDates(invalid.Cert, now); r != nil {
			return r
		}
	}
	text := strings.ReplaceAll(err.Error(), "x509: ", "")
	switch _, isUnknown := errors.AsType[x509.UnknownAuthorityError](err); {
	case !isUnknown:
		return refuse(refusals.BadCertificate, "%s.", text)
	case strings.Contains(text, "insecure algorithm"):
		return refuse(refusals.BadCertificate, "The device's certificate or an intermediate CA is signed with SHA-1 or MD5, which are not accepted.")
	case strings.Contains(text, "cannot sign this kind"):
		return refuse(refusals.UnknownCA, "An issuer in the device's chain is not marked as a CA that may sign certificates.")
	case strings.Contains(text, "possibly because"):
		return refuse(refusals.UnknownCA, "The certificate's issuer %.100q has the name of a known CA, but a different key.", sent[0].Issuer)
	}
	return refuse(refusals.UnknownCA, "The certificate's issuer is %.100q.", sent[0].Issuer)
}

// holder identifies a tenant that has passed the proof of possession for one of the CAs in a device's
// certificate chain.
type holder struct {
	tenant    *tenantTrust
	authority *authority
	distance  int // the length of the chain
}

// candidates returns the tenants that might trust a device's certificate chain. A tenant qualifies if the
// subject of one of its trusted certificates equals an issuer name in the chain. Signatures are not checked.
func (s *snapshot) candidates(chain []*x509.Certificate) (tenants []*tenantTrust) {
	for _, c := range chain {
		for _, t := range s.byIssuer[string(c.RawIssuer)] {
			if !slices.Contains(tenants, t) {
				tenants = append(tenants, t)
			}
		}
	}
	return tenants
}

// holders returns the tenants that have passed the proof of possession for a CA in a device's certificate
// chain, starting with the CA nearest to the device. The tenant given as the argument except is left out.
//
// Certificates that tenants have uploaded are never used as intermediates in this search. Otherwise a tenant
// could certify a manufacturer's public key under the tenant's own root, prove possession of that root, and
// so capture the manufacturer's devices.
func (s *snapshot) holders(chain []*x509.Certificate, now time.Time, except *tenantTrust) (found []holder) {
	for _, t := range s.candidates(chain) {
		if t == except {
			continue
		}
		chains, _ := verifyChain(chain, t.proven, now, x509.ExtKeyUsageAny)
		for _, c := range chains {
			identity := identityOf(c[len(c)-1])
			a := t.find(identity, (*authority).registers)
			if a == nil {
				a = t.find(identity, (*authority).proven)
			}
			found = append(found, holder{t, a, len(c)})
		}
	}
	slices.SortStableFunc(found, func(a, b holder) int { return a.distance - b.distance })
	return found
}
