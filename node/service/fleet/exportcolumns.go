package fleet

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/service/searchindex"
)

// exportColumns returns the columns that an export needs for the attributes and positions of all of the tenant's
// devices. An export of some devices has the same columns.
func (f *Fleet) exportColumns(ctx context.Context) (columns provision.DetailColumns, err error) {
	if f.roster == nil {
		return f.request().readExportColumns(ctx)
	}
	parts, err := owner.AskLeaders(f.door, func(shard ids.Shard) (provision.Details, error) {
		return usedDetails.Call(ctx, f, usedDetailsArgs{shard})
	})
	for _, part := range parts {
		columns.Include(part)
	}
	return columns, err
}

type usedDetailsArgs struct {
	In ids.Shard `json:"shard"`
}

func (a usedDetailsArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var usedDetails = owner.New("usedDetails", owner.Again, (*Fleet).usedDetails)

// usedDetails returns the details of an imaginary device that needs the same columns as all of the tenant's devices in
// a shard. It reads only the shard's in-memory table.
func (f *Fleet) usedDetails(ctx context.Context, _ owner.Here, a *usedDetailsArgs) (used provision.Details, err error) {
	t, err := f.roster.Table(ctx, a.In)
	if err != nil {
		return used, err
	}
	return f.scans.details.Get(a.In, t, f.whose, func() provision.Details { return f.detailsIn(t) }), nil
}

// detailsIn returns the names of the attributes that the view's devices in a table have, and one of their positions.
func (v view) detailsIn(t *searchindex.Table) (used provision.Details) {
	var columns provision.DetailColumns
	for e := range t.All() {
		if !v.whose.has(e.Tenant()) {
			continue
		}
		for name := range e.Attributes().All() {
			columns.IncludeAttribute(name)
		}
		if !used.HasPosition() {
			used.Latitude, used.Longitude = e.Position().Degrees()
		}
	}
	used.Attributes = map[string]string{}
	for _, name := range columns.Attributes() {
		used.Attributes[strings.Clone(name)] = ""
	}
	return used
}

// readExportColumns reads the registration records of the view's devices, and returns the columns that an export needs
// for their attributes and positions.
func (v view) readExportColumns(ctx context.Context) (columns provision.DetailColumns, err error) {
	include := func(record []byte) error {
		var g endpoint.Glimpse
		if err := g.Parse(record); err != nil {
			return fmt.Errorf("cannot read a registration for the export: %w", err)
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
