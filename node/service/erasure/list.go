package erasure

import (
	"context"
	"encoding/base64"
	"encoding/binary"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// List returns one page of the erasures of all tenants, including the devices that have only moved. The argument after
// comes from the previous page, and is empty for the first.
func (s *Service) List(ctx context.Context, after string) (api.ErasureList, error) {
	position, err := base64.RawURLEncoding.DecodeString(after)
	if after == "" {
		position = []byte{0, 0}
	}
	if err != nil || len(position) < 2 {
		return api.ErasureList{}, api.Refuse(api.ErrUnprocessable, "The parameter after must come from the previous page of this list.")
	}
	list := api.ErasureList{Erasures: []api.Erasure{}}
	from := position[2:]
	for shard := ids.Shard(binary.BigEndian.Uint16(position)); shard < ids.Shard(s.door.Env.Shards) && list.After == ""; shard++ {
		if err := ctx.Err(); err != nil {
			return api.ErasureList{}, err
		}
		err := history.WalkCutoffs(s.state, shard, from, nil, func(c *history.StoredCutoff) bool {
			if c.Tenant == ofRemovedTenants {
				return true
			}
			if len(list.Erasures) < api.MaxErasures {
				list.Erasures = append(list.Erasures, present(c))
				return true
			}
			next := append(binary.BigEndian.AppendUint16(nil, uint16(shard)), history.CutoffKey(c.Tenant, c.Device)...)
			list.After = base64.RawURLEncoding.EncodeToString(next)
			return false
		})
		if err != nil {
			return api.ErasureList{}, err
		}
		from = nil
	}
	return list, nil
}

// present returns the API's form of a cut-off.
func present(c *history.StoredCutoff) api.Erasure {
	e := api.Erasure{
		Tenant: access.Named(c.Tenant), Endpoint: c.Endpoint, Source: c.Device.String(),
		Until: c.Until.UTC(), ErasedAt: c.Erased.UTC(), Unfinished: c.IsUnfinished, Discarded: c.Discarded,
		Misdated: presentMisdated(c.Misdated),
	}
	for _, f := range c.Former {
		e.FormerTenants = append(e.FormerTenants, api.FormerTenant{Tenant: access.Named(f.Tenant), Left: f.Left.UTC(), Until: f.Until.UTC()})
	}
	return e
}

func presentState(c *history.Cutoff) api.DeviceErasure {
	return api.DeviceErasure{Until: c.Until.UTC(), ErasedAt: c.Erased.UTC(), Unfinished: c.IsUnfinished, Discarded: c.Discarded}
}
