package fleet

import (
	"cmp"
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

// This file applies the limits of groups, and protects stored selections, when an existing group changes.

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
		err = f.prepareGroupRemoval(ctx, a.ID, false)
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
		if err == nil {
			err = f.prepareSelections(ctx, groups.Change{Kind: groups.Rename, Group: a.ID, Name: name})
		}
	}
	if err != nil {
		return platform.ManagedObject{}, err
	}
	return updateObject.Call(ctx, f, objectArgs{ID: a.ID, Change: a.Change})
}

// prepareSelections lets the stored selections follow the change of a group, or reject it.
func (f *Fleet) prepareSelections(ctx context.Context, c groups.Change) error {
	if f.selections == nil {
		return nil
	}
	return f.selections.Prepare(ctx, f.whose.tenant, c)
}

// prepareGroupRemoval calls prepareSelections if the object is a group. If cascades is true, its subgroups are removed too.
func (f *Fleet) prepareGroupRemoval(ctx context.Context, id ids.Object, cascades bool) error {
	v := f.request()
	_, isGroup, err := v.groupName(id)
	if err != nil || !isGroup {
		return err
	}
	references, err := v.graph().References(id)
	if err != nil {
		return err
	}
	hasMembers := len(references[platform.ChildAssets]) > 0
	return f.prepareSelections(ctx, groups.Change{Kind: groups.Removal, Group: id, Cascades: cascades, HasMembers: hasMembers})
}

// changeParent calls commit, which adds a child to a parent if joins is true, and otherwise takes the child out of
// that parent. If the child is a group, changeParent first checks its depth and prepares the stored selections, and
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
	move := groups.Change{Kind: groups.Leaving, Group: child, Parent: parent}
	if joins {
		move.Kind = groups.Joining
	}
	err := f.prepareSelections(ctx, move)
	if err != nil {
		return err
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
