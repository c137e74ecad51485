package fleet

import (
	"context"
	"encoding/json"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/service/credentials"
)

// Differences returns the names of the columns in which a line of an import file differs from the
// stored configuration of the device. The column PATH is compared with the groups that the device is in now.
// Differences returns api.ErrNotFound if the tenant has no device with that endpoint name.
func (f *Fleet) Differences(line *provision.Device) (columns []string, err error) {
	id := f.env.Key.Endpoint(line.Endpoint).Object()
	stored, err := f.readDeviceWithKeys(id)
	if err != nil {
		return nil, err
	}
	if line.Path != "" {
		locator := f.request().newGroupLocator()
		p, err := locator.place(id, stored.Path)
		if err != nil {
			return nil, err
		}
		path, err := locator.spelling(p, line.Path)
		if err != nil {
			return nil, err
		}
		stored.Path = ""
		if p.isAt(path) {
			stored.Path = line.Path
		}
	}
	columns, _ = stored.Difference(line)
	learns, err := f.Keys().LearnsOfUsedKey(line)
	if learns {
		columns = append(columns, provision.RemarkColumn)
	}
	return columns, err
}

// UpdateFrom changes an existing device to match a line of an import file. The line's Path names the device
// group that the device should be in, and the argument group is that group's ID. If group is 0, the device's groups
// stay as they are. If the device moves, it gets the given attributes at the same moment. The caller must still store them.
func (f *Fleet) UpdateFrom(ctx context.Context, line provision.Device, group ids.Object, attributes map[string]string, consent ...string) error {
	id := f.env.Key.Endpoint(line.Endpoint).Object()
	stored, err := f.readDeviceWithKeys(id)
	if err != nil {
		return err
	}
	path := line.Path
	line.Path = ""
	p, err := f.request().newGroupLocator().place(id, stored.Path)
	if err != nil {
		return err
	}
	moves := path != "" && group != 0 && !p.isAt(path)
	err = f.updateConfiguration(ctx, id, &stored, &line, consent)
	if err != nil {
		return err
	}
	if !moves {
		return nil
	}
	var from membership
	if p.isImported {
		from = p.shown
	}
	var encoded json.RawMessage
	if len(attributes) > 0 {
		encoded, _ = json.Marshal(attributes) // a map of strings cannot fail
	}
	return f.moveToGroup(ctx, id, stored.Path, from, membership{group, path}, encoded, consent)
}

// updateConfiguration applies the differences between a line and the stored configuration in one change.
func (f *Fleet) updateConfiguration(ctx context.Context, id ids.Object, stored, line *provision.Device, consent api.Consent) (err error) {
	line.HasUsedKey, err = f.Keys().LearnsOfUsedKey(line)
	columns, change := stored.Difference(line)
	if err != nil || len(columns) == 0 && !line.HasUsedKey {
		return err
	}
	args := changeRegistrationArgs{ID: id, Change: change, Call: f.NewCall(), HasUsedKey: line.HasUsedKey, Consent: credentials.ConsentOf(consent)}
	return credentials.AskForConsent(changeRegistration.Do(ctx, f, args))
}

// readDeviceWithKeys returns the configuration that the operator has entered for a device, with its
// keys decrypted.
func (f *Fleet) readDeviceWithKeys(id ids.Object) (provision.Device, error) {
	p, r, err := f.request().requireProvisioned(id)
	if err != nil {
		return provision.Device{}, err
	}
	d, err := p.Open(f.env.Seal, wire.EndpointKey(r.ID))
	return asObject(d, &r), err
}

// moveToGroup moves a device from one group to another, and leaves it in its other groups. The argument from is zero
// if the device leaves no group, and to is zero if it joins none. storedPath is the path in the device's configuration.
// See [handover] for the attributes, which may be nil.
//
// Until the device has left the old group, its configuration has that group's path. If the move is interrupted,
// the next import therefore still sees a difference, and completes the move.
func (f *Fleet) moveToGroup(ctx context.Context, device ids.Object, storedPath string, from, to membership, attributes json.RawMessage, consent api.Consent) error {
	store := func(path string) error {
		if provision.SamePath(path, storedPath) {
			return nil
		}
		storedPath = path
		change, _ := json.Marshal(map[string]string{"path": path}) // a map of strings cannot fail
		return f.changeConfiguration(ctx, device, change, consent)
	}
	leaves := from.group != 0 && from.group != to.group
	if leaves && isImportable(from.path) {
		if err := store(from.path); err != nil {
			return err
		}
	}
	with := handover{Attributes: attributes}
	if leaves {
		with.Leaves = from.group
	}
	if !provision.SamePath(to.path, storedPath) {
		with.Path = to.path
	}
	var isComplete bool
	var err error
	switch {
	case to.group != 0:
		isComplete, err = f.handOver(ctx, device, to.group, with, consent)
	case leaves:
		err = unlessGone(f.RemoveChild(ctx, from.group, platform.ChildAssets, device, consent...))
	}
	if err != nil || isComplete {
		return err
	}
	return store(to.path)
}
