package devicetypes

import (
	"context"
	"maps"
	"slices"

	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// ResolveGroups is a function that returns the group IDs for the group names in a device filter. tenant
// is the name as stored in records.
type ResolveGroups func(ctx context.Context, tenant string, s search.Search) (search.Groups, error)

// ResolveGroupsWith sets the function that resolves group names in the device filters of decoders. It
// must be called before the first change. If it is not called, no device counts as a member of any
// group.
func (s *Service) ResolveGroupsWith(resolve ResolveGroups) { s.resolveGroups = resolve }

// resolveGroupsOf resolves the group names in the device filters of a mapping, and stores the group IDs
// in m.Groups.
func (s *Service) resolveGroupsOf(ctx context.Context, tenant string, m *devicetype.Mapping, purpose search.Purpose) (err error) {
	if terms := m.GroupTerms(); len(terms.Words) > 0 && s.resolveGroups != nil {
		terms.Purpose = purpose
		m.Groups, err = s.resolveGroups(ctx, access.Stored(tenant), terms)
	}
	return err
}

// FollowGroups keeps a tenant's resource mappings in step with its device groups. A mapping can select
// devices by group name, and stores the group IDs to which the name resolved. FollowGroups updates these IDs
// when they change, for example because a subgroup was added.
//
// One node of the cluster must call FollowGroups regularly. The tenant name is in its stored form (see
// access.Stored).
func (s *Service) FollowGroups(ctx context.Context, tenant string) error {
	if !s.Set(tenant).HasDeviceFilters() {
		return nil
	}
	return s.RewriteFilters(ctx, tenant, func(filter string) string { return filter })
}

// RewriteFilters applies the function rewrite to the search filters with which a tenant's own mappings select
// the devices for a decoder. It resolves the group names in the new filters, and stores only the mappings
// that change. The tenant name is in its stored form (see access.Stored).
func (s *Service) RewriteFilters(ctx context.Context, tenant string, rewrite func(filter string) string) error {
	all, _, err := mappings.All(s.group, access.Named(tenant), nil)
	if err != nil {
		return err
	}
	for name, stored := range all {
		m := stored.Record.Mapping
		m.Actions = slices.Clone(m.Actions)
		for i := range m.Actions {
			if a := &m.Actions[i]; a.Filter != "" {
				a.Filter = rewrite(a.Filter)
			}
		}
		if err := s.resolveGroupsOf(ctx, access.Named(tenant), &m, search.ToShow); err != nil {
			return err
		}
		for group, found := range m.Groups {
			if len(found) == 0 { // keep the old IDs, so that decoding continues for a group that was renamed
				m.Groups[group] = stored.Record.Groups[group]
			}
		}
		if slices.Equal(m.Actions, stored.Record.Actions) && maps.EqualFunc(m.Groups, stored.Record.Groups, slices.Equal) {
			continue
		}
		if err := s.define(ctx, system.NodeIn(tenant), mappings.Storing(name, mapping{m}, stored.Revision)); err != nil {
			return err
		}
	}
	return nil
}
