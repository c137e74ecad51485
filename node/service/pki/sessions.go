package pki

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/traffic"
)

// TenantOf returns the tenant whose CA authenticated a DTLS session, given the session's Proof. The caller
// should call Refresh first.
//
// The result inUse is false if the session was made without a certificate, or has been invalidated by a
// revocation or a change to the tenant's CAs. Expiry is ignored, so that a device with an expired certificate
// can still be found.
func (s *Service) TenantOf(p *Proof) (tenant string, inUse bool) {
	t := s.snapshots.Last().byID[p.tenant]
	if t == nil || p.Kind == RawKey {
		return "", false
	}
	return t.name, t.judgeWithoutTime(p) == ""
}

// EndOf returns the time, past or future, at which a DTLS session expires, given the session's Proof. A
// session expires as soon as one of the device's certificates or of the trusted CAs above them does. If such
// a CA was renewed without a gap in validity, its new expiry counts. The caller should call Refresh first.
func (s *Service) EndOf(p *Proof, now time.Time) time.Time {
	if t := s.snapshots.Last().byID[p.tenant]; t != nil {
		if last, found := t.valid[p.CA].lastBegun(now); found && last.until.Before(p.NotAfter) {
			return last.until
		}
	}
	return p.NotAfter
}

// ReadProof extracts and decrypts the Proof of a device's DTLS session from the device's contact record (the
// stored record that is rewritten for every message). The result found is false if the device has no session,
// or if the session uses a pre-shared key.
func ReadProof(state wire.Reader, shard ids.Shard, seal nodeenv.Sealer, key, record []byte) (p Proof, found bool, err error) {
	var contact endpoint.Contact
	if err := contact.Parse(record); err != nil || contact.KeyPair == 0 {
		return p, false, err
	}
	return sessionProof(state, shard, seal, key, &contact)
}

// sessionProof is ReadProof for a contact record that has been parsed.
func sessionProof(
	state wire.Reader, shard ids.Shard, seal nodeenv.Sealer, key []byte, contact *endpoint.Contact,
) (p Proof, found bool, err error) {
	if err := contact.LoadSecret(state, shard, key); err != nil {
		return p, false, err
	}
	stored, err := contact.OpenProof(seal, key)
	if err != nil || len(stored) == 0 {
		return p, false, err
	}
	p, err = ParseProof(stored)
	return p, err == nil, err
}

// ReadLastProof is like ReadProof, but falls back to the device's last handshake if the device has no session. That
// is the case whenever a device on TLS is disconnected. It finds nothing while the device is suspended, or while its
// security mode uses no certificate.
func ReadLastProof(state wire.Reader, shard ids.Shard, seal nodeenv.Sealer, key, record []byte) (p Proof, found bool, err error) {
	var contact endpoint.Contact
	if err := contact.Parse(record); err != nil || contact.KeyPair == 0 {
		return p, false, err
	}
	if contact.Session != nil {
		return sessionProof(state, shard, seal, key, &contact)
	}
	if contact.Suspended || contact.SecurityMode() == provision.RPK {
		return p, false, nil
	}
	stored, _, err := state.Get(shard, wire.ClassHandshakes, key, nil)
	history, _ := traffic.ParseHandshakeHistory(stored) // a missing or malformed record gives an empty history
	if err != nil || len(history.Proof()) == 0 {
		return p, false, err
	}
	p, err = ParseProof(history.Proof())
	return p, err == nil, err
}
