package fleet

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// pathField is the JSON field of a device configuration that names the device's group.
const pathField = "path"

// currentPath returns the path that the API shows in a device's configuration, given the stored one. It is the present
// path of the group to which the configuration has added the device, or "" if the device has left that group. A client
// that writes back what it has read therefore never moves the device.
func (l *groupLocator) currentPath(device ids.Object, stored string) (string, error) {
	if stored == "" {
		return "", nil
	}
	p, err := l.place(device, stored)
	if !p.isImported || !isImportable(p.shown.path) {
		return "", err
	}
	return p.shown.path, err
}

// changeConfigurationAndGroup applies a change that has the field path. Like an import, it moves the device out of the
// group of the stored path, and leaves it in its other groups.
func (f *Fleet) changeConfigurationAndGroup(ctx context.Context, id ids.Object, change platform.Fragments, consent api.Consent) error {
	stored, err := f.readDeviceWithKeys(id)
	if err != nil {
		return err
	}
	wanted, err := f.applyChange(stored, change.Append(nil)) // an invalid change must not create a group
	if err != nil {
		return err
	}
	from, to, err := f.planMove(ctx, id, stored.Path, wanted.Path, consent)
	if err != nil {
		return err
	}
	err = f.changeConfiguration(ctx, id, change.Without(pathField).Append(nil), consent)
	if err != nil {
		return err
	}
	return f.moveToGroup(ctx, id, stored.Path, from, to, change.Get(attributesField), consent)
}

// planMove returns the arguments of moveToGroup for a new path in a device's configuration, and creates the group at that
// path. A move that lets data expire needs a confirmation.
func (f *Fleet) planMove(ctx context.Context, device ids.Object, storedPath, path string, consent api.Consent) (from, to membership, err error) {
	locator := f.request().newGroupLocator()
	p, err := locator.place(device, storedPath)
	switch {
	case err != nil:
	case p.isImported:
		from = p.shown
	case path != "" && provision.SamePath(path, storedPath):
		from, err = locator.onlyGroupFromPath(p)
	}
	if err != nil {
		return from, to, err
	}
	if p.isImported && p.isAt(path) {
		return membership{}, membership{path: path}, nil
	}
	var links []api.ConfigLink
	if path != "" {
		to.path = path
		to.group, err = f.EnsureGroup(ctx, path)
		if err != nil {
			return from, to, err
		}
		links = append(links, api.ConfigLink{Group: to.group, Member: device})
	}
	if from.group != 0 && from.group != to.group {
		links = append(links, api.ConfigLink{Group: from.group, Member: device, Removed: true})
	}
	loss, err := f.FirstLoss(ctx, links...)
	if err == nil {
		err = consent.Require(api.Expiring(loss)...)
	}
	return from, to, err
}

// onlyGroupFromPath returns the one group of a device that was created from a path, or zero if there is none or there
// are several. It identifies the group to leave if the device is not in the group of its stored path. Releases up to
// 0.7.0 stored a new path without moving the device, and did not keep the old path.
func (l *groupLocator) onlyGroupFromPath(p placement) (only membership, err error) {
	for _, m := range p.all {
		created, err := l.createdAt(m.path)
		switch {
		case err != nil:
			return membership{}, err
		case !slices.Contains(created, m.group):
		case only.group != 0:
			return membership{}, nil
		default:
			only = m
		}
	}
	return only, nil
}
