package fleet

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

// This file has the three ways to create a device group: by its path, as a managed object, and under a former ID.

// splitGroupPath returns the normalized names of a path, or an error if the path exceeds a limit.
func splitGroupPath(path string) ([]string, error) {
	names := provision.GroupNames(path)
	isInvalid := func(name string) bool { return name == "" || len(name) > platform.MaxName }
	if len(names) == 0 || len(names) > MaxGroupDepth || slices.ContainsFunc(names, isInvalid) {
		return nil, api.Refuse(api.ErrUnprocessable, "A group path must consist of 1 to %d names, separated "+
			"by slashes, and each name must have 1 to %d bytes, but the path is %.80q.", MaxGroupDepth, platform.MaxName, path)
	}
	return names, nil
}

func checkGroupName(name string) error {
	if len(name) > platform.MaxName {
		return api.Refuse(api.ErrUnprocessable, "The name of a group must not be longer than %d bytes, but it has %d.", platform.MaxName, len(name))
	}
	return nil
}

// isGroupAfter reports whether a managed object with the given fragments is a device group after a change.
func isGroupAfter(before platform.Fragments, c platform.ObjectChange) bool {
	return before.Merge(c.Fragments).Get(isGroup) != nil
}

type pathArgs struct {
	atCoordinator
	Parent  ids.Object `json:"parent,omitempty"`
	Names   []string   `json:"names"`
	AnyCase bool       `json:"anyCase,omitempty"` // always true; the last release otherwise creates a name in another case
}

// ensurePath returns the group at a path below a parent, or below the top of the tree if the parent is 0. It creates
// the missing groups. Groups that were created by their path are found without the coordinator.
func (f *Fleet) ensurePath(ctx context.Context, parent ids.Object, names []string) (ids.Object, error) {
	for i, name := range names {
		id, exists, err := f.groupIn(ctx, parent, name)
		if err != nil {
			return 0, err
		}
		if !exists {
			return createGroupPath(ctx, f, pathArgs{f.coordinator(), parent, names[i:], true})
		}
		parent = id
	}
	return parent, nil
}

var createGroupPath = coordinated("createGroupPath", owner.Again, (*Fleet).createGroupPath)

// createGroupPath creates no group unless the tenant has room for all that are missing.
func (f *Fleet) createGroupPath(ctx context.Context, a *pathArgs) (ids.Object, error) {
	x, unlock, err := f.lockForNewGroups(ctx, len(a.Names))
	if err != nil {
		return 0, err
	}
	defer unlock()
	group := a.Parent
	for i := range a.Names {
		group, err = f.findOrMakeGroup(ctx, x, group, a.Names[i:])
		if err != nil {
			return 0, err
		}
	}
	return group, nil
}

// findOrMakeGroup returns the group that has the first of the names below a parent. It creates that group only if the
// tenant has room for all the names.
func (f *Fleet) findOrMakeGroup(ctx context.Context, x *groupIndex, parent ids.Object, names []string) (ids.Object, error) {
	_, unlock, err := f.groupIndexes.places.Lock(ctx, tenantPlace{f.whose.tenant, groupPlace{parent, groups.NameKey(names[0])}})
	if err != nil {
		return 0, err
	}
	defer unlock()
	id, err := f.findGroup(x, parent, names[0])
	if err != nil || id != 0 {
		return id, err
	}
	err = x.checkRoom(len(names))
	if err != nil {
		return 0, err
	}
	return f.makeGroup(ctx, x, parent, names[0])
}

// findGroup is like groupIndex.find, but confirms the result with the stored group.
func (f *Fleet) findGroup(x *groupIndex, parent ids.Object, name string) (ids.Object, error) {
	for confirmed := ids.Object(0); ; {
		id := x.find(parent, name)
		if id == 0 || id == confirmed {
			return id, nil
		}
		if err := f.reindexGroup(x, id); err != nil {
			return 0, err
		}
		confirmed = id
	}
}

// makeGroupTimeout limits the two commits of a new subgroup. They continue if the client disconnects, because the
// first one alone leaves the group at the top level.
const makeGroupTimeout = 15 * time.Second

// makeGroup creates a group below a parent, and adds it to the index.
func (f *Fleet) makeGroup(ctx context.Context, x *groupIndex, parent ids.Object, name string) (ids.Object, error) {
	id, _, err := f.groupIn(ctx, parent, name)
	if err != nil {
		return 0, err
	}
	c := platform.ObjectChange{Name: &name, Type: new(groups.TopType), Fragments: platform.Fragments{{Name: isGroup, Raw: json.RawMessage("{}")}}}
	if parent != 0 {
		c.Type = new(groups.SubgroupType)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), makeGroupTimeout)
	defer cancel()
	m, err := f.storeGroup(ctx, x, parent, id, c)
	return m.ID, err
}

// storeGroup writes a new group and its relation to a parent, and adds it to the index. If id is 0, the group gets any ID.
func (f *Fleet) storeGroup(ctx context.Context, x *groupIndex, parent, id ids.Object, c platform.ObjectChange) (m platform.ManagedObject, err error) {
	if id != 0 {
		m, err = f.EnsureObject(ctx, id, c)
	} else {
		m, err = createObject.Call(ctx, f, createObjectArgs{In: f.home(api.IdempotencyKey{}), Change: c})
	}
	if err == nil {
		err = f.join(ctx, parent, m.ID)
	}
	if err != nil {
		f.groupIndexes.set(f.whose.tenant, nil) // the group may exist nevertheless
		return platform.ManagedObject{}, err
	}
	return m, f.reindexGroup(x, m.ID)
}

// groupIn examines the IDs that a group gets when it is created by its path. It returns the group that has the
// parent and the name, or else the first unused ID. That ID is 0 if renamed or moved groups have all of them.
func (f *Fleet) groupIn(ctx context.Context, parent ids.Object, name string) (id ids.Object, exists bool, err error) {
	for place := range groupPlaces {
		id := f.request().groupID(parent, place, name)
		m, found, err := f.everybodys().object(id, time.Now())
		if err != nil || !found {
			return id, false, err
		}
		switch here, err := f.isIn(&m, parent, name); {
		case err != nil:
			return 0, false, err
		case here:
			return id, true, f.join(ctx, parent, id)
		}
	}
	return 0, false, nil
}

type newGroupArgs struct {
	atCoordinator
	Object createObjectArgs `json:"object"`
}

func (a newGroupArgs) HasKey() bool { return a.Object.HasKey() }

var createGroup = coordinated("createGroup", owner.Keyed, (*Fleet).createGroup)

// createGroup creates a managed object that is a device group.
func (f *Fleet) createGroup(ctx context.Context, a *newGroupArgs) (m platform.ManagedObject, err error) {
	if name := a.Object.Change.Name; name != nil {
		if err := checkGroupName(*name); err != nil {
			return m, err
		}
	}
	x, unlock, err := f.lockForNewGroups(ctx, 1)
	if err != nil {
		return m, err
	}
	defer unlock()
	err = x.checkRoom(1)
	if err != nil {
		return m, err
	}
	m, err = createObject.Call(ctx, f, a.Object)
	if err != nil {
		f.groupIndexes.set(f.whose.tenant, nil) // the group may exist nevertheless
		return m, err
	}
	_ = f.reindexGroup(x, m.ID) // a failure discards the index
	return m, nil
}

// FormerGroup describes a deleted group for RecreateGroup.
type FormerGroup struct {
	ID, Parent ids.Object
	Content    platform.ObjectChange // it must have a name
	// IsStandIn reports whether an object with the group's ID, or a group with its name and parent, has taken its place.
	IsStandIn func(m *platform.ManagedObject) bool
	DryRun    bool
}

// RecreateGroup returns the stand-in of a deleted group, or else creates the group, under its former ID if that is free.
// A dry run returns only the former ID of a missing group. This node must lead the CoordinatorShard.
func (f *Fleet) RecreateGroup(ctx context.Context, g FormerGroup) (m platform.ManagedObject, wasMissing bool, err error) {
	x, unlock, err := f.lockForNewGroups(ctx, 1)
	if err != nil {
		return m, false, err
	}
	defer unlock()
	name := provision.GroupName(*g.Content.Name)
	_, unlockPlace, err := f.groupIndexes.places.Lock(ctx, tenantPlace{f.whose.tenant, groupPlace{g.Parent, groups.NameKey(name)}})
	if err != nil {
		return m, false, err
	}
	defer unlockPlace()
	namesake, err := f.findGroup(x, g.Parent, name)
	if err != nil {
		return m, false, err
	}
	for _, id := range []ids.Object{g.ID, namesake} {
		present, found, err := f.request().other(id)
		if err != nil || found && g.IsStandIn(&present) {
			return present, false, err
		}
	}
	err = x.checkRoom(1)
	if err != nil || g.DryRun {
		return platform.ManagedObject{ID: g.ID}, true, err
	}
	_, isTaken, err := f.everybodys().tenantOf(g.ID)
	if err != nil {
		return m, true, err
	}
	if isTaken {
		g.ID = 0
	}
	m, err = f.storeGroup(ctx, x, g.Parent, g.ID, g.Content)
	return m, true, err
}
