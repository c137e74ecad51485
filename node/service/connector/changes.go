package connector

import (
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/node/core/present"
)

// subject returns the identity under which changes to a tenant's connector device (the inventory entry that
// represents the server) are written to the change log. It returns nil if there is no need to log, because no
// consumer wants the tenant's operation or device changes. If the device's record cannot be read, the result
// lacks the device's name.
func (s *Service) subject(now time.Time, sh *endpoint.Shard, tenant string) *changelog.Subject {
	if !sh.Log.Wants(tenant, changelog.Operations|changelog.Devices) {
		return nil
	}
	device, shard := s.device(tenant)
	record, _, _ := s.o.Env.State.Get(shard, wire.ClassObject, wire.ObjectKey(device), nil)
	m, _, _ := present.Object(device, record)
	return sh.SubjectOf(tenant, device, m.Name, now)
}
