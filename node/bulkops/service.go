package bulkops

import (
	"context"
	"log/slog"
	"sync"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/driver"
	"dormouse/node/internal/campaigns/jobs"
	"dormouse/node/owner"
)

// Options are mandatory, but for Campaigns.
type Options struct {
	Door *owner.Door
	// State reads all shards, wherever they are led.
	State endpoint.State
	// Fleet is that of a tenant, by the name that records have for it.
	Fleet  func(tenant string) Fleet
	Logger *slog.Logger

	Campaigns CampaignOptions
}

// Service implements backend.BulkOperations for one tenant. Its methods may be called
// concurrently, at any node.
type Service struct {
	store   *jobs.Store
	driver  *driver.Service
	correct *owner.Runner
}

var _ backend.BulkOperations = (*Service)(nil)

// New makes the service as management sees it. Run drives the jobs.
func New(o Options) *Service {
	s := new(Service)
	s.store = jobs.New(jobs.Options{Door: o.Door, State: o.State, Fleet: o.Fleet, Logger: o.Logger, Drive: s.drive, Targets: s.devicesIn})
	s.driver = driver.New(s.store, o.Campaigns)
	s.correct = o.Door.NewRunner("counting late verdicts of bulk operations", s.recountOverdue)
	s.correct.Delay = recountOverdueEvery
	return s
}

// In is the service of a tenant, by the name that records have for it.
func (s *Service) In(tenant string) *Service {
	return &Service{s.store.In(tenant), s.driver.In(tenant), s.correct}
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.store.Door() }

// Parts lists for owner.Door.Open who else has methods that other nodes call.
func (s *Service) Parts() []any { return []any{s.store, s.driver} }

// Led says that a shard is led here from now on. It does not wait.
func (s *Service) Led(shard ids.Shard) { s.store.Led(shard) }

// Run drives the jobs of all tenants whose home shard is led here, until ctx is done.
func (s *Service) Run(ctx context.Context) {
	var working sync.WaitGroup
	defer working.Wait()
	working.Go(func() { s.correct.Run(ctx) })
	working.Go(func() { s.driver.ForwardAsks(ctx) })
	s.store.Run(ctx)
}

// DropAll deletes the jobs of a tenant that is being removed.
func (s *Service) DropAll(ctx context.Context) error { return s.store.DropAll(ctx) }

// IsCampaign reports whether a stored job is a campaign.
func IsCampaign(record []byte) bool { return jobs.IsCampaign(record) }

// IsDeleted reports whether a stored job is one that its tenant has deleted.
func IsDeleted(record []byte) bool { return jobs.IsDeleted(record) }

// The campaigns of a tenant, and what the service needs of a node.
type (
	Fleet           = jobs.Fleet
	Campaigns       = driver.Campaigns
	CampaignOptions = driver.CampaignOptions
	CampaignFleet   = driver.CampaignFleet
	Profiles        = driver.Profiles
)

// Campaigns returns those of the service's tenant.
func (s *Service) Campaigns() Campaigns { return s.driver.Campaigns() }
