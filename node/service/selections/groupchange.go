package selections

import (
	"context"
	"errors"
	"slices"

	"dormouse/codec/format"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

// prepareTries is the number of attempts to prepare a change. An attempt fails if somebody saves one of the items meanwhile.
const prepareTries = 3

// Prepare must be called before a group is renamed, moved or removed. It returns an error if the change would silently alter
// what a stored selection selects. Otherwise it stores the bindings that the selections need in order to follow the change.
// These select the same groups before the change, so it does no harm if the change then fails.
func (r *Registry) Prepare(ctx context.Context, tenant string, c groups.Change) error {
	for range prepareTries {
		renewals, err := r.planChange(ctx, tenant, c)
		if err != nil {
			return err
		}
		for _, n := range renewals {
			err = errors.Join(err, n.store(ctx, r))
		}
		if !errors.Is(err, api.ErrConflict) {
			return err
		}
	}
	return api.Refuse(api.ErrBusy, "The group was not changed, because a filter that names it is being edited. Try again.")
}

func (r *Registry) planChange(ctx context.Context, tenant string, c groups.Change) (renewals []renewal, err error) {
	items, err := r.Items(ctx, tenant, mayBeBound)
	if err != nil {
		return nil, err
	}
	binders := r.newBinders(ctx, tenant)
	for _, it := range items {
		if it.Store == nil || !slices.ContainsFunc(it.Selections, c.MayAffect) {
			continue
		}
		b := binders.of(&it)
		var kept search.Selections
		for _, s := range it.Selections {
			s, err := b.follow(&it, s, c)
			if err != nil {
				return nil, err
			}
			kept = append(kept, s)
		}
		binding, err := b.storable(kept, it.Use.IsPerMessage)
		if err != nil {
			return nil, err
		}
		renewals = append(renewals, renewal{it, binding})
	}
	return renewals, nil
}

// follow returns one selection of an item with the bindings that it needs for a change.
func (b *Binder) follow(it *Item, stored search.Selection, c groups.Change) (search.Selection, error) {
	before, err := b.TreeFor(stored)
	if err != nil || !before.Has(c.Group) { // the item's owner does not see the group
		return stored, err
	}
	after := before.After(c)
	kept := before.Keep(before.Renew(stored, it.Groups), after)
	if !b.registry.StoresBindings() {
		if !after.AreAlike(stored, kept) {
			return stored, format.Require(b.registry.o.FormatLevel(), format.Ninth, "follow this change of a group in the filter of "+it.Title())
		}
		kept = stored
	}
	if it.Use.IsPassive {
		return kept, nil
	}
	return kept, before.CheckChange(c, after, kept, it.Title())
}

// GroupUses returns, by group ID, a reason for each group that an item names. It leaves out the uses that configuration
// files have, because the caller knows which of their items will remain.
func (r *Registry) GroupUses(ctx context.Context, tenant string) (map[string]string, error) {
	items, err := r.Items(ctx, tenant, func(u *Use) bool { return u.Plan == nil })
	if err != nil {
		return nil, err
	}
	uses := map[string]string{}
	binders := r.newBinders(ctx, tenant)
	for _, it := range items {
		for _, s := range it.Selections {
			tree, err := binders.of(&it).TreeFor(s)
			if err != nil {
				return nil, err
			}
			for _, id := range tree.NamedIn(s) {
				uses[id.String()] = it.Title() + " names it"
			}
		}
	}
	return uses, nil
}
