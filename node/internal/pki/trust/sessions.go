package trust

import (
	"time"

	"dormouse/actors/endpoint"
)

// TenantOf returns the tenant whose CA has let a session in. inUse is false if the session has no
// certificate, or if a revocation or a change of the tenant's CAs ends it. Time alone does not, so
// that a device whose certificate has expired can still be found. Call Refresh first.
func (s *Service) TenantOf(p *Proof) (tenant string, inUse bool) {
	t := s.last.Load().byID[p.tenant]
	if t == nil || p.Kind == RawKey {
		return "", false
	}
	return t.name, t.judgeWithoutTime(p) == ""
}

// EndOf returns when time ends a session, or has ended it: with its certificates, or earlier with the
// trusted CAs above them. A renewal of such a CA counts if it leaves no gap. Call Refresh first.
func (s *Service) EndOf(p *Proof, now time.Time) time.Time {
	if t := s.last.Load().byID[p.tenant]; t != nil {
		if last, found := t.valid[p.CA].lastBegun(now); found && last.until.Before(p.NotAfter) {
			return last.until
		}
	}
	return p.NotAfter
}

// ReadProof returns the proof of the session in an endpoint's contact record. found is false
// without a session, and with a pre-shared key.
func ReadProof(seal endpoint.Sealer, key, record []byte) (p Proof, found bool, err error) {
	var contact endpoint.Contact
	if err := contact.Parse(record); err != nil {
		return p, false, err
	}
	stored, err := contact.OpenProof(seal, key)
	if err != nil || len(stored) == 0 {
		return p, false, err
	}
	p, err = ParseProof(stored)
	return p, err == nil, err
}
