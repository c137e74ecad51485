package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// maxNamedLeftovers limits the objects of each kind that checkTenantIsEmpty names.
const maxNamedLeftovers = 5

// leftoverKinds divides the managed objects that keep a tenant from being deleted.
var leftoverKinds = []struct{ noun, condition string }{
	{"devices", "has(c8y_IsDevice)"},
	{"groups", "not(has(c8y_IsDevice)) and (has(c8y_IsDeviceGroup) or has(c8y_IsDynamicGroup))"},
	{"other managed objects", "not(has(c8y_IsDevice)) and not(has(c8y_IsDeviceGroup)) and not(has(c8y_IsDynamicGroup))"},
}

// checkTenantIsEmpty returns a conflict that names the managed objects of a tenant, if it has any. The connector device
// does not count, because it is deleted with the tenant.
func (s *site) checkTenantIsEmpty(ctx context.Context, tenant string) error {
	connector := s.Bulk(tenant).Connector()
	var parts []string
	for _, kind := range leftoverKinds {
		q := parseQuery("")
		q.values.Set("query", kind.condition)
		selection := q.selection(false)
		if q.err != nil {
			return q.err
		}
		list, err := s.Backend(tenant).Objects(ctx, selection, api.Page{Size: maxNamedLeftovers + 2})
		if err != nil {
			return err
		}
		left := slices.DeleteFunc(list.Items, func(m platform.ManagedObject) bool { return m.ID == connector })
		if len(left) > 0 {
			parts = append(parts, kind.noun+" ("+nameLeftovers(left)+")")
		}
	}
	if len(parts) == 0 {
		return nil
	}
	return api.Refuse(api.ErrConflict, "The tenant %s cannot be deleted because it still has %s. "+
		"Delete them first, or suspend the tenant instead.", tenant, strings.Join(parts, " and "))
}

func nameLeftovers(objects []platform.ManagedObject) string {
	var names []string
	for _, m := range objects[:min(len(objects), maxNamedLeftovers)] {
		names = append(names, fmt.Sprintf("%.100q with the ID %s", m.Name, m.ID))
	}
	if len(objects) > maxNamedLeftovers {
		names = append(names, "and more")
	}
	return strings.Join(names, ", ")
}
