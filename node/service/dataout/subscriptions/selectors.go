package subscriptions

import (
	"context"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Selectors returns the filters of a tenant's subscriptions. It implements coverage.Store.
func (s *Service) Selectors(by *access.Principal) (map[string]string, error) {
	list, err := s.definitionsOf(access.Stored(by.Tenant))
	filters := map[string]string{}
	for _, d := range list {
		filters[d.Name] = d.Record.Filter
	}
	return filters, err
}

// ReplaceSelector implements coverage.Store.
func (s *Service) ReplaceSelector(ctx context.Context, by *access.Principal, name, old, filter string) error {
	d, err := s.edit(ctx, by, name, func(d *definition) error {
		if d.Record.Filter != old {
			return api.ErrStaleConfig
		}
		_, err := s.applyChange(by, d, &Change{Filter: &filter})
		return err
	})
	if err == nil {
		s.notifyShards(ctx, d.tenant, d.Revision)
	}
	return err
}
