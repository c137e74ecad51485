package fleet

import (
	"context"
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

// relateFor is how long a relation may take to be made: the parent's end is left alone
// as long.
const relateFor = 10 * time.Minute

// sweepRelations mends what a crash left of the relations that a shard has one end of:
// ends of objects that are gone, a parent's end without the child's, and the reverse.
func (f *Fleet) sweepRelations(ctx context.Context, at owner.Here) error {
	all := f.everybody()
	return owner.Sweep(ctx, f.env.State, at.Shard(), wire.ClassRelation, func(ends []owner.ScannedRecord) error {
		for _, r := range ends {
			if l, ok := groups.ParseKey(r.Key); ok {
				if err := all.mend(ctx, at, l, groups.ParseStamp(r.Value)); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// mend looks at one end of a relation from both.
func (f *Fleet) mend(ctx context.Context, at owner.Here, l groups.Link, s groups.Stamp) error {
	if f.maintenanceTime().Sub(s.Made()) < relateFor {
		return nil
	}
	v := f.request()
	tenant, lives, err := v.tenantOf(l.Object)
	if err != nil {
		return err
	}
	there := groups.Stamp(0)
	if lives {
		if there, err = v.graph().Stamp(l.Reverse()); err != nil || there == s {
			return err
		}
		if l.Relation.Parents() { // the child counts: its parent has forgotten it, or is gone
			_, err = relate.Call(ctx, f.In(tenant), relateArgs{linkArgs: linkArgs{l.Reverse(), s}})
		}
	}
	if !lives || !l.Relation.Parents() || errors.Is(err, api.ErrNotFound) {
		if _, err = f.unrelate(ctx, at, &linkArgs{l, s}); errors.Is(err, api.ErrNotFound) {
			err = nil // somebody was faster
		}
	}
	return err
}

// tenantOf is whose an object is.
func (v view) tenantOf(id ids.Object) (tenant string, found bool, err error) {
	return v.reader().TenantOf(id)
}
