package decoders

import (
	"fmt"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// All tenants may use the management tenant's decoders, so changing such a decoder affects other
// tenants' data.

// findInheritors returns the other tenants that inherit the named decoder from the given tenant and use it in
// their resource mappings. Only the management tenant's decoders are inherited, so the result is empty for
// any other tenant.
func (s *Service) findInheritors(tenant, name string) (inheritors []string, err error) {
	if tenant != access.Management || s.o.Tenants == nil {
		return nil, nil
	}
	all, err := s.o.Tenants()
	if err != nil {
		return nil, err
	}
	for _, stored := range all {
		other := access.Named(stored)
		if other == access.Management || len(s.o.Uses(stored, name)) == 0 {
			continue
		}
		_, hasOwn, err := kind.Get(s.o.Group, other, name)
		if err != nil {
			return nil, err
		}
		if !hasOwn {
			inheritors = append(inheritors, other)
		}
	}
	return inheritors, nil
}

// maxNamedUses is the maximum number of tenants, or of resources, that an error message lists by name.
const maxNamedUses = 10

func listUses(names []string) string {
	if len(names) > maxNamedUses {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamedUses], ", "), len(names)-maxNamedUses)
	}
	return strings.Join(names, ", ")
}

// checkUnused returns api.ErrConflict if removing a tenant's decoder would leave any mapping
// without a decoder.
func (s *Service) checkUnused(tenant, name string) error {
	if tenant != access.Management {
		if _, isReplaced, err := kind.Get(s.o.Group, access.Management, name); err != nil || isReplaced {
			return err
		}
	}
	inheritors, err := s.findInheritors(tenant, name)
	if err != nil {
		return err
	}
	var reasons []string
	if uses := s.o.Uses(access.Stored(tenant), name); len(uses) > 0 {
		reasons = append(reasons, fmt.Sprintf("The mappings of %s still send their values to the decoder %s. Change these mappings first.", listUses(uses), name))
	}
	if len(inheritors) > 0 {
		reasons = append(reasons, fmt.Sprintf("The decoder %s cannot be removed while other tenants use it: %s. Each of them must change its mappings, or add its own decoder of this name.", name, listUses(inheritors)))
	}
	if reasons == nil {
		return nil
	}
	return api.Refuse(api.ErrConflict, "%s", strings.Join(reasons, " "))
}
