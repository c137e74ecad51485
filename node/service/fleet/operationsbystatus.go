package fleet

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/service/fleet/statusindex"
)

// A few failed operations may be scattered among very many successful ones. To list the operations with
// one status, the leader of each shard therefore scans its own records and sends only the matching IDs.

// canListByStatus reports whether a request to list operations can use the fast path [Fleet.listByStatus].
// The filter must select by status, fragment or many devices, and not by bulk operation. The request must neither ask for a
// total nor skip more than maxPlaces items.
func (f *Fleet) canListByStatus(filter api.OperationFilter, p api.Page) bool {
	isSelective := (filter.Status != "" || filter.FragmentType != "" || filter.Devices != nil) && coversAllDevices(filter)
	needsCounting := p.Total || p.Skip > maxPlaces && p.Cursor == ""
	return isSelective && !needsCounting && p.Size > 0
}

func coversAllDevices(filter api.OperationFilter) bool {
	return !filter.HasDevice && !filter.HasAgent && filter.Bulk == 0 && !hasFewDevices(filter)
}

// maxMergedDevices is the number of selected devices up to which a list merges the operations of each device. For more
// devices, the leaders scan the operations of their shards.
const maxMergedDevices = 1000

func hasFewDevices(filter api.OperationFilter) bool {
	return filter.Devices != nil && len(filter.Devices.IDs) <= maxMergedDevices && filter.Bulk == 0
}

// filterIn returns the filter for the leader of one shard, which needs only its own part of the selected devices.
func (f *Fleet) filterIn(shard ids.Shard, filter api.OperationFilter) api.OperationFilter {
	filter.Devices = filter.Devices.In(f.env.Shards, shard)
	return filter
}

// countAtLeaders counts the matching operations with one call for each shard.
func (f *Fleet) countAtLeaders(ctx context.Context, filter api.OperationFilter) (total int64, err error) {
	counts, err := owner.AskLeaders(f.door, func(shard ids.Shard) (int64, error) {
		return countOperations.Call(ctx, f, findOperationsArgs{In: shard, Filter: f.filterIn(shard, filter)})
	})
	for _, n := range counts {
		total += n
	}
	return total, err
}

// indexedGroupOf returns the group of the index by status that includes all operations which pass the filter, or false
// if there is no such group.
func (v view) indexedGroupOf(filter api.OperationFilter) (statusindex.Group, bool) {
	group := statusindex.NotSuccessful
	wanted := filter.Statuses()
	if onlyActive(filter) {
		group = statusindex.Unfinished
	}
	return group, len(wanted) > 0 && !slices.Contains(wanted, platform.Successful)
}

// listByStatus returns a page of the operations that match the filter. The page starts after the
// operation ID in the argument behind. It collects the matching IDs from all shards, and reads only the
// records for the page.
func (f *Fleet) listByStatus(ctx context.Context, filter api.OperationFilter, behind ids.Operation, p api.Page) (list api.List[platform.Operation], err error) {
	size := p.Size
	skip := 0
	bytes := 0
	if p.Cursor == "" {
		skip = int(p.Skip)
	}
	found, err := f.gatherOperations(ctx, filter, behind, skip+size+1)
	if err != nil {
		return list, err
	}
	found = found[min(skip, len(found)):]
	if len(found) > size {
		found, list.Cursor = found[:size], found[size-1].String()
	}
	v := f.request()
	load := func(id ids.Operation) (*platform.Operation, error) {
		op, err := v.anybodys(id)
		if errors.Is(err, api.ErrNotFound) || err == nil && !wantedOperation(op, filter) {
			return nil, nil // the operation was changed or deleted in the meantime
		}
		if err != nil {
			return nil, err
		}
		shown, err := v.presentOperation(op)
		return &shown, err
	}
	err = listing.Each(ctx, v.state, listing.All, listing.Keys(found), load, func(shown *platform.Operation) (more bool, err error) {
		if shown == nil {
			return true, nil
		}
		list.Items = append(list.Items, *shown)
		bytes += operationSize(shown)
		if p.MaxBytes > 0 && bytes >= p.MaxBytes && shown.ID != found[len(found)-1] {
			list.Cursor = shown.ID.String()
			list.Cut = true
		}
		return !list.Cut, nil
	})
	return list, err
}

// spareOperations is the number of IDs that a shard is asked for beyond its share of a page, so that one round usually
// suffices.
const spareOperations = 16

// gatherOperations returns the IDs of the first count matching operations after the ID behind, in list order.
//
// Each shard is first asked for a little more than its share. Only a shard whose IDs end before the page does is asked
// again, for more IDs. A page therefore examines about as many matching operations as it returns.
func (f *Fleet) gatherOperations(ctx context.Context, filter api.OperationFilter, behind ids.Operation, count int) (found []ids.Operation, err error) {
	order := compareOperations
	if filter.Revert {
		order = func(a, b ids.Operation) int { return compareOperations(b, a) }
	}
	cursors := map[ids.Shard]ids.Operation{} // of the shards that may have more IDs for the page
	for shard := range ids.Shard(f.env.Shards) {
		cursors[shard] = behind
	}
	for limit := count*5/4/len(cursors) + spareOperations; len(cursors) > 0; limit *= 2 {
		limit = min(limit, count)
		parts, err := owner.AskLeaders(f.door, func(shard ids.Shard) ([]ids.Operation, error) {
			cursor, isAsked := cursors[shard]
			if !isAsked {
				return nil, nil
			}
			return findOperations.Call(ctx, f, findOperationsArgs{shard, f.filterIn(shard, filter), cursor, limit})
		})
		if err != nil {
			return nil, err
		}
		found = append(found, slices.Concat(parts...)...)
		slices.SortFunc(found, order)
		found = found[:min(len(found), count)]
		for shard := range cursors {
			part := parts[shard]
			if len(part) < limit || len(found) == count && order(part[limit-1], found[count-1]) >= 0 {
				delete(cursors, shard)
			} else {
				cursors[shard] = part[limit-1]
			}
		}
	}
	return found, nil
}

// operationSize estimates the bytes that an operation adds to a page.
func operationSize(op *platform.Operation) int {
	n := 128 + len(op.DeviceName) + len(op.Text) + len(op.Result) + len(op.Failure)
	for _, f := range op.Fragments {
		n += len(f.Name) + len(f.Raw)
	}
	return n
}

type findOperationsArgs struct {
	In     ids.Shard           `json:"shard"`
	Filter api.OperationFilter `json:"filter"`
	Behind ids.Operation       `json:"behind,omitempty"`
	Limit  int                 `json:"limit"`
}

// Shard returns the shard whose leader must handle the request. It implements owner.Args.
func (a findOperationsArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var findOperations = owner.New("findOperations", owner.Again, (*Fleet).findOperations)

// findOperations returns the IDs of up to a.Limit matching operations. It runs at the shard's
// leader and reads the local store.
func (f *Fleet) findOperations(ctx context.Context, _ owner.Here, a *findOperationsArgs) (found []ids.Operation, err error) {
	err = f.visitLocalOperations(ctx, a, func(op *operations.Operation) (more bool, err error) {
		found = append(found, op.ID)
		return len(found) < a.Limit, nil
	})
	return found, err
}

var countOperations = owner.New("countOperations", owner.Again, (*Fleet).countOperations)

// countOperations returns the number of matching operations in a shard. It ignores a.Limit.
func (f *Fleet) countOperations(ctx context.Context, _ owner.Here, a *findOperationsArgs) (count int64, err error) {
	err = f.visitLocalOperations(ctx, a, func(*operations.Operation) (more bool, err error) {
		count++
		return true, ctx.Err()
	})
	return count, err
}

// visitLocalOperations calls visit for the matching operations of a shard that this node leads.
func (f *Fleet) visitLocalOperations(ctx context.Context, a *findOperationsArgs, visit func(*operations.Operation) (bool, error)) (err error) {
	if !f.awaitBarriers(ctx, []ids.Shard{a.In})[0] {
		return cmp.Or(ctx.Err(), owner.Translate(endpoint.ErrMoved))
	}
	v := f.request()
	v.state = f.env.State
	stream := v.streamOf(a.In, a.Filter, a.Behind)
	if v.whose.scattered() { // the tenant's index skips the records of other tenants
		err = v.visit(ctx, []*operationStream{stream}, a.Filter, listing.All, visit)
	} else {
		err = v.scanOperations(ctx, stream, a.Filter, visit)
	}
	leaderErr := f.door.Leads(a.In)
	return cmp.Or(err, leaderErr) // the records of a shard that has moved may already be deleted
}

// scanOperations calls visit for each matching operation in the ID range of s. Unlike view.visit, it
// makes a single pass over the shard's records, and checks the tenant only for operations that match
// the filter.
func (v view) scanOperations(ctx context.Context, s *operationStream, filter api.OperationFilter, visit func(*operations.Operation) (bool, error)) error {
	var to []byte
	if s.To != 0 {
		to = wire.OperationKey(s.To)
	}
	visitRecord := func(record []byte) (more bool, err error) {
		op, err := operations.Parse(record)
		if err != nil || !wantedOperation(op, filter) {
			return true, cmp.Or(err, ctx.Err())
		}
		if has, err := v.hasOperationsOf(op.Endpoint); err != nil || !has {
			return true, cmp.Or(err, ctx.Err())
		}
		return visit(op)
	}
	var failed error
	err := s.State.Scan(s.Shard, wire.ClassOperation, wire.OperationKey(s.From), to, s.Reverse, func(_, record []byte) (more bool) {
		more, failed = visitRecord(record)
		return more && failed == nil
	})
	return cmp.Or(err, failed)
}
