package alarmrules

import (
	"context"
	"math"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/selections"
)

func (s *Service) declareSelections() *selections.Use {
	return s.Selections.Declare(selections.Use{
		Kind: api.ConfigRules, Noun: "alarm rule", IsPerMessage: true, List: s.listSelections,
		Plan: func(it api.ConfigItem) selections.Item {
			return selections.Item{Selections: search.Selections{{Text: it.Selector}}}
		},
	})
}

func (record *ruleRecord) selection() search.Selection {
	return record.Selections.Of(record.Rule.Filter, search.Watch)
}

func (record *ruleRecord) setBinding(b selections.Binding) {
	record.Selections = b.Selections
	record.Groups = b.Groups
}

func (s *Service) listSelections(_ context.Context, tenant string) (items []selections.Item, err error) {
	rules, err := ruleKind.List(s.Group, access.Named(tenant), "", math.MaxInt)
	for _, stored := range rules {
		record := stored.Record
		items = append(items, selections.Item{
			Name: stored.Name, Selections: search.Selections{record.selection()}, Groups: record.Groups,
			Store: func(ctx context.Context, b selections.Binding) error {
				record.setBinding(b)
				_, err := ruleKind.Put(ctx, s.Group, system.NodeIn(tenant), stored.Name, record, stored.Revision)
				return err
			},
		})
	}
	return items, err
}
