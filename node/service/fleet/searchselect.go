package fleet

import (
	"context"
	"math"
	"slices"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
)

// SelectDevices implements api.DeviceSelector. It makes one pass over the tables in memory, and reads no device's records.
func (f *Fleet) SelectDevices(ctx context.Context, s search.Search) (*api.DeviceSet, error) {
	selected, total, err := f.selectIDs(ctx, s, f.requestForIDs(), api.MaxSelected)
	if total > api.MaxSelected {
		err = api.Refuse(api.ErrUnprocessable, "The selection has %d devices, but the limit is %d. "+
			"Select fewer devices, or omit the selection to include all of them.", total, api.MaxSelected)
	}
	if err != nil {
		return nil, err
	}
	return api.NewDeviceSet(selected), nil
}

// SelectAllDevices is like SelectDevices for any number of devices.
func (f *Fleet) SelectAllDevices(ctx context.Context, s search.Search) (*api.DeviceSet, error) {
	var selected []ids.Object
	err := f.selectInParts(ctx, s, f.allShards(), f.partLimit(), func(part ...ids.Object) { selected = append(selected, part...) })
	return api.NewDeviceSet(selected), err
}

// DigestDevices implements groups.TableSource. It holds the IDs of only one part of the shards at a time.
func (f *Fleet) DigestDevices(ctx context.Context, s search.Search) (digest api.DeviceDigest, err error) {
	err = f.selectInParts(ctx, s, f.allShards(), f.partLimit(), digest.Add)
	return digest, err
}

func (f *Fleet) allShards() []ids.Shard { return listing.ShardRange(0, ids.Shard(f.env.Shards)) }

// partLimit returns the number of devices that one part of a large selection may have. Each page scans all devices of its
// shards, so a part that is read in pages must be small.
func (f *Fleet) partLimit() int64 {
	if f.requestForIDs().WithIDs {
		return api.MaxSelected
	}
	return 10 * platform.MaxPageSize
}

// selectInParts halves the list of shards until no search finds more than limit devices, and passes the devices of each search
// to take. It reads a single shard with more devices in pages.
func (f *Fleet) selectInParts(ctx context.Context, s search.Search, shards []ids.Shard, limit int64, take func(...ids.Object)) error {
	request := f.requestForIDs()
	request.Shards = shards
	selected, total, err := f.selectIDs(ctx, s, request, limit)
	if err != nil || total <= limit {
		take(selected...)
		return err
	}
	if len(shards) == 1 {
		request = requestForPages
		request.Shards = shards
		selected, _, err = f.selectIDs(ctx, s, request, math.MaxInt64)
		take(selected...)
		return err
	}
	for half := range slices.Chunk(shards, (len(shards)+1)/2) {
		if err := f.selectInParts(ctx, s, half, limit, take); err != nil {
			return err
		}
	}
	return nil
}

var requestForPages = searchRequest{Limit: platform.MaxPageSize, NamesOnly: true}

// requestForIDs returns the cheapest request for the IDs of devices. Nodes below format level 9 can only return pages.
func (f *Fleet) requestForIDs() searchRequest {
	if f.env.FormatLevel() < format.Ninth {
		return requestForPages
	}
	return searchRequest{WithIDs: true}
}

// selectIDs returns the matching devices and their number, or only the number if that exceeds the limit.
func (f *Fleet) selectIDs(ctx context.Context, s search.Search, request searchRequest, limit int64) (selected []ids.Object, total int64, err error) {
	request.Loose = s.Loose
	s = s.Unsorted()
	if !request.WithIDs {
		s.Order = search.New
	}
	for {
		part, gaps, err := f.searchCluster(ctx, s, request)
		switch {
		case err != nil:
			return nil, 0, err
		case len(gaps.Missing) > 0:
			return nil, 0, api.Refuse(api.ErrBusy, "Cannot select the devices of all shards. %s", gaps.Missing[0].Reason)
		case part.Total > limit:
			return nil, part.Total, nil
		case gaps.Counting > 0:
			hasWaited := timing.Sleep(ctx, tableWait)
			if !hasWaited {
				return nil, 0, ctx.Err()
			}
			continue
		}
		selected = append(selected, part.IDs...)
		for _, d := range part.Devices {
			selected = append(selected, d.Place.ID)
		}
		if part.Upto == nil {
			return selected, part.Total, nil
		}
		request.After = part.Upto
		if !f.door.YieldToDevices(ctx, owner.ShortYield) {
			return nil, 0, ctx.Err()
		}
	}
}
