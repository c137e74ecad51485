package recovery

import (
	"context"

	"dormouse/actors/endpoint"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/credentials"
	"dormouse/node/service/fleet"
	"dormouse/node/service/inventory"
	"dormouse/node/service/telemetry"
)

// Inventory has the changes of a tenant's inventory that a recovery is made of. Package node/service/fleet implements and
// documents it.
type Inventory interface {
	EnsureObject(ctx context.Context, id ids.Object, c platform.ObjectChange) (platform.ManagedObject, error)
	UpdateObject(ctx context.Context, id ids.Object, c platform.ObjectChange) (platform.ManagedObject, error)
	EnsureExternalID(ctx context.Context, e platform.ExternalID) error
	AddChild(ctx context.Context, parent ids.Object, r platform.Relation, child ids.Object, consent ...string) error

	CoordinatorShard() ids.Shard
	RecreateGroup(ctx context.Context, g fleet.FormerGroup) (m platform.ManagedObject, wasMissing bool, err error)
	AddMembers(ctx context.Context, group ids.Object, members []ids.Object, onFailure func(ids.Object, error) error, consent ...string) error
	FirstLoss(ctx context.Context, links ...api.ConfigLink) (api.ConfigEffect, error)

	ApplyReplacementStep(ctx context.Context, id ids.Object, step replacement.Step) error
	CompleteReplacement(ctx context.Context, id ids.Object, predecessor replacement.Link) error
}

// Options configures a Service. All fields are required.
type Options struct {
	Door        *owner.Door
	State       wire.Reader // reads any shard, whichever node leads it
	Inventory   func(tenant string) Inventory
	Credentials *credentials.Store
	Telemetry   *telemetry.Service
}

// Service implements Cluster on a node, for one tenant.
type Service struct {
	tenant string
	o      Options
	env    *endpoint.Env
}

// New returns the service of the management tenant.
func New(o Options) *Service { return &Service{o: o, env: o.Door.Env} }

// In implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{tenant, s.o, s.env} }

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, s.tenant }

func (s *Service) inventory() Inventory { return s.o.Inventory(s.tenant) }

func (s *Service) telemetry() *telemetry.Service { return s.o.Telemetry.In(s.tenant) }

func (s *Service) read() inventory.Reader { return inventory.Begin(s.env, s.o.State, s.tenant) }

func (s *Service) changeAll(ctx context.Context, objects []ids.Object, change func(ids.Object) error) error {
	return owner.ChangeAll(ctx, s.o.Door, objects, s.env.Shards.OfObject, change)
}
