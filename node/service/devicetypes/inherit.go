package devicetypes

import (
	"slices"

	"dormouse/internal/domain/devicetype"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// Other tenants inherit the device types and mappings of the management tenant, so a change there can
// stop their payloads from being decoded. Each affected tenant gets an entry in its audit log.

// ListTenantsWith sets the function that returns the names of all tenants, as stored in records. It
// must be called before the first change. If it is not called, other tenants are not notified of
// changes by the management tenant.
func (s *Service) ListTenantsWith(list func() ([]string, error)) { s.tenantNames = list }

// anyResource is a resource ID argument that matches all resources of an object.
const anyResource = -1

// withInheritors adds to an edit of the management tenant the list of the other tenants that it affects, for
// their audit logs. A tenant is affected if it decodes the given resource through a mapping inherited from
// the management tenant. Edits by other tenants are returned unchanged.
func (s *Service) withInheritors(e system.Edit, tenant string, object uint16, resource int) (system.Edit, error) {
	if tenant != access.Management || s.tenantNames == nil {
		return e, nil
	}
	all, err := s.tenantNames()
	var inheritors []string
	for _, stored := range all {
		if other := access.Named(stored); other != access.Management && inheritsDecoding(s.Set(stored), object, resource) {
			inheritors = append(inheritors, other)
		}
	}
	return e.InheritedBy(inheritors), err
}

// inheritsDecoding reports whether a tenant, whose device types are given in set, decodes a resource through
// a mapping inherited from the management tenant.
//
// If resource is anyResource, all resources of the object are checked. In that case, the tenant's own decoder
// mappings count too if the object's definition is inherited.
func inheritsDecoding(set *devicetype.Set, object uint16, resource int) bool {
	isDecoder := func(a devicetype.Action) bool { return a.Decoder != "" }
	for _, p := range set.Protocols() {
		for i := 0; p.Object.ID == object && i < len(p.Object.Resources); i++ {
			r := p.Resource(p.Object.Resources[i].ID)
			if r.Mapping == nil || !slices.ContainsFunc(r.Mapping.Actions, isDecoder) || resource != anyResource && resource != int(r.ID) {
				continue
			}
			if r.From.Origin == devicetype.Management || resource == anyResource && p.Origin == devicetype.Management {
				return true
			}
		}
	}
	return false
}
