package fleet

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/scope"
	"dormouse/node/service/fleet/statusindex"
)

// Operations lie by shard and, in a shard, by time. A list over all shards is
// their merge by time, each read a chunk ahead. The order of two operations is
// that of the 52 bits of time and count below the shard, then of the shard.

// compareOperations compares by time of creation.
func compareOperations(a, b ids.Operation) int {
	const below = 1<<52 - 1
	return cmp.Or(cmp.Compare(a&below, b&below), cmp.Compare(a.Shard(), b.Shard()))
}

type operationStream = listing.Stream[ids.Operation]

// streams are what a filter must look through.
func (v view) streams(filter api.OperationFilter, behind ids.Operation) ([]*operationStream, error) {
	if filter.Bulk != 0 {
		return v.bulkStreams(filter, behind), nil
	}
	if filter.HasDevice {
		e, err := v.askedDevice(filter.Device)
		if errors.Is(err, api.ErrNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		s := &operationStream{State: v.state, Shard: v.env.Shards.Of(e), Class: wire.ClassByDevice, Prefix: wire.EndpointKey(e)}
		if onlyActive(filter) && !v.isConnector(filter.Device) {
			s.Class = wire.ClassActive // the history of the device need not be read
		}
		return []*operationStream{bound(s, filter, behind)}, nil
	}
	all := make([]*operationStream, v.env.Shards)
	for i := range all {
		all[i] = v.streamOf(ids.Shard(i), filter, behind)
	}
	return all, nil
}

// onlyActive reports that no operation that has ended passes the filter.
func onlyActive(filter api.OperationFilter) bool {
	wanted := filter.Statuses()
	return len(wanted) > 0 && !slices.Contains(wanted, platform.Successful) && !slices.Contains(wanted, platform.Failed)
}

// streamOf is the operations of a shard.
func (v view) streamOf(shard ids.Shard, filter api.OperationFilter, behind ids.Operation) *operationStream {
	s := stream[ids.Operation](v, shard, wire.ClassOperation, 0)
	if group, isIndexed := v.indexedGroupOf(filter); isIndexed {
		s.State = statusindex.Candidates{Reader: s.State, Group: group, Prefix: s.Prefix}
	}
	return bound(s, filter, behind)
}

// bound narrows a stream to the filter's time and to what is behind a cursor.
func bound(s *operationStream, filter api.OperationFilter, behind ids.Operation) *operationStream {
	s.Reverse = filter.Revert
	if !filter.From.IsZero() {
		s.From = ids.NextOperation(s.Shard, filter.From, 0)
	}
	if !filter.To.IsZero() && filter.To.Before(ids.Operation(1<<52-1).Time()) { // no ID has a later time
		s.To = ids.NextOperation(s.Shard, filter.To, 0)
	}
	if behind == 0 {
		return s
	}
	at := behind&(1<<52-1) | ids.Operation(s.Shard)<<52
	switch later := s.Shard > behind.Shard(); {
	case s.Reverse && later: // at the cursor's time this shard came before it
		s.To = least(s.To, at)
	case s.Reverse:
		s.To = least(s.To, at+boolean(s.Shard < behind.Shard()))
	case later:
		s.From = max(s.From, at)
	default:
		s.From = max(s.From, at+1)
	}
	return s
}

func least(a, b ids.Operation) ids.Operation {
	if a == 0 {
		return b
	}
	return min(a, b)
}

func boolean(b bool) ids.Operation {
	if b {
		return 1
	}
	return 0
}

// visit visits those that match, in order, until visit says no more. See listing.Each for expected.
func (v view) visit(ctx context.Context, streams []*operationStream, filter api.OperationFilter, expected int, visit func(*operations.Operation) (bool, error)) error {
	read := v.stored
	// The indexes of a device and of a tenant lead to the view's. That of a bulk operation also
	// leads to those of devices that were moved.
	if filter.Bulk == 0 && (filter.HasDevice || v.whose.scattered()) {
		read = v.anybodys
	}
	if err := listing.Preload(ctx, v.state, streams); err != nil {
		return err
	}
	merged := func() (ids.Operation, bool, error) {
		s, err := next(streams, filter.Revert)
		if err != nil || s == nil {
			return 0, false, err
		}
		return s.Take(), true, nil
	}
	load := func(id ids.Operation) (*operations.Operation, error) {
		op, err := read(id)
		if errors.Is(err, api.ErrNotFound) || err == nil && !wantedOperation(op, filter) {
			return nil, nil // deleted meanwhile, or not wanted
		}
		return op, err
	}
	return listing.Each(ctx, v.state, expected, merged, load, func(op *operations.Operation) (bool, error) {
		if op == nil {
			return true, nil
		}
		return visit(op)
	})
}

// next is the stream whose head comes first, nil where all are at their end.
func next(streams []*operationStream, reverse bool) (first *operationStream, err error) {
	var earliest ids.Operation
	for _, s := range streams {
		id, ok, err := s.Head()
		if err != nil {
			return nil, err
		}
		c := compareOperations(id, earliest)
		if ok && (first == nil || c < 0 && !reverse || c > 0 && reverse) {
			first, earliest = s, id
		}
	}
	return first, nil
}

func wantedOperation(op *operations.Operation, f api.OperationFilter) bool {
	created := op.Created()
	switch {
	case f.Status != "" && !slices.Contains(f.Statuses(), platform.Status(op.Status.String())),
		f.HasDevice && op.Device != f.Device,
		!f.Devices.Has(op.Device),
		!f.From.IsZero() && created.Before(f.From.Truncate(time.Millisecond)),
		!f.To.IsZero() && !created.Before(f.To):
		return false
	case f.FragmentType == "", f.FragmentType == "c8y_Command" && op.Text != "":
		return true
	case f.ForLimitedUser && scope.HidesOperation(op.Text):
		return false
	}
	return strings.Contains(op.Extra, `"`+f.FragmentType+`"`) && hasFragment(op.Extra, f.FragmentType)
}

func hasFragment(extra, name string) bool {
	list, err := platform.ParseFragments([]byte(extra))
	return err == nil && list.Get(name) != nil
}
