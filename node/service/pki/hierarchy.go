package pki

import (
	"crypto/x509"
	"slices"
)

// findParents links each of the tenant's trusted certificates to the trusted certificates of its
// issuer.
func (t *tenantTrust) findParents() {
	for _, a := range t.authorities {
		issuer := findIssuer(a.cert, t.certificates)
		a.link = certificateIDOf(a.cert, issuer)
		if issuer != nil && !isSelfIssued(a.cert) {
			a.parents = t.certificatesOf(identityOf(issuer))
		}
	}
}

// hasUnknownIssuer reports whether the certificate is neither a root nor signed by a trusted CA. Only a chain that a
// device sends can show which CAs are above it.
func (a *authority) hasUnknownIssuer() bool { return len(a.parents) == 0 && !isSelfIssued(a.cert) }

// markRevoked flags each of the tenant's trusted certificates that has itself been revoked, or whose issuer is a
// revoked CA outside the trusted list. A revocation by serial number never applies to a root, because a root and its
// first device often both have the serial number 1. To revoke a root, the user must upload the root certificate itself.
func (t *tenantTrust) markRevoked() {
	isUntrusted := func(key issuerHash) bool {
		return !slices.ContainsFunc(t.certificates, func(c *x509.Certificate) bool { return hashIssuer(c.RawSubjectPublicKeyInfo) == key })
	}
	for _, a := range t.authorities {
		a.revoked = t.revoked.matches(revocationID(a.cert, a.link))
		if a.link.issuerKey == (issuerHash{}) { // no trusted CA signed it, so revocations by trusted CAs refer to other certificates
			a.revoked = slices.ContainsFunc(t.revoked[a.link.serialName], isUntrusted)
		}
		a.revoked = a.revoked || !isSelfIssued(a.cert) && t.revoked.hasSerial(a.link)
		a.revoked = a.revoked || findIssuer(a.cert, t.revokedCAs) != nil
	}
}

// inheritFromParents propagates the revocation, disabling and expiry of each trusted CA to the trusted
// certificates below it in the hierarchy.
//
// A renewed CA can have several certificates. It counts as enabled if any of them is enabled, and expires
// when the last enabled one expires. The propagation only ever removes trust, so it terminates even if CAs
// have signed each other.
func (t *tenantTrust) inheritFromParents() {
	for _, a := range t.authorities {
		a.until = a.cert.NotAfter
		a.detached = a.hasUnknownIssuer()
		if a.Disabled {
			a.disabledBy = a
		}
	}
	for changed := true; changed; {
		changed = false
		for _, a := range t.authorities {
			var last *authority
			for _, parent := range a.parents {
				if parent.revoked && !a.revoked {
					a.revoked = true
					changed = true
				}
				if parent.detached && !a.detached {
					a.detached = true
					changed = true
				}
				if parent.disabledBy == nil && (last == nil || parent.until.After(last.until)) {
					last = parent
				}
			}
			if last != nil && last.until.Before(a.until) {
				a.until = last.until
				changed = true
			} else if last == nil && len(a.parents) > 0 && a.disabledBy == nil {
				a.disabledBy = a.parents[0].disabledBy
				changed = true
			}
		}
	}
}
