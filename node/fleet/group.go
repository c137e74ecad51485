package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"time"

	"dormouse/codec/filter"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/node/backend"
	"dormouse/node/internal/grouptable"
	"dormouse/node/owner"
	"dormouse/node/relations"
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
	names := provision.GroupNames(path)
	if len(names) == 0 || len(names) > MaxGroupDepth {
		return 0, backend.Refuse(backend.ErrUnprocessable, "A group path must consist of 1 to %d names separated by slashes, but it is %.80q.", MaxGroupDepth, path)
	}
	for _, name := range names {
		if group, err = f.groupIn(ctx, group, name); err != nil {
			return 0, err
		}
	}
	return group, nil
}

// groupIn is the group of that name in another one, or at the root for 0.
func (f *Fleet) groupIn(ctx context.Context, parent ids.Object, name string) (ids.Object, error) {
	if name == "" || len(name) > platform.MaxName {
		return 0, backend.Refuse(backend.ErrUnprocessable, "A group name must have 1 to %d bytes, but it is %.80q.", platform.MaxName, name)
	}
	for place := range groupPlaces {
		id := f.request().groupID(parent, place, name)
		m, found, err := f.everybodys().object(id, time.Now())
		if err != nil {
			return 0, err
		}
		if !found {
			return f.makeGroup(ctx, parent, name, id)
		}
		switch here, err := f.isIn(&m, parent, name); {
		case err != nil:
			return 0, err
		case here:
			return id, f.join(ctx, parent, id)
		}
	}
	return f.findGroup(ctx, parent, name)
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
	return len(above) == 0 && (parent == 0 || m.Type != grouptable.TopType), nil
}

func (f *Fleet) join(ctx context.Context, parent, group ids.Object) error {
	if parent == 0 {
		return nil
	}
	return f.AddChild(ctx, parent, platform.ChildAssets, group)
}

// makeGroup makes one unless somebody did by hand.
func (f *Fleet) makeGroup(ctx context.Context, parent ids.Object, name string, id ids.Object) (ids.Object, error) {
	if there, err := f.findGroup(ctx, parent, name); err != nil || there != 0 {
		return there, err
	}
	kind := grouptable.TopType
	if parent != 0 {
		kind = grouptable.SubgroupType
	}
	_, err := makeObject.Call(ctx, f, objectArgs{ID: id, Change: platform.ObjectChange{Name: &name, Type: &kind, Fragments: platform.Fragments{{Name: isGroup, Raw: json.RawMessage("{}")}}}})
	if err != nil {
		return 0, err
	}
	return id, f.join(ctx, parent, id)
}

// findGroup looks for one that there is, among all that is no device; 0: there is none.
func (f *Fleet) findGroup(ctx context.Context, parent ids.Object, name string) (ids.Object, error) {
	for _, spelling := range provision.GroupSpellings(name) {
		if id, err := f.findGroupSpelled(ctx, parent, spelling); err != nil || id != 0 {
			return id, err
		}
	}
	return 0, nil
}

func (f *Fleet) findGroupSpelled(ctx context.Context, parent ids.Object, name string) (ids.Object, error) {
	query := url.Values{"fragmentType": {isGroup}, "query": {filter.Equal("name", name).String()}}
	if parent == 0 {
		query.Set("onlyRoots", "true")
	}
	s, err := filter.Language{}.Selection(query)
	if err != nil {
		return 0, err
	}
	w := walk{view: f.request(), what: s, page: backend.Page{Size: 1}, things: true}
	if parent != 0 {
		w.parent = &relations.Link{Relation: platform.AssetParents, Other: parent}
	}
	if err := w.inOrderOfIDs(ctx, 0); err != nil || len(w.list.Items) == 0 {
		return 0, err
	}
	return w.list.Items[0].ID, nil
}

var makeObject = owner.New("makeObject", owner.Again, (*Fleet).makeObject)

// makeObject makes an object of that ID, or shows the one that there is.
func (f *Fleet) makeObject(ctx context.Context, at owner.Here, a *objectArgs) (platform.ManagedObject, error) {
	o := a.ID
	ctx, unlock := f.objects.Lock(ctx, objectLock(o))
	defer unlock()
	m, found, err := f.object(o, time.Now())
	if err != nil || found {
		return m, err
	}
	if f.env.Full() {
		return m, backend.ErrFull
	}
	now := time.Now().Truncate(time.Millisecond)
	if m, err = (platform.ManagedObject{ID: o, Created: now}).Apply(a.Change.Beside(nil), now); err != nil {
		return m, err
	}
	return m, f.writeObject(ctx, at, &m, nil)
}
