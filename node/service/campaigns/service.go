package campaigns

import (
	"context"
	"log/slog"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/parallel"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/selections"
)

// Options holds the dependencies of a Service. All fields except Campaigns are required.
type Options struct {
	Door *owner.Door
	// State reads from any shard, whichever node leads it.
	State wire.Reader
	// Fleet returns the devices of a tenant, given the tenant's name as it appears in stored records.
	Fleet  func(tenant string) Fleet
	Logger *slog.Logger

	Selections *selections.Registry

	Campaigns CampaignOptions
	// WakeCosts is needed only for bulk operations that wake devices.
	WakeCosts WakeCosts
}

// Service implements api.BulkOperations for one tenant. Its methods may be called concurrently and
// on any node.
type Service struct {
	store   *Store
	driver  *driver
	correct *owner.Runner

	wakeCosts WakeCosts
}

var _ api.BulkOperations = (*Service)(nil)

// New returns the bulk operation service of the management tenant. Use [Service.In] to get the service of
// another tenant. Bulk operations make progress only while [Service.Run] is running.
func New(o Options) *Service {
	s := &Service{wakeCosts: o.WakeCosts}
	s.store = NewStore(StoreOptions{Door: o.Door, State: o.State, Fleet: o.Fleet, Logger: o.Logger, Drive: s.drive, Targets: s.devicesIn})
	s.store.declareSelections(o.Selections)
	s.driver = newDriver(s.store, o.Campaigns)
	s.correct = o.Door.NewRunner("cannot count the late results of bulk operations", s.recountOverdue)
	s.correct.Delay = recountOverdueEvery
	return s
}

// In returns the bulk operation service of a tenant. The tenant's name is given in its storage form, in which
// "" means the management tenant.
func (s *Service) In(tenant string) *Service {
	return &Service{s.store.In(tenant), s.driver.In(tenant), s.correct, s.wakeCosts}
}

// Reseal encrypts the commands of a shard's bulk operations and campaigns with the current seal key. It returns how many
// of them had an older key.
func (s *Service) Reseal(ctx context.Context, shard ids.Shard) (int, error) {
	return s.store.Reseal(ctx, shard)
}

// Door returns the router that forwards this service's calls to shard leaders, and the name of the service's
// tenant. It implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.store.Door() }

// Parts returns the components of the service that have their own remotely callable methods, so that the
// request router can register those methods too (see owner.Door.Open).
func (s *Service) Parts() []any { return []any{s.store, s.driver} }

// Led notifies the service that this node has become the leader of the shard, so that it picks up the
// shard's jobs. It does not block.
func (s *Service) Led(shard ids.Shard) { s.store.Led(shard) }

// Run executes bulk operations and campaigns until ctx is done. Each tenant's jobs are stored in one shard,
// and this node executes the jobs in the shards that it leads.
func (s *Service) Run(ctx context.Context) {
	parallel.Run(ctx, s.correct.Run, s.driver.ForwardAsks, s.store.Run)
}

// DropAll deletes all bulk operations and campaigns of the service's tenant. It is called when the
// tenant is removed.
func (s *Service) DropAll(ctx context.Context) error { return s.store.DropAll(ctx) }

// Campaigns returns the client-facing interface to the campaigns of the service's tenant.
func (s *Service) Campaigns() Campaigns { return s.driver.Campaigns() }
