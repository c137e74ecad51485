package trust

import (
	"slices"
	"time"

	"dormouse/node/backend"
	"dormouse/node/system"
)

// A CA that was renewed has several certificates with one subject and key. They share the proof of
// possession, its time, and the place as the CA's registrar.

// certificatesOf returns the tenant's certificates of a CA.
func (t *tenantTrust) certificatesOf(identity caIdentity) []*authority {
	return slices.DeleteFunc(slices.Clone(t.authorities), func(a *authority) bool { return a.identity != identity })
}

// shareProofs gives each certificate the first proof of its CA. The records differ only if a proof and a
// renewal were stored at the same moment.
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

// inherit gives a new certificate what the tenant's other certificates of its CA have.
func (t *tenantTrust) inherit(a *authority, w Change) {
	if other := t.find(a.identity, (*authority).proven); other != nil {
		a.markProven(other.Proven)
	}
	if w.AutoRegistration == nil {
		a.AutoRegistration = t.find(a.identity, func(other *authority) bool { return other.AutoRegistration }) != nil
	}
}

// claimRegistration sets since when a record of a CA registers devices. It refuses a second tenant.
func (s *snapshot) claimRegistration(t *tenantTrust, of *authority, r *record) error {
	if !r.registers() {
		return nil
	}
	if before := t.find(of.identity, (*authority).registers); before != nil {
		r.RegistersSince = before.RegistersSince
		return nil
	}
	if s.registrarOf(of) != nil {
		return backend.Refuse(backend.ErrConflict, "This CA registers devices for another tenant. It can be used here with autoRegistrationEnabled set to false.")
	}
	r.RegistersSince = time.Now()
	return nil
}

// editsFor returns the edits that store a changed record. A proof and a change of auto-registration
// also reach the other certificates of its CA.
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

// handOver returns the edits that store what shareProofs has given to the other certificates of a CA.
func (t *tenantTrust) handOver(removed *authority) (edits []system.Edit) {
	for _, a := range t.certificatesOf(removed.identity) {
		if a != removed && !a.Proven.Equal(t.records[a.fingerprint].Record.Proven) {
			edits = append(edits, certificateKind.Storing(a.fingerprint, a.record, a.revision))
		}
	}
	return edits
}
