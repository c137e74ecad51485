package devicetypes

import (
	"context"
	"math"

	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/selections"
)

func (s *Service) declareSelections(r *selections.Registry) *selections.Use {
	return r.Declare(selections.Use{
		Kind: api.ConfigMappings, Noun: "decoder in the mapping", Needs: access.ProtocolRead, IsPerMessage: true, List: s.listSelections,
		Plan: func(it api.ConfigItem) (planned selections.Item) {
			for _, text := range it.Filters {
				planned.Selections = append(planned.Selections, search.Selection{Text: text})
			}
			return planned
		},
	})
}

func (s *Service) listSelections(_ context.Context, tenant string) (items []selections.Item, err error) {
	if !s.Set(tenant).HasDeviceFilters() {
		return nil, nil
	}
	all, err := mappings.List(s.group, access.Named(tenant), "", math.MaxInt)
	for _, stored := range all {
		m := stored.Record.Mapping
		items = append(items, selections.Item{
			Name: stored.Name, Selections: m.DeviceSelections(), Groups: m.Groups,
			Store: func(ctx context.Context, b selections.Binding) error {
				setBinding(&m, b)
				return s.define(ctx, system.NodeIn(tenant), mappings.Storing(stored.Name, mapping{m}, stored.Revision))
			},
		})
	}
	return items, err
}

func setBinding(m *devicetype.Mapping, b selections.Binding) {
	m.Selections = b.Selections
	m.Groups = b.Groups
}

// bind binds the device filters of a mapping that is about to be stored under the given name.
func (s *Service) bind(ctx context.Context, tenant, name string, m *devicetype.Mapping) error {
	stored, _, err := mappings.Get(s.group, tenant, name)
	if err != nil {
		return err
	}
	binding, err := s.use.In(ctx, access.Stored(tenant)).Bind(stored.Record.DeviceSelections(), m.DeviceSelections()...)
	setBinding(m, binding)
	return err
}

// ResolveGroups returns the groups that the device filters of a mapping select. The tenant's name is in its stored form.
func (s *Service) ResolveGroups(ctx context.Context, tenant string, m *devicetype.Mapping) (search.Groups, error) {
	return s.use.In(ctx, tenant).Resolve(m.DeviceSelections()...)
}

// FilterShower returns the function that gives the device filter of a tenant's decoder the current names of its groups.
func (s *Service) FilterShower(ctx context.Context, tenant string) func(search.Selection) string {
	return s.use.In(ctx, access.Stored(tenant)).Show
}
