package fleet

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/geo"
	"dormouse/node/service/searchindex"
)

// validateAttributes checks and normalizes the attributes in a change of a managed object, whose current fragment
// with the attributes is stored.
func (v view) validateAttributes(c platform.ObjectChange, stored json.RawMessage) (_ platform.ObjectChange, err error) {
	if c.Fragments, err = attributes.ValidateChange(c.Fragments, stored); err != nil {
		return c, api.Refuse(api.ErrUnprocessable, "%s.", err)
	}
	return c, nil
}

// detailsOf returns the attributes and the position in the stored fragments of a device's managed object.
func detailsOf(fragments []byte) (d provision.Details) {
	filter.Members(fragments, func(name, value []byte) bool {
		switch string(name) {
		case attributes.Fragment:
			d.Attributes = attributes.Read(value).Map()
		case attributes.PositionFragment:
			d.Latitude, d.Longitude = geo.ParsePosition(value).Degrees()
		}
		return true
	})
	return d
}

// CompareDetails compares the attributes and the position in a line of an import file with those of the device that
// has the given endpoint name. The device need not have a configuration. CompareDetails returns
// api.ErrNotFound if the tenant has no such device.
func (f *Fleet) CompareDetails(name string, line provision.Details) (provision.DetailsChange, error) {
	return f.request().compareDetails(f.env.Key.Endpoint(name).Object(), line)
}

func (v view) compareDetails(id ids.Object, line provision.Details) (provision.DetailsChange, error) {
	r, err := v.requireDevice(id)
	if err != nil {
		return provision.DetailsChange{}, err
	}
	return detailsOf([]byte(r.Record.Settings.Fragments)).Difference(line), nil
}

// MergeDetails stores the attributes and the position from a line of an import file in the device that has the given
// endpoint name. The device keeps the attributes that the line does not have. Repeating the call is harmless.
func (f *Fleet) MergeDetails(ctx context.Context, name string, line provision.Details) error {
	return mergeDetails.Do(ctx, f, mergeDetailsArgs{f.env.Key.Endpoint(name).Object(), line})
}

type mergeDetailsArgs struct {
	ID      ids.Object        `json:"id"`
	Details provision.Details `json:"details"`
}

func (a mergeDetailsArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

var mergeDetails = owner.NewVoid("mergeDetails", owner.Again, (*Fleet).mergeDetails)

func (f *Fleet) mergeDetails(ctx context.Context, at owner.Here, a *mergeDetailsArgs) error {
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(a.ID)) // excludes updates through the API between reading and writing
	if err != nil {
		return err
	}
	defer unlock()
	change, err := f.request().compareDetails(a.ID, a.Details)
	if err != nil {
		return err
	}
	fragments, err := f.fragmentsFor(change)
	if err != nil || len(fragments) == 0 {
		return err
	}
	return f.setFragments(ctx, at, a.ID.Endpoint(), platform.ObjectChange{Fragments: fragments})
}

// fragmentsFor returns the validated fragments that a change of the attributes and the position stores.
func (v view) fragmentsFor(change provision.DetailsChange) (platform.Fragments, error) {
	if len(change.Faults) > 0 {
		return nil, api.Refuse(api.ErrUnprocessable, "%s.", change.Faults[0])
	}
	update, err := v.validateAttributes(platform.ObjectChange{Fragments: change.Fragments}, nil)
	return update.Fragments, err
}

// foundAttributes returns the attributes of a device for a search result, or nil unless the search requests them.
func (l *searcher) foundAttributes(e *searchindex.Entry) map[string]string {
	if !l.args.WithAttributes {
		return nil
	}
	return attributes.Set(strings.Clone(string(e.Attributes()))).Map()
}

// maxDeviceText is the limit in bytes that a device configuration has for the device's name and type.
const maxDeviceText = 1024

// checkNameAndType rejects a new name or type that is too long for a device configuration, because the device's
// export could not be imported again. A longer text that the device already has may be sent back unchanged.
func checkNameAndType(device *platform.ManagedObject, c platform.ObjectChange) error {
	isTooLong := func(text *string, stored string) bool {
		return text != nil && *text != stored && len(*text) > maxDeviceText
	}
	if isTooLong(c.Name, device.Name) || isTooLong(c.Type, device.Type) {
		return api.Refuse(api.ErrUnprocessable, "The name and the type of a device must not be longer than %d bytes.", maxDeviceText)
	}
	return nil
}

var errBlankName = api.RefuseField(api.ErrUnprocessable, "name", "%s.", provision.BlankReason)

var errNamelessGroup = api.RefuseField(api.ErrUnprocessable, "name", "a group must have a name.")

// checkNewName rejects a change that leaves a managed object without a visible name. Only a group needs a name, because
// its path consists of names. The name that the object already has may be sent back unchanged.
func (f *Fleet) checkNewName(ctx context.Context, id ids.Object, c platform.ObjectChange) error {
	if c.Name == nil && !isGroupAfter(nil, c) || c.Name != nil && *c.Name != "" && !provision.IsBlank(*c.Name) {
		return nil
	}
	m, err := f.Object(ctx, id)
	if err != nil {
		return err
	}
	name := *cmp.Or(c.Name, &m.Name)
	switch {
	case name != m.Name && name != "":
		return errBlankName
	case name == "" && isGroupAfter(m.Fragments, c) && (m.Name != "" || !m.Has(isGroup)):
		return errNamelessGroup
	}
	return nil
}
