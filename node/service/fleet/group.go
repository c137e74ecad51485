package fleet

import (
	"context"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

const (
	isGroup = "c8y_IsDeviceGroup"
	// MaxGroupDepth bounds the names in the path of a group.
	MaxGroupDepth = 16
	// groupPlaces are the IDs that a group of a path may have: those before are taken by
	// groups that were renamed or moved since.
	groupPlaces = 8
)

// EnsureGroup is the group at a path of names such as plant/hall 3, from the root on: those
// that there are not yet it makes. Calls at the same time, at whatever nodes, come to the
// same groups, for the ID of one follows from where it is.
func (f *Fleet) EnsureGroup(ctx context.Context, path string) (group ids.Object, err error) {
	names, err := splitGroupPath(path)
	if err != nil {
		return 0, err
	}
	return f.ensurePath(ctx, 0, names)
}

// groupID returns one of the IDs that a new group with the given parent and name can get. See groupPlaces.
func (v view) groupID(parent ids.Object, place int, name string) ids.Object {
	return v.env.Key.Endpoint(fmt.Sprintf("group\x00%s\x00%d\x00%d\x00%s", v.whose.tenant, parent, place, name)).Object()
}

// isIn reports that a group has the name and the parent, or none yet: its maker may have
// died in between. A group whose type says that it was moved to the top stays there.
func (f *Fleet) isIn(m *platform.ManagedObject, parent ids.Object, name string) (bool, error) {
	above, err := f.request().graph().Parents(m.ID)
	if err != nil || provision.GroupName(m.Name) != name || !m.Has(isGroup) {
		return false, err
	}
	for _, l := range above {
		if l.Other == parent {
			return true, nil
		}
	}
	return len(above) == 0 && (parent == 0 || m.Type != groups.TopType), nil
}

func (f *Fleet) join(ctx context.Context, parent, group ids.Object) error {
	if parent == 0 {
		return nil
	}
	stamp, err := f.request().graph().Stamp(groups.Link{Object: group, Relation: platform.AssetParents, Other: parent})
	if err != nil || stamp != 0 {
		return err
	}
	return f.addChild(ctx, parent, platform.ChildAssets, group)
}

var makeObject = owner.New("makeObject", owner.Again, (*Fleet).makeObject)

// EnsureObject creates a managed object with the given ID, or returns the one that has this ID. It does not tell the
// group coordinator about a new group.
func (f *Fleet) EnsureObject(ctx context.Context, id ids.Object, c platform.ObjectChange) (platform.ManagedObject, error) {
	return makeObject.Call(ctx, f, objectArgs{ID: id, Change: c})
}

// makeObject makes an object of that ID, or shows the one that there is.
func (f *Fleet) makeObject(ctx context.Context, at owner.Here, a *objectArgs) (platform.ManagedObject, error) {
	o := a.ID
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(o))
	if err != nil {
		return platform.ManagedObject{}, err
	}
	defer unlock()
	m, found, err := f.object(o, time.Now())
	if err != nil || found {
		return m, err
	}
	if f.env.Full() {
		return m, api.ErrFull
	}
	now := time.Now().Truncate(time.Millisecond)
	if m, err = (platform.ManagedObject{ID: o, Created: now}).Apply(a.Change.Beside(nil), now); err != nil {
		return m, err
	}
	return m, f.writeObject(ctx, at, &m, nil)
}
