package subscriptions

import (
	"context"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/selections"
)

// DeclareSelections adds the subscriptions to the registry.
func (s *Service) DeclareSelections(r *selections.Registry) {
	r.Declare(selections.Use{
		Kind: api.ConfigSubscriptions, Noun: "subscription", Needs: access.TenantAdmin, List: s.listSelections,
		Plan: func(it api.ConfigItem) selections.Item {
			return selections.Item{Selections: search.Selections{{Mode: search.Act}}, Condition: it.Selector}
		},
	})
}

func (s *Service) listSelections(_ context.Context, tenant string) (items []selections.Item, err error) {
	list, err := s.definitionsOf(tenant)
	for _, d := range list {
		items = append(items, selections.Item{Name: d.Name, Selections: search.Selections{{Mode: search.Act}}, Condition: d.Record.Filter})
	}
	return items, err
}
