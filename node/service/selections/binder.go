package selections

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

// Binder looks up the names of one tenant's selections during one request. It reads the tenant's groups at most once, and only
// if a selection names a group.
type Binder struct {
	registry     *Registry
	isPerMessage bool
	ctx          context.Context
	fleet        func() (Fleet, error)
	tree         func() (groups.Tree, error)
}

// In returns the Binder for the use's items in a tenant.
func (u *Use) In(ctx context.Context, tenant string) *Binder {
	return u.Within(ctx, tenant, access.DeviceScope{})
}

// Within is like In for the items of a user who may be limited to groups. Other groups and devices do not exist for its result.
func (u *Use) Within(ctx context.Context, tenant string, limit access.DeviceScope) *Binder {
	b := u.registry.newBinder(ctx, tenant, limit)
	b.isPerMessage = u.IsPerMessage
	return b
}

// In returns a Binder for a selection that is not stored, but must keep its meaning while a request lasts.
func (r *Registry) In(ctx context.Context, tenant string) *Binder {
	return r.newBinder(ctx, tenant, access.DeviceScope{})
}

func (r *Registry) newBinder(ctx context.Context, tenant string, limit access.DeviceScope) *Binder {
	b := &Binder{registry: r, ctx: ctx}
	b.fleet = sync.OnceValues(func() (Fleet, error) { return r.o.Fleet(ctx, tenant, limit) })
	b.tree = sync.OnceValues(func() (groups.Tree, error) {
		fleet, err := b.fleet()
		if err != nil {
			return nil, err
		}
		return fleet.GroupTree(ctx)
	})
	return b
}

// TreeFor returns the groups among which a selection's names are looked up. The caller must not change the result.
func (b *Binder) TreeFor(s search.Selection) (groups.Tree, error) {
	values := new(s.Search()).GroupValues()
	if len(values) == 0 {
		return nil, nil
	}
	tree, err := b.tree()
	id := values[0].GroupID()
	if err == nil && s.MayBeDynamic && !tree.Has(id) {
		tree, err = b.withObject(tree, id)
	}
	for _, refs := range s.Groups {
		for _, ref := range refs {
			if err == nil && tree.Has(ref.ID) && tree[ref.ID].Created == 0 && ref.Created != 0 {
				tree, err = b.withObject(tree, ref.ID)
			}
		}
	}
	return tree, err
}

// withObject returns the tree with the name and the creation time that a group's managed object has.
func (b *Binder) withObject(tree groups.Tree, id ids.Object) (groups.Tree, error) {
	fleet, err := b.fleet()
	if err != nil {
		return nil, err
	}
	m, err := fleet.Object(b.ctx, id)
	if errors.Is(err, api.ErrNotFound) || err == nil && !tree.Has(id) && m.Has("c8y_IsDevice") {
		return tree, nil
	}
	return tree.With(id, groups.Group{Name: m.Name, Parents: tree[id].Parents, Created: m.Created.UnixMilli()}), err
}

// Bind binds the selections of an item that is being saved, and returns what the item must store. The argument earlier has
// the item's selections so far, with an entry for each text. See groups.Tree.Bind for the rules and the errors.
func (b *Binder) Bind(earlier search.Selections, wanted ...search.Selection) (Binding, error) {
	bound, err := b.BindEach(earlier, wanted...)
	if err != nil {
		return Binding{}, err
	}
	return b.storable(bound, b.isPerMessage)
}

// BindEach is like Bind, but returns each wanted selection, and binds its groups at any format level. It is for a use that
// has another way to store them below level 9.
func (b *Binder) BindEach(earlier search.Selections, wanted ...search.Selection) (bound search.Selections, err error) {
	for _, s := range wanted {
		tree, err := b.TreeFor(s)
		if err == nil {
			err = b.rejectDynamicGroups(tree.NewlyMissing(s, earlier))
		}
		if err == nil {
			s, err = tree.Bind(s, earlier)
		}
		if err == nil {
			s.Devices, err = b.bindDevices(s, earlier)
		}
		if err != nil {
			return nil, err
		}
		bound = append(bound, s)
	}
	return bound, nil
}

func (b *Binder) rejectDynamicGroups(missing []search.Value) error {
	if len(missing) == 0 {
		return nil
	}
	fleet, err := b.fleet()
	if err != nil {
		return err
	}
	return fleet.RejectDynamicGroups(b.ctx, missing...)
}

// storable returns as much of the given bindings as the format level allows.
func (b *Binder) storable(bound search.Selections, isPerMessage bool) (stored Binding, err error) {
	if b.registry.StoresBindings() {
		stored.Selections = bound.Bound()
	}
	if isPerMessage {
		stored.Groups, err = b.Resolve(bound...)
	}
	return stored, err
}

// Resolve returns the groups and subgroups that the values of some selections select, whether the selections are stopped or
// not. The result is nil if they name no group.
func (b *Binder) Resolve(all ...search.Selection) (resolved search.Groups, err error) {
	for _, s := range all {
		tree, err := b.TreeFor(s)
		if err != nil {
			return nil, err
		}
		more := tree.Selected(new(s.Search()))
		maps.Copy(more, resolved)
		if len(more) > 0 {
			resolved = more
		}
	}
	return resolved, nil
}

// bindDevices returns the field Devices for a selection. A text that an earlier selection has keeps its meaning.
func (b *Binder) bindDevices(s search.Selection, earlier search.Selections) (map[string]bool, error) {
	if s.Mode != search.Act || !b.registry.StoresBindings() {
		return nil, nil
	}
	known := map[string]bool{}
	for _, one := range earlier {
		maps.Copy(known, one.Devices)
	}
	devices := map[string]bool{}
	for _, w := range s.Search().Words {
		for _, v := range w.Values {
			if w.Key != search.Free || w.Not || v.Open {
				continue
			}
			isExact, isKnown := known[v.Text]
			if !isKnown {
				var err error
				isExact, err = b.selectsOnlyItsEndpoint(v)
				if err != nil {
					return nil, err
				}
			}
			devices[v.Text] = isExact
		}
	}
	if len(devices) == 0 {
		return nil, nil
	}
	return devices, nil
}

// A search waits for searchTries * searchPause for the shards that a node is still reading.
const (
	searchTries = 100
	searchPause = 100 * time.Millisecond
)

// selectsOnlyItsEndpoint reports whether a text without a key finds the device with that endpoint name, and no other.
func (b *Binder) selectsOnlyItsEndpoint(v search.Value) (bool, error) {
	fleet, err := b.fleet()
	if err != nil {
		return false, err
	}
	s := search.Search{Words: []search.Word{{Key: search.Free, Values: []search.Value{v}}}, Order: search.New, NamesOnly: true}
	for range searchTries {
		found, err := fleet.Find(b.ctx, s, api.Page{Size: 1})
		if err != nil || found.Count.Total > 1 {
			return false, err
		}
		if found.None() {
			return len(found.Devices) == 1 && found.Devices[0].Endpoint == v.Text, nil
		}
		if !timing.Sleep(b.ctx, searchPause) {
			break
		}
	}
	return false, api.Refuse(api.ErrBusy, "The server cannot tell at the moment which devices %.100q selects. Try again.", v.Text)
}

// Check returns api.ErrUnprocessable if a missing group has stopped a selection.
func (b *Binder) Check(s search.Selection) error {
	tree, err := b.TreeFor(s)
	if err != nil {
		return err
	}
	return tree.Check(new(s.Search()))
}

// CheckEach is like Check, but needs a group for each value, as a request for an action does.
func (b *Binder) CheckEach(s search.Selection) error {
	tree, err := b.TreeFor(s)
	if err != nil {
		return err
	}
	parsed := s.Search()
	parsed.IsStored = false
	return tree.Check(&parsed)
}

// Show returns the text of a selection with the current names of its groups. If the groups cannot be read, they keep the names
// that were typed, so that an item can still be paused or removed.
func (b *Binder) Show(s search.Selection) string {
	if len(s.Groups) == 0 {
		return ShowIn(nil, s)
	}
	tree, err := b.TreeFor(s)
	if err != nil {
		s.Groups = nil
	}
	return ShowIn(tree, s)
}

// ShowIn is Binder.Show for the given groups. A term whose texts are all bound to their devices gets the key endpoint, so that
// it means the same wherever it is used.
func ShowIn(tree groups.Tree, s search.Selection) string {
	isPrefix := func(v search.Value) bool { return v.Open || !s.Devices[v.Text] }
	return search.EditTerms(tree.Show(s), func(w *search.Word) []search.Value {
		if w.Key == search.Free && !w.Not && !slices.ContainsFunc(w.Values, isPrefix) {
			w.Key = search.Endpoint
		}
		return w.Values
	})
}

// ShowForList is like Show for a text that will be used as an ordinary search, which follows no replacement. It adds the devices
// that have replaced those that the text names.
func (b *Binder) ShowForList(s search.Selection) string {
	return search.EditTerms(b.Show(s), func(w *search.Word) []search.Value {
		values := slices.Clone(w.Values)
		for _, v := range w.Values {
			if v.Open || w.Key != search.Free && w.Key != search.Endpoint {
				continue
			}
			for _, name := range b.Successors(v.Text) {
				if !slices.Contains(values, search.Value{Text: name}) {
					values = append(values, search.Value{Text: name})
				}
			}
		}
		return values
	})
}

// Successors returns the endpoint names of the devices that have replaced the one with the given endpoint name or ID, as far
// as they can be read.
func (b *Binder) Successors(device string) []string {
	fleet, err := b.fleet()
	if err != nil {
		return nil
	}
	endpoints, _ := fleet.Successors(b.ctx, device)
	return endpoints
}
