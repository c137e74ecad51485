package selections_test

import (
	"context"
	"maps"
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
	"dormouse/node/service/selections/selectionstest"
)

func TestARenewalKeepsAGroupThatWasAddedWhileItRan(t *testing.T) {
	tree := groups.Tree{7: {Name: "North"}}
	registry := selectionstest.On(selectionstest.Groups(func() groups.Tree { return maps.Clone(tree) }))
	// declare adds a use whose one item is saved just before it is listed.
	declare := func(filter string, beforeSaving func()) {
		var use *selections.Use
		use = registry.Declare(selections.Use{IsPerMessage: true, List: func(ctx context.Context, tenant string) ([]selections.Item, error) {
			beforeSaving()
			binding, err := use.In(ctx, tenant).Bind(nil, search.Selection{Text: filter})
			store := func(_ context.Context, renewed selections.Binding) error {
				t.Errorf("the binding of %s has changed from %v to %v", filter, binding, renewed)
				return nil
			}
			return []selections.Item{{Binding: binding, Store: store}}, err
		}})
	}
	declare("group:North", func() {})
	declare("group:South", func() { tree[8] = groups.Group{Name: "South"} })
	err := registry.Renew(t.Context(), "", selections.AnyUse)
	if err != nil {
		t.Error(err)
	}
}
