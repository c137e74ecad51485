package recovery

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

// inheritPasts prepares the cut-offs of the devices whose history will follow. A device that returns to the tenant from
// which it was deleted needs no such step, because the commit that creates it also stores its cut-off.
func (r *recoverer) inheritPasts(ctx context.Context) error {
	var left time.Time
	if r.request.IsOtherTenant {
		left = timing.Max(r.request.Backup, r.request.TenantCreated)
	}
	var heirs []ids.Object
	for _, d := range r.devices {
		isFilled := d.Status == Exists && r.request.FillsExisting
		if isFilled || d.Status.IsRecovered() && r.request.IsOtherTenant {
			heirs = append(heirs, d.id)
		}
	}
	return r.changeAll(ctx, heirs, func(id ids.Object) error {
		origin := endpoint.Origin{Device: id, Tenant: r.tenant}
		if records := r.byID[id].records; records != nil {
			origin = records.Origin()
		}
		return inheritPast.Do(ctx, r.Service, pastArgs{origin, left})
	})
}

type pastArgs struct {
	Origin endpoint.Origin `json:"origin"`
	Left   time.Time       `json:"left,omitzero"`
}

func (a pastArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Origin.Device) }

var inheritPast = owner.NewVoid("inheritPast", owner.Again, (*Service).inheritPast)

func (s *Service) inheritPast(ctx context.Context, at owner.Here, a *pastArgs) error {
	return at.Tell(ctx, a.Origin.Device.Endpoint(), func(reply func(error)) endpoint.Event {
		return &endpoint.InheritPast{Origin: a.Origin, Left: a.Left, Reply: reply}
	})
}
