package pki

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/system"
)

// A trusted CA whose issuer is unknown may be below any other CA. Its devices need not send the certificates that
// would show this, so a request needs a confirmation if it makes such a CA admit devices while another CA is revoked or
// disabled.

// UnknownIssuerEffect is the code of the effect that a CA admits devices although it may be below a revoked or disabled CA.
const UnknownIssuerEffect = "unknown-issuer"

// confirmRevocation asks for consent if the entries and edits revoke a CA, and spare a trusted CA that may be below it.
func (t *tenantTrust) confirmRevocation(consent api.Consent, entries []entry, edits []system.Edit) error {
	if len(t.unlinked()) == 0 {
		return nil
	}
	revoked := revokedLinks(t.chunks)
	for i := range entries {
		revoked.add(entries[i].link())
	}
	after, err := t.after(edits, revoked)
	if err != nil {
		return err
	}
	newlyRevoked := withoutCAs(after.allRevokedCAs(), t.allRevokedCAs())
	spared := after.possiblyBelow(after.unlinked(), newlyRevoked)
	return consent.Require(unknownIssuerEffects(spared,
		"First add the missing intermediate CAs to the trusted CAs, or revoke each named CA that is below the CA that you are revoking.")...)
}

// withoutCAs deletes the certificates from list whose CA also has a certificate in others.
func withoutCAs(list, others []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(list, func(c *x509.Certificate) bool {
		return slices.ContainsFunc(others, func(other *x509.Certificate) bool { return identityOf(other) == identityOf(c) })
	})
}

// confirmChange asks for consent if edits that add, enable or disable trusted certificates could let the devices of a
// revoked or disabled CA in.
func (t *tenantTrust) confirmChange(consent api.Consent, edits []system.Edit) error {
	after, err := t.after(edits, t.revoked)
	if err != nil {
		return err
	}
	admitted := slices.DeleteFunc(after.unlinked(), func(a *authority) bool { return t.valid[a.id()].lastsBeyond(time.Now()) })
	doubtful := after.possiblyBelow(admitted, slices.Concat(after.allRevokedCAs(), after.disabledCAs()))
	advice := "To settle this, add the missing CAs of the chain in the same request."
	if len(doubtful) == 0 {
		doubtful = after.possiblyBelow(after.unlinked(), t.lockedOutBy(after))
		advice = "First add the missing intermediate CAs to the trusted CAs, or disable each named CA that is below the CA that you are disabling."
	}
	effects := unknownIssuerEffects(doubtful, advice)
	renewed := slices.DeleteFunc(slices.Clone(after.authorities), func(a *authority) bool { return a.revoked || !t.isRemembered(a.cert) })
	if len(renewed) > 0 {
		effects = append(effects, platform.Effect{
			Code: ReadmitEffect, Counts: map[string]int64{"authorities": int64(len(renewed))},
			Message: fmt.Sprintf("A revoked CA has the same subject and key as %s, so the devices below the revoked CA could connect again.",
				namesOf(renewed)),
		})
	}
	return consent.Require(effects...)
}

// unknownIssuerEffects returns the effect that names the given CAs, or no effect if there are none.
func unknownIssuerEffects(authorities []*authority, advice string) []platform.Effect {
	if len(authorities) == 0 {
		return nil
	}
	return []platform.Effect{{
		Code: UnknownIssuerEffect, Counts: map[string]int64{"authorities": int64(len(authorities))},
		Message: fmt.Sprintf("The devices of %s would be accepted, although they may be below a revoked or disabled CA. "+
			"The server cannot tell, because the issuer is not among the trusted CAs. %s", namesOf(authorities), advice),
	}}
}

// unlinked returns the trusted certificates that admit devices now or later, and whose CA has no known issuer.
func (t *tenantTrust) unlinked() (found []*authority) {
	for _, a := range t.authorities {
		linked := t.find(a.identity, func(other *authority) bool { return !other.hasUnknownIssuer() })
		if linked == nil && a.valid.lastsBeyond(time.Now()) {
			found = append(found, a)
		}
	}
	return found
}

// allRevokedCAs returns the certificates of the tenant's revoked CAs, whether or not they are in its trusted list.
func (t *tenantTrust) allRevokedCAs() []*x509.Certificate {
	all := slices.Clone(t.revokedCAs)
	for _, a := range t.authorities {
		if a.revoked {
			all = append(all, a.cert)
		}
	}
	return all
}

// disabledCAs returns the certificates of the trusted CAs that have no enabled certificate.
func (t *tenantTrust) disabledCAs() (found []*x509.Certificate) {
	for _, a := range t.authorities {
		enabled := t.find(a.identity, func(other *authority) bool { return other.disabledBy == nil })
		if enabled == nil {
			found = append(found, a.cert)
		}
	}
	return found
}

// lockedOutBy returns the CAs that were trusted in t, directly or through their issuer, and are disabled in after. A
// CA of a new hierarchy that is added in the disabled state is not among them, because nobody means to lock it out.
func (t *tenantTrust) lockedOutBy(after *tenantTrust) []*x509.Certificate {
	return slices.DeleteFunc(withoutCAs(after.disabledCAs(), t.disabledCAs()), func(c *x509.Certificate) bool {
		return len(t.certificatesOf(identityOf(c))) == 0 && findIssuer(c, t.certificates) == nil
	})
}

// possiblyBelow returns those of the unlinked CAs that may be below one of the upper CAs.
func (t *tenantTrust) possiblyBelow(unlinked []*authority, upper []*x509.Certificate) (found []*authority) {
	for _, a := range unlinked {
		if slices.ContainsFunc(upper, func(c *x509.Certificate) bool { return t.mayDescend(a.cert, c) }) {
			found = append(found, a)
		}
	}
	return found
}

// mayDescend reports whether the certificate lower, whose issuer is unknown, may be below the CA upper. This is ruled
// out if lower has the same issuer as upper or a CA above it, or if a path length constraint leaves no room for it.
func (t *tenantTrust) mayDescend(lower, upper *x509.Certificate) bool {
	if !canIssue(upper) {
		return false
	}
	needed := 1 // the number of CAs below c: the unknown issuer, and lower if it is a CA
	if lower.IsCA {
		needed++
	}
	rest := slices.Concat(t.certificates, t.revokedCAs)
	for c := upper; c != nil; c = findIssuer(c, rest) {
		if c.BasicConstraintsValid && c.MaxPathLen >= 0 && c.MaxPathLen < needed {
			return false
		}
		if isSelfIssued(c) {
			break
		}
		if slices.Equal(c.RawIssuer, lower.RawIssuer) {
			return false
		}
		rest = slices.DeleteFunc(rest, c.Equal) // CAs may have signed each other
		needed++
	}
	return true
}
