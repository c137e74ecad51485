package trust

import (
	"crypto/x509"
	"slices"
)

// findParents finds the issuer of each trusted certificate among the others.
func (t *tenantTrust) findParents() {
	for _, a := range t.authorities {
		issuer := findIssuer(a.cert, t.certificates)
		if a.link = linkOf(a.cert, issuer); issuer != nil && !isSelfIssued(a.cert) {
			a.parents = t.certificatesOf(identityOf(issuer))
		}
	}
}

// markRevoked finds the trusted certificates that are revoked themselves. Only its own file revokes
// a root: roots often have the serial 1, and so does their first device.
func (t *tenantTrust) markRevoked() {
	isUntrusted := func(key issuerHash) bool {
		return !slices.ContainsFunc(t.certificates, func(c *x509.Certificate) bool { return hashIssuer(c.RawSubjectPublicKeyInfo) == key })
	}
	for _, a := range t.authorities {
		a.revoked = t.revoked.matches(revocationLink(a.cert, a.link))
		if a.link.issuerKey == (issuerHash{}) { // no trusted CA has signed it, so their revocations are of other certificates
			a.revoked = slices.ContainsFunc(t.revoked[a.link.serialName], isUntrusted)
		}
		a.revoked = a.revoked || !isSelfIssued(a.cert) && t.revoked.hasSerial(a.link)
	}
}

// inheritFromParents lets the revocation, disabling and end of a trusted CA count for those below it. A
// CA with several certificates is enabled while one of them is, and lasts as long as the last enabled one.
// Each round only takes trust away, so it also ends for CAs that have signed each other.
func (t *tenantTrust) inheritFromParents() {
	for _, a := range t.authorities {
		if a.until = a.cert.NotAfter; a.Disabled {
			a.disabledBy = a
		}
	}
	for changed := true; changed; {
		changed = false
		for _, a := range t.authorities {
			var last *authority
			for _, parent := range a.parents {
				if parent.revoked && !a.revoked {
					a.revoked, changed = true, true
				}
				if parent.disabledBy == nil && (last == nil || parent.until.After(last.until)) {
					last = parent
				}
			}
			if last != nil && last.until.Before(a.until) {
				a.until, changed = last.until, true
			} else if last == nil && len(a.parents) > 0 && a.disabledBy == nil {
				a.disabledBy, changed = a.parents[0].disabledBy, true
			}
		}
	}
}
