package definitions

import (
	"context"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/selections"
)

// Binder returns what binds and shows the selections of a tenant's definitions during one request.
func (c *Collection[R, C, V]) Binder(ctx context.Context, tenant string) *selections.Binder {
	return c.use.In(ctx, access.Stored(tenant))
}

// listSelections implements selections.Use.List, so it gets the stored form of the tenant's name.
func (c *Collection[R, C, V]) listSelections(_ context.Context, tenant string) (items []selections.Item, err error) {
	list, err := c.Entries(access.Named(tenant))
	for _, e := range list {
		items = append(items, selections.Item{
			Name: e.Name, Selections: search.Selections{c.kind.Selection(&e.Record)},
			Store: func(ctx context.Context, b selections.Binding) error {
				c.kind.SetBinding(&e.Record, b)
				_, err := c.kind.Stored.Put(ctx, c.group, system.NodeIn(tenant), e.Name, e.Record, e.Revision)
				return err
			},
		})
	}
	return items, err
}

func (c *Collection[R, C, V]) planSelection(it api.ConfigItem) selections.Item {
	text := it.Selector
	if c.kind.FilterOf != nil {
		text = c.kind.FilterOf(text)
	}
	return selections.Item{Selections: search.Selections{{Text: text, Mode: c.kind.Mode}}}
}
