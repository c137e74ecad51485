package pki

import (
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/system"
)

// A renewed CA has several certificates with the same subject and key. These certificates share the
// proof of possession, the time of that proof, and the tenant's right to register the CA's devices
// automatically.

// certificatesOf returns all of the tenant's trusted certificates that belong to the CA with the given
// subject and key.
func (t *tenantTrust) certificatesOf(identity caIdentity) []*authority {
	return slices.DeleteFunc(slices.Clone(t.authorities), func(a *authority) bool { return a.identity != identity })
}

// shareProofs makes a proof of possession apply to all certificates of the same CA, by copying the CA's
// earliest proof to each of them in memory. The stored records normally agree already. They differ only if a
// proof and a renewed certificate were stored concurrently.
func (t *tenantTrust) shareProofs() {
	for _, a := range t.authorities {
		for _, other := range t.certificatesOf(a.identity) {
			if other.proven() && (!a.proven() || other.Proven.Before(a.Proven)) {
				a.Proven, a.RegistersSince = other.Proven, other.RegistersSince
			}
		}
		if a.registers() && a.RegistersSince.IsZero() {
			a.RegistersSince = a.Proven
		}
	}
}

// inherit initializes a newly added certificate of a CA from the tenant's existing certificates of that CA.
// It copies the proof of possession. It also copies the auto-registration setting, unless the request w
// specifies that setting.
func (t *tenantTrust) inherit(a *authority, w Change) {
	if other := t.find(a.identity, (*authority).proven); other != nil {
		a.markProven(other.Proven)
	}
	if w.AutoRegistration == nil {
		a.AutoRegistration = t.find(a.identity, func(other *authority) bool { return other.AutoRegistration }) != nil
	}
}

// claimRegistration reserves for tenant t the right to register a CA's devices automatically, which only one
// tenant may have. It records in r.RegistersSince when the tenant obtained that right, or returns
// api.ErrConflict if another tenant has it. It does nothing if the certificate record r does not enable
// auto-registration.
func (s *snapshot) claimRegistration(t *tenantTrust, of *authority, r *record) error {
	if !r.registers() {
		return nil
	}
	if before := t.find(of.identity, (*authority).registers); before != nil {
		r.RegistersSince = before.RegistersSince
		return nil
	}
	if s.registrarOf(of) != nil {
		return api.Refuse(api.ErrConflict, "This CA already registers devices automatically for another tenant. To use it in this tenant, set %s to false.", platform.Field("autoRegistrationEnabled"))
	}
	r.RegistersSince = time.Now()
	return nil
}

// editsFor returns the edits that store the changed record of trusted certificate a. A proof of
// possession and a change of the auto-registration setting are also applied to the other certificates
// of the same CA.
func (s *snapshot) editsFor(t *tenantTrust, a *authority, changed record) (edits []system.Edit, err error) {
	switched := changed.AutoRegistration != a.AutoRegistration
	for _, other := range t.certificatesOf(a.identity) {
		r := other.record
		if other == a {
			r = changed
		} else if !switched && changed.proven() == r.proven() {
			continue
		}
		if changed.proven() && !r.proven() {
			r.markProven(changed.Proven)
		}
		if switched {
			r.AutoRegistration = changed.AutoRegistration
		}
		if err := s.claimRegistration(t, a, &r); err != nil {
			return nil, err
		}
		edits = append(edits, certificateKind.Storing(other.fingerprint, r, other.revision))
	}
	return edits, nil
}

// editsKeepingProof returns the edits that keep a CA's proof of possession from being lost when one of the CA's
// certificates is removed. The remaining certificates may have the proof only in memory (see shareProofs), so
// the edits write it to their stored records.
func (t *tenantTrust) editsKeepingProof(removed *authority) (edits []system.Edit) {
	for _, a := range t.certificatesOf(removed.identity) {
		if a != removed && !a.Proven.Equal(t.records[a.fingerprint].Record.Proven) {
			edits = append(edits, certificateKind.Storing(a.fingerprint, a.record, a.revision))
		}
	}
	return edits
}
