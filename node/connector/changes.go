package connector

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/node/internal/present"
)

// subject returns a tenant's connector device for the log of changes, nil if the tenant has no
// reader of them. A device that cannot be read is logged without its name.
func (s *Service) subject(now time.Time, sh *endpoint.Shard, tenant string) *changelog.Subject {
	if !sh.Log.Wants(tenant, changelog.Operations|changelog.Devices) {
		return nil
	}
	device, shard := s.device(tenant)
	record, _, _ := s.o.Env.State.Get(shard, wire.ClassObject, wire.ObjectKey(device), nil)
	m, _, _ := present.Object(device, record)
	return sh.SubjectOf(tenant, device, m.Name, now)
}
