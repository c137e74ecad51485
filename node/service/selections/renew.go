package selections

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

const (
	// subgroupsEvery is how often the groups of the per-message selections are resolved again.
	subgroupsEvery = 10 * time.Second
	// renewAllEvery is how often the selections of all uses are examined for names that are still unbound.
	renewAllEvery = 10 * time.Minute
)

// Run renews the selections of all tenants until ctx is done, while this node leads the system group. As soon as the format
// level allows it, that binds the selections which earlier releases have stored.
func (r *Registry) Run(ctx context.Context, door *owner.Door, listTenants func() ([]string, error), logger *slog.Logger) {
	renewedAll := map[string]time.Time{}
	lastRound := time.Now()
	for storedBindings := false; timing.Sleep(ctx, time.Second); {
		_, isLeader := door.Led(ids.System)
		isDue := time.Since(lastRound) >= subgroupsEvery || r.StoresBindings() != storedBindings
		if !isLeader || !isDue {
			continue
		}
		storedBindings = r.StoresBindings()
		maps.DeleteFunc(renewedAll, func(_ string, at time.Time) bool { return time.Since(at) >= renewAllEvery })
		tenants, err := listTenants()
		for _, tenant := range tenants {
			_, isRecent := renewedAll[tenant]
			renewsAll := storedBindings && !isRecent
			failure := r.Renew(ctx, tenant, func(u *Use) bool { return renewsAll || u.IsPerMessage })
			if renewsAll && failure == nil {
				renewedAll[tenant] = time.Now()
			}
			err = errors.Join(err, failure)
		}
		if err != nil && ctx.Err() == nil {
			logger.Warn("cannot yet look up the groups and devices that stored selections name", "error", err)
		}
		lastRound = time.Now()
	}
}

// Renew binds the names that are still unbound in a tenant's items of the wanted uses, and resolves their subgroups again.
// A failure of one use or item does not keep it from renewing the others. It skips an item that is being saved.
func (r *Registry) Renew(ctx context.Context, tenant string, isWanted func(*Use) bool) (failures error) {
	for _, use := range r.uses {
		items, err := r.Items(ctx, tenant, func(u *Use) bool { return u == use && mayBeBound(u) && isWanted(u) })
		failures = errors.Join(failures, err)
		binders := r.newBinders(ctx, tenant) // an earlier reading of the groups could lack one that these items name
		for _, it := range items {
			err := binders.of(&it).renew(it)
			if !errors.Is(err, api.ErrConflict) {
				failures = errors.Join(failures, err)
			}
		}
	}
	return failures
}

func (b *Binder) renew(it Item) error {
	if it.Store == nil {
		return nil
	}
	var renewed search.Selections
	for _, s := range it.Selections {
		tree, err := b.TreeFor(s)
		if err != nil {
			return err
		}
		s = tree.Renew(s, it.Groups)
		s.Devices, err = b.bindDevices(s, it.Selections)
		if err != nil {
			return err
		}
		renewed = append(renewed, s)
	}
	binding, err := b.storable(renewed, it.Use.IsPerMessage)
	if err != nil {
		return err
	}
	return renewal{it, binding}.store(b.ctx, b.registry)
}

// renewal is an item with the binding that it should have.
type renewal struct {
	item    Item
	binding Binding
}

// store writes the binding if it differs from the stored one.
func (n renewal) store(ctx context.Context, r *Registry) error {
	had, _ := json.Marshal(n.item.Selections.Bound()) // texts and numbers always encode
	has, _ := json.Marshal(n.binding.Selections)
	isRebound := r.StoresBindings() && !bytes.Equal(had, has)
	if !isRebound && maps.EqualFunc(n.item.Groups, n.binding.Groups, slices.Equal) {
		return nil
	}
	return n.item.Store(ctx, n.binding)
}

// binders holds a tenant's Binder for each limit that the owner of an item has.
type binders struct {
	byLimit   map[access.DeviceScope]*Binder
	newBinder func(access.DeviceScope) *Binder
}

func (r *Registry) newBinders(ctx context.Context, tenant string) binders {
	return binders{map[access.DeviceScope]*Binder{}, func(limit access.DeviceScope) *Binder { return r.newBinder(ctx, tenant, limit) }}
}

func (all binders) of(it *Item) *Binder {
	if all.byLimit[it.Limit] == nil {
		all.byLimit[it.Limit] = all.newBinder(it.Limit)
	}
	return all.byLimit[it.Limit]
}
