package apitest

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
)

// object is the index of an object, -1 for none. b.mu is held.
func (b *Backend) object(id ids.Object) int {
	return slices.IndexFunc(b.objects, func(m platform.ManagedObject) bool { return m.ID == id })
}

// Objects implements api.Inventory.
func (b *Backend) Objects(ctx context.Context, s filter.Selection, p api.Page) (list api.List[platform.ManagedObject], err error) {
	if err := b.begin(ctx); err != nil {
		return list, err
	}
	defer b.mu.Unlock()
	var matching []platform.ManagedObject
	for _, m := range b.objects {
		if s.Match(&m) && b.parentMatches(m.ID, &s) {
			matching = append(matching, m)
		}
	}
	slices.SortStableFunc(matching, func(m, n platform.ManagedObject) int {
		return s.Query.Compare(s.Query.SortKey(filter.Managed{ManagedObject: &m}), s.Query.SortKey(filter.Managed{ManagedObject: &n}))
	})
	return cut(matching, p)
}

// Object implements api.Inventory.
func (b *Backend) Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error) {
	if err := b.begin(ctx); err != nil {
		return platform.ManagedObject{}, err
	}
	defer b.mu.Unlock()
	if i := b.object(id); i >= 0 {
		m := b.objects[i]
		m.References = b.references(id)
		return m, nil
	}
	return platform.ManagedObject{}, api.ErrNotFound
}

// CreateObject implements api.Inventory.
func (b *Backend) CreateObject(ctx context.Context, c platform.ObjectChange, once api.IdempotencyKey) (m platform.ManagedObject, err error) {
	if err := b.begin(ctx); err != nil {
		return m, err
	}
	defer b.mu.Unlock()
	id, found, err := b.repeated(once)
	if err != nil {
		return m, err
	}
	if found {
		if i := b.object(ids.Object(id)); i >= 0 {
			return b.objects[i], nil
		}
		return m, api.Refuse(api.ErrConflict, "what this Idempotency-Key made was deleted since")
	}
	b.made++
	m = platform.ManagedObject{ID: ids.Object(b.made<<40 | b.made), Created: b.Now()}
	if m, err = m.Apply(c, b.Now()); err != nil {
		return platform.ManagedObject{}, err
	}
	b.objects = append(b.objects, m)
	b.keep(once, uint64(m.ID))
	return m, nil
}

// UpdateObject implements api.Inventory.
func (b *Backend) UpdateObject(ctx context.Context, id ids.Object, c platform.ObjectChange) (m platform.ManagedObject, err error) {
	if err := b.begin(ctx); err != nil {
		return m, err
	}
	defer b.mu.Unlock()
	i := b.object(id)
	if i < 0 {
		return m, api.ErrNotFound
	}
	if m, err = b.objects[i].Apply(c, b.Now()); err != nil {
		return m, err
	}
	b.objects[i] = m
	return m, nil
}

// DeleteObject implements api.Inventory.
func (b *Backend) DeleteObject(ctx context.Context, id ids.Object, _ api.Cascade) error {
	if err := b.begin(ctx); err != nil {
		return err
	}
	defer b.mu.Unlock()
	i := b.object(id)
	if i < 0 {
		return api.ErrNotFound
	}
	b.objects = slices.Delete(b.objects, i, i+1)
	b.operations = slices.DeleteFunc(b.operations, func(p platform.Operation) bool { return p.Device == id })
	delete(b.values, id)
	delete(b.files, id)
	b.names = slices.DeleteFunc(b.names, func(e platform.ExternalID) bool { return e.Object == id })
	b.links = slices.DeleteFunc(b.links, func(l link) bool { return l.parent == id || l.child == id })
	return nil
}
