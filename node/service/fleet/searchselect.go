package fleet

import (
	"context"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

// SelectDevices implements api.DeviceSelector. It makes one pass over the tables in memory, and reads no device's records.
// Nodes below format level 9 can only return pages of devices.
func (f *Fleet) SelectDevices(ctx context.Context, s search.Search) (*api.DeviceSet, error) {
	s = s.Unsorted()
	request := searchRequest{WithIDs: true}
	if f.env.FormatLevel() < format.Ninth {
		s.Order = search.New
		request = searchRequest{Limit: platform.MaxPageSize, NamesOnly: true}
	}
	var selected []ids.Object
	for {
		part, gaps, err := f.searchCluster(ctx, s, request)
		switch {
		case err != nil:
			return nil, err
		case len(gaps.Missing) > 0:
			return nil, api.Refuse(api.ErrBusy, "Cannot select the devices of all shards. %s", gaps.Missing[0].Reason)
		case part.Total > api.MaxSelected:
			return nil, api.Refuse(api.ErrUnprocessable, "The selection has %d devices, but the limit is %d. "+
				"Select fewer devices, or omit the selection to include all of them.", part.Total, api.MaxSelected)
		case gaps.Counting > 0:
			hasWaited := timing.Sleep(ctx, tableWait)
			if !hasWaited {
				return nil, ctx.Err()
			}
			continue
		}
		selected = append(selected, part.IDs...)
		for _, d := range part.Devices {
			selected = append(selected, d.Place.ID)
		}
		if part.Upto == nil {
			return api.NewDeviceSet(selected), nil
		}
		request.After = part.Upto
	}
}
