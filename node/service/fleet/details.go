package fleet

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/listing"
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

func (a mergeDetailsArgs) Shard(env *endpoint.Env) ids.Shard { return env.Shards.OfObject(a.ID) }

var mergeDetails = owner.NewVoid("mergeDetails", owner.Again, (*Fleet).mergeDetails)

func (f *Fleet) mergeDetails(ctx context.Context, at owner.Here, a *mergeDetailsArgs) error {
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(a.ID)) // excludes updates through the API between reading and writing
	if err != nil {
		return err
	}
	defer unlock()
	change, err := f.compareDetails(a.ID, a.Details)
	switch {
	case err != nil:
		return err
	case len(change.Faults) > 0:
		return api.Refuse(api.ErrUnprocessable, "%s.", change.Faults[0])
	case len(change.Fragments) == 0:
		return nil
	}
	update, err := f.validateAttributes(platform.ObjectChange{Fragments: change.Fragments}, nil)
	if err != nil {
		return err
	}
	return f.setFragments(ctx, at, a.ID.Endpoint(), update)
}

// exportColumns reads the registration records of the view's devices, and returns the columns that an export needs
// for their attributes and positions.
func (v view) exportColumns(ctx context.Context) (columns provision.DetailColumns, err error) {
	include := func(record []byte) error {
		var g endpoint.Glimpse
		if err := g.Parse(record); err != nil {
			return fmt.Errorf("fleet: cannot read a registration for the export: %w", err)
		}
		if v.whose.has(string(g.Tenant)) {
			columns.Include(detailsOf(g.Fragments))
		}
		return ctx.Err()
	}
	err = v.eachRegistrationRecord(ctx, include)
	return columns, err
}

// eachRegistrationRecord calls visit with the registration record of each of the view's devices, until
// visit returns an error. It may also visit the records of other tenants.
func (v view) eachRegistrationRecord(ctx context.Context, visit func(record []byte) error) (failed error) {
	if v.whose.scattered() {
		load := func(id ids.Object) ([]byte, error) {
			record, _, err := v.get(v.env.Shards.OfObject(id), wire.ClassRegistration, wire.EndpointKey(id.Endpoint()))
			return record, err
		}
		return listing.EachID(ctx, v.state, listing.All, v.streamsFrom(wire.ClassObject, 0), load, func(record []byte) (bool, error) {
			if len(record) == 0 { // the object is not a device
				return true, nil
			}
			return true, visit(record)
		})
	}
	for shard := ids.Shard(0); shard < ids.Shard(v.env.Shards) && failed == nil; shard++ {
		err := v.state.Scan(shard, wire.ClassRegistration, nil, nil, false, func(key, record []byte) bool {
			if len(key) == 8 {
				failed = visit(record)
			}
			return failed == nil
		})
		failed = cmp.Or(err, failed)
	}
	return failed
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
