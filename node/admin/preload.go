package admin

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
)

// preloadedInventory is an inventory that has already read the managed objects to which the items of a list refer.
type preloadedInventory struct {
	api.Inventory
	objects map[ids.Object]*platform.ManagedObject // nil for an object that does not exist
}

// preloadObjects reads one page of the wanted objects with a single query. The result reads any other object on
// demand, which also reports the error if the query has failed.
func preloadObjects(ctx context.Context, inventory api.Inventory, wanted []ids.Object) api.Inventory {
	if len(wanted) == 0 {
		return inventory
	}
	wanted = slices.Compact(slices.Sorted(slices.Values(wanted)))
	wanted = wanted[:min(len(wanted), platform.MaxPageSize)]
	found, err := inventory.Objects(ctx, filter.Selection{IDs: wanted}, api.Page{Size: len(wanted), MaxBytes: maxPageBytes})
	objects := map[ids.Object]*platform.ManagedObject{}
	if err == nil && found.Cursor == "" {
		for _, id := range wanted {
			objects[id] = nil
		}
	}
	for i := range found.Items {
		objects[found.Items[i].ID] = &found.Items[i]
	}
	return preloadedInventory{inventory, objects}
}

// Object implements api.Inventory.
func (p preloadedInventory) Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error) {
	switch m, known := p.objects[id]; {
	case !known:
		return p.Inventory.Object(ctx, id)
	case m == nil:
		return platform.ManagedObject{}, api.Refuse(api.ErrNotFound, "There is no managed object with ID %s.", id)
	default:
		return *m, nil
	}
}
