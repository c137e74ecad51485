package apitest

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
)

// link is a relation, which leads to a child.
type link struct {
	parent   ids.Object
	relation platform.Relation
	child    ids.Object
}

// others are the ends of an object's relations of one kind. b.mu is held.
func (b *Backend) others(of ids.Object, r platform.Relation) (list []ids.Object) {
	for _, l := range b.links {
		switch {
		case l.parent == of && l.relation == r:
			list = append(list, l.child)
		case l.child == of && l.relation.Reverse() == r:
			list = append(list, l.parent)
		}
	}
	slices.Sort(list)
	return list
}

func (b *Backend) references(of ids.Object) (all platform.References) {
	for r := range all {
		for _, id := range b.others(of, platform.Relation(r)) {
			all[r] = append(all[r], platform.Reference{ID: id})
		}
	}
	return all
}

func (b *Backend) parentMatches(id ids.Object, s *filter.Selection) bool {
	if s.RelatedTo != 0 && !slices.Contains(b.others(s.RelatedTo, s.By), id) {
		return false
	}
	if s.OnlyRoots && slices.ContainsFunc(b.links, func(l link) bool { return l.child == id }) {
		return false
	}
	asked := map[filter.Relation]platform.Relation{filter.ChildAsset: platform.ChildAssets, filter.ChildDevice: platform.ChildDevices, filter.ChildAddition: platform.ChildAdditions}
	r, parents := asked[s.Parents]
	return !parents || slices.Contains(b.links, link{id, r, s.Child})
}

// Related implements api.Relations.
func (b *Backend) Related(ctx context.Context, of ids.Object, r platform.Relation, p api.Page) (list api.List[platform.ManagedObject], err error) {
	if err := b.begin(ctx); err != nil {
		return list, err
	}
	defer b.mu.Unlock()
	if b.object(of) < 0 {
		return list, api.ErrNotFound
	}
	var all []platform.ManagedObject
	for _, id := range b.others(of, r) {
		all = append(all, b.objects[b.object(id)])
	}
	return cut(all, p)
}

// AddChild implements api.Relations; here a child is only not its own parent.
func (b *Backend) AddChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object) error {
	if err := b.begin(ctx); err != nil {
		return err
	}
	defer b.mu.Unlock()
	l := link{parent, r, child}
	switch {
	case b.object(parent) < 0 || b.object(child) < 0:
		return api.ErrNotFound
	case parent == child:
		return api.ErrConflict
	case !slices.Contains(b.links, l):
		b.links = append(b.links, l)
	}
	return nil
}

// EnsureGroup implements api.Relations. Here a path is one name.
func (b *Backend) EnsureGroup(ctx context.Context, path string) (ids.Object, error) {
	if path == "/" {
		return 0, api.ErrUnprocessable
	}
	b.mu.Lock()
	i := slices.IndexFunc(b.objects, func(m platform.ManagedObject) bool { return m.Name == path && m.Has("c8y_IsDeviceGroup") })
	b.mu.Unlock()
	if i >= 0 {
		return b.objects[i].ID, nil
	}
	m, err := b.CreateObject(ctx, platform.ObjectChange{Name: &path, Fragments: platform.Fragments{{Name: "c8y_IsDeviceGroup", Raw: []byte("{}")}}}, api.IdempotencyKey{})
	return m.ID, err
}

// RemoveChild implements api.Relations.
func (b *Backend) RemoveChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object) error {
	if err := b.begin(ctx); err != nil {
		return err
	}
	defer b.mu.Unlock()
	i := slices.Index(b.links, link{parent, r, child})
	if i < 0 {
		return api.ErrNotFound
	}
	b.links = slices.Delete(b.links, i, i+1)
	return nil
}
