package alarmrules

import (
	"cmp"
	"context"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// RewriteFilters applies rewrite to the device filter of each of the tenant's alarm rules, and stores
// the rules whose filter changes. Such a rule keeps its alarms and their state. The method is a
// services.FilterRewriter.
func (s *Service) RewriteFilters(ctx context.Context, tenant string, rewrite func(filter string) string) error {
	rules, _, err := ruleKind.All(s.Group, access.Named(tenant), nil)
	if err != nil {
		return err
	}
	for _, stored := range rules {
		err := s.setFilter(ctx, system.NodeIn(tenant), stored, rewrite(stored.Record.Rule.Filter))
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) setFilter(ctx context.Context, by *access.Principal, stored system.Defined[ruleRecord], filter string) error {
	record := stored.Record
	if record.Rule.Filter == filter {
		return nil
	}
	record.Rule.Filter = filter
	groups, err := s.ResolveGroups(ctx, access.Stored(by.Tenant), record.prepare().Scope)
	if err != nil {
		return err
	}
	record.Groups = groups[0]
	_, err = ruleKind.Put(ctx, s.Group, by, record.Rule.Name, record, stored.Revision)
	return err
}

// Selectors returns the filters of a tenant's rules. It implements coverage.Store.
func (s *Service) Selectors(by *access.Principal) (map[string]string, error) {
	rules, _, err := ruleKind.All(s.Group, by.Tenant, nil)
	filters := map[string]string{}
	for name, stored := range rules {
		filters[name] = stored.Record.Rule.Filter
	}
	return filters, err
}

// ReplaceSelector implements coverage.Store.
func (s *Service) ReplaceSelector(ctx context.Context, by *access.Principal, name, old, filter string) error {
	stored, found, err := ruleKind.Get(s.Group, by.Tenant, name)
	if err != nil || !found || stored.Record.Rule.Filter != old {
		return cmp.Or(err, api.ErrStaleConfig)
	}
	return s.setFilter(ctx, by, stored, filter)
}
