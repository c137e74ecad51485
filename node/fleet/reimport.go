package fleet

import (
	"context"
	"encoding/json"
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/codec/wire"
	"dormouse/node/backend"
)

// Differences names the columns in which a line of a file differs from the registered
// device. backend.ErrNotFound says that the tenant has none of that name.
func (f *Fleet) Differences(line *provision.Device) (columns []string, err error) {
	stored, err := f.withKeys(f.env.Key.Endpoint(line.Endpoint).Object())
	if err == nil {
		columns, _ = stored.Difference(line)
	}
	return columns, err
}

// UpdateFrom changes a registered device to what a line says. group is the one at the
// line's path. The path is stored last, so that an interrupted move is made again.
func (f *Fleet) UpdateFrom(ctx context.Context, line provision.Device, group ids.Object) error {
	id := f.env.Key.Endpoint(line.Endpoint).Object()
	stored, err := f.withKeys(id)
	if err != nil {
		return err
	}
	path := line.Path
	line.Path = ""
	if columns, change := stored.Difference(&line); len(columns) > 0 {
		if _, err := f.ChangeRegistration(ctx, id, change); err != nil {
			return err
		}
	}
	if path == "" || provision.SamePath(path, stored.Path) {
		return nil
	}
	if err := f.moveToGroup(ctx, id, stored.Path, group); err != nil {
		return err
	}
	change, _ := json.Marshal(map[string]string{"path": path}) // texts never fail
	_, err = f.ChangeRegistration(ctx, id, change)
	return err
}

func (f *Fleet) withKeys(id ids.Object) (provision.Device, error) {
	p, r, found, err := f.request().provisioned(id)
	if err == nil && !found {
		err = notRegistered(id)
	}
	if err != nil {
		return provision.Device{}, err
	}
	d, err := p.Open(f.env.Seal, wire.EndpointKey(r.id))
	return asObject(d, &r), err
}

// moveToGroup takes a device out of the group at its old path. It stays in its other groups.
func (f *Fleet) moveToGroup(ctx context.Context, device ids.Object, oldPath string, to ids.Object) error {
	from, err := f.parentAt(ctx, device, provision.GroupNames(oldPath))
	if err == nil {
		err = f.AddChild(ctx, to, platform.ChildAssets, device)
	}
	if err != nil || from == 0 || from == to {
		return err
	}
	if err := f.RemoveChild(ctx, from, platform.ChildAssets, device); !errors.Is(err, backend.ErrNotFound) {
		return err
	}
	return nil
}

// parentAt is the group of an object that has this path from the root, 0 for none.
func (f *Fleet) parentAt(ctx context.Context, child ids.Object, path []string) (ids.Object, error) {
	if len(path) == 0 {
		return 0, nil
	}
	above, name := path[:len(path)-1], path[len(path)-1]
	parents, err := f.Related(ctx, child, platform.AssetParents, backend.Page{Size: platform.MaxPageSize})
	if err != nil {
		return 0, err
	}
	for _, group := range parents.Items {
		if provision.GroupName(group.Name) != name {
			continue
		}
		if len(above) == 0 && len(parentsIn(&group)) == 0 {
			return group.ID, nil
		}
		if next, err := f.parentAt(ctx, group.ID, above); err != nil || next != 0 {
			return group.ID, err
		}
	}
	return 0, nil
}
