package fleet

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/groups"
)

// This file applies the limits of groups, and protects stored filters, when an existing group changes.

// ProtectFilters sets the function that lists the stored filters whose selection must survive the renaming or
// removal of a group. Call it before the node starts serving requests.
func (f *Fleet) ProtectFilters(list services.FilterLister) { f.listFilters = list }

func (f *Fleet) protectedFilters(ctx context.Context) ([]search.StoredFilter, error) {
	if f.listFilters == nil {
		return nil, nil
	}
	return f.listFilters(ctx, f.whose.tenant)
}

// changesGroup reports whether a change renames a group, or adds or removes the fragment that makes a group.
func (f *Fleet) changesGroup(id ids.Object, c platform.ObjectChange) (bool, error) {
	if c.Name == nil && c.Fragments.Get(isGroup) == nil {
		return false, nil
	}
	m, found, err := f.request().other(id)
	isRenamed := m.Has(isGroup) && c.Name != nil && *c.Name != m.Name
	return found && (isRenamed || m.Has(isGroup) != isGroupAfter(m.Fragments, c)), err
}

var changeGroup = coordinated("changeGroup", owner.Again, (*Fleet).changeGroup)

// changeGroup applies a change for which changesGroup is true.
func (f *Fleet) changeGroup(ctx context.Context, a *groupArgs) (platform.ManagedObject, error) {
	defer f.lockGroups(ctx)()
	defer f.refreshIndex(a.ID)
	m, found, err := f.request().other(a.ID)
	if err != nil || !found {
		return m, missing(err, found, a.ID)
	}
	switch name := *cmp.Or(a.Change.Name, &m.Name); {
	case !isGroupAfter(m.Fragments, a.Change):
		err = f.checkGroupRemoval(ctx, a.ID, false)
		if err == nil {
			_, err = f.keepPaths(ctx, a.ID, func(t groups.Tree) { delete(t, a.ID) })
		}
	case !m.Has(isGroup):
		var x *groupIndex
		x, err = f.loadGroupIndex(ctx)
		if err == nil {
			err = checkGroupName(name)
			if err == nil {
				err = x.checkRoom(1)
			}
			if err == nil {
				err = f.checkDepthAsGroup(x, a.ID)
			}
		}
	case name != m.Name:
		err = checkGroupName(name)
		if err == nil && f.rewriteFilters != nil {
			return f.renameGroup(ctx, a.ID, m.Name, a.Change)
		}
	}
	if err != nil {
		return platform.ManagedObject{}, err
	}
	return updateObject.Call(ctx, f, objectArgs{ID: a.ID, Change: a.Change})
}

// checkGroupRemoval returns api.ErrConflict if the object is a group whose members a stored filter would
// silently stop excluding once the group is gone. If cascades is true, the subgroups are removed too.
func (f *Fleet) checkGroupRemoval(ctx context.Context, id ids.Object, cascades bool) error {
	v := f.request()
	if _, found, err := v.groupName(id); err != nil || !found {
		return err
	}
	if references, err := v.graph().References(id); err != nil || len(references[platform.ChildAssets]) == 0 {
		return err
	}
	filters, err := f.protectedFilters(ctx)
	filters = slices.DeleteFunc(filters, func(s search.StoredFilter) bool { return !s.ExcludesGroups() })
	if err != nil || len(filters) == 0 {
		return err
	}
	tree, err := f.GroupTree(ctx)
	removed := []ids.Object{id}
	if cascades {
		removed = tree.WithSubgroups(removed)
	}
	if err != nil {
		return err
	}
	for i := range filters {
		err = tree.CheckRemoval(removed, filters[i])
		if err != nil {
			return err
		}
	}
	return nil
}

// changeParent calls commit, which adds a child to a parent if joins is true, and otherwise takes the child out of
// that parent. If the child is a group, changeParent first checks its depth and updates the stored filters, and
// updates the index afterwards.
func (f *Fleet) changeParent(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object, joins bool, commit func() error) error {
	if r != platform.ChildAssets {
		return commit()
	}
	switch _, found, err := f.request().groupName(child); {
	case err != nil:
		return err
	case !found:
		return commit()
	}
	if joins {
		if _, err := checkGroupDepth(ctx, f, depthArgs{f.coordinator(), child, parent}); err != nil {
			cycleErr := f.noCircle(parent, child)
			return cmp.Or(cycleErr, err)
		}
	}
	_, unlock, err := f.movingGroups.Lock(ctx, f.whose.tenant)
	if err != nil {
		return err
	}
	defer unlock()
	hasPaths, err := f.keepPaths(ctx, child, func(t groups.Tree) {
		g := t[child]
		g.Parents = slices.DeleteFunc(slices.Clone(g.Parents), func(id ids.Object) bool { return id == parent })
		if joins {
			g.Parents = append(g.Parents, parent)
		}
		t[child] = g
	})
	if err != nil {
		return err
	}
	if !hasPaths { // otherwise the next move must adapt the filters to a tree that has this move
		unlock()
	}
	defer f.reportGroup(ctx, child)
	return commit()
}

type depthArgs struct {
	atCoordinator
	ID     ids.Object `json:"id"`
	Parent ids.Object `json:"parent"`
}

// checkGroupDepth returns an error if adding a group to a parent would exceed MaxGroupDepth.
var checkGroupDepth = coordinated("checkGroupDepth", owner.Again, func(f *Fleet, ctx context.Context, a *depthArgs) (owner.Nothing, error) {
	defer f.lockGroups(ctx)()
	x, err := f.loadGroupIndex(ctx)
	if err == nil {
		err = groups.Tree(x.groups).CheckDepth(a.ID, []ids.Object{a.Parent}, MaxGroupDepth)
	}
	return owner.Nothing{}, err
})

// checkDepthAsGroup returns an error if turning a managed object into a group would exceed MaxGroupDepth.
func (f *Fleet) checkDepthAsGroup(x *groupIndex, id ids.Object) error {
	parents, err := f.request().graph().Related(id, platform.AssetParents)
	if err != nil {
		return err
	}
	return groups.Tree(x.groups).CheckDepth(id, parents, MaxGroupDepth)
}

// keepPaths replaces the paths in stored filters that a change of one group's position would break. The function
// change applies that change to a copy of the tree. The groups are read only if a filter has a path, which the
// result reports.
func (f *Fleet) keepPaths(ctx context.Context, group ids.Object, change func(groups.Tree)) (hasPaths bool, err error) {
	if f.rewriteFilters == nil {
		return false, nil
	}
	var before, after groups.Tree
	var loadErr error
	err = f.rewriteFilters(ctx, f.whose.tenant, func(filter string) string {
		s, _ := search.Parse(filter) // an invalid filter has no group values
		if loadErr != nil || !slices.ContainsFunc(s.GroupValues(), func(v search.Value) bool { return strings.Contains(v.Text, "/") }) {
			return filter
		}
		if before == nil {
			before, loadErr = f.GroupTree(ctx)
			if loadErr != nil {
				return filter
			}
			after = maps.Clone(before)
			change(after)
		}
		return before.KeepPaths(filter, group, after)
	})
	return before != nil, cmp.Or(loadErr, err)
}
