package devicetypes

import (
	"slices"

	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// CheckRemoval tells whether another tenant has mappings or alarm rules for a definition that it inherits, which forbids
// removing that definition. The function allTenants lists the stored names of all tenants, and isReadByRules reports
// whether an alarm rule of a tenant reads an object.
func (s *Service) CheckRemoval(
	by *access.Principal, name string, allTenants func() ([]string, error), isReadByRules func(tenant string, object uint16) bool,
) (r api.ConfigResult, err error) {
	if by.Tenant != access.Management {
		return r, nil
	}
	tenants, err := allTenants()
	for _, tenant := range tenants {
		for _, p := range s.Set(tenant).Protocols() {
			if p.Origin != devicetype.Management || devicetype.KeyOf(p.Object).String() != name {
				continue
			}
			hasOwnMapping := func(defined model.Resource) bool {
				mapped := p.Resource(defined.ID)
				return mapped.Mapping != nil && mapped.From.Origin == devicetype.Own
			}
			if slices.ContainsFunc(p.Object.Resources, hasOwnMapping) || isReadByRules(tenant, p.Object.ID) {
				return api.ConfigResult{InUse: map[string]string{name: "other tenants use it"}}, nil
			}
		}
	}
	return r, err
}
