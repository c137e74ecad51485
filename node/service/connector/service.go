package connector

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/coverage"
	"dormouse/node/service/fleet"
)

// Devices are those of a tenant, wherever their shards are led.
type Devices interface {
	Rules() provision.Rules
	ExternalID(ctx context.Context, kind, id string) (platform.ExternalID, error)
	// RegisterAs registers a device with its attributes and its position as one call: made again it does no harm.
	RegisterAs(ctx context.Context, d provision.Device, details provision.Details, call fleet.Call, consent ...string) (ids.Object, error)
	// ForeseesRejection reports whether the stored data suggests that RegisterAs would reject a device.
	ForeseesRejection(d *provision.Device) (bool, error)
	// Differences and UpdateFrom are for a line whose device is registered already.
	Differences(line *provision.Device) (columns []string, err error)
	UpdateFrom(ctx context.Context, line provision.Device, group ids.Object, attributes map[string]string, consent ...string) error
	// CompareDetails compares a line's attributes and position with those of the device that has the endpoint name.
	// It returns api.ErrNotFound if there is no such device.
	CompareDetails(endpoint string, line provision.Details) (provision.DetailsChange, error)
	// MergeDetails stores a line's attributes and position in the device that has the endpoint name. Repeating it is harmless.
	MergeDetails(ctx context.Context, endpoint string, line provision.Details) error
	// CountGroupsOf returns the number of groups to which the device with the endpoint name is directly assigned.
	CountGroupsOf(endpoint string) (int, error)
	Suspend(ctx context.Context, id ids.Object, suspended bool) error
	EnsureGroup(ctx context.Context, path string) (ids.Object, error)
	AssignNewDevice(ctx context.Context, group, device ids.Object) error
	Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error)
	PlanDeletion(ctx context.Context, named []ids.Object, c api.Cascade) ([]api.DeletedObject, error)
	DeleteObject(ctx context.Context, id ids.Object, c api.Cascade) error
	Invalidate(ctx context.Context, id ids.Object) error
	Release(ctx context.Context, endpoint string, consent ...string) error
	Credentials() api.Credentials
	// Migrate writes records of an older format again, some of a shard or those of one
	// device.
	Migrate(ctx context.Context, m fleet.Migration) (fleet.Migrated, error)
}

// Bounds.
const (
	MaxPending  = 20 // files of a tenant that are received, wait or are worked off (platform 18)
	maxRunning  = 4  // jobs that a node works off at a time
	keepJobs    = 50 // of a tenant that have ended, with their results; their operations stay
	receiveFor  = 10 * time.Minute
	lookEvery   = 10 * time.Second
	maxFileName = 255 // bytes
)

// Options are all mandatory.
type Options struct {
	Env *endpoint.Env // Env.State is the local store
	// State reads all shards, wherever they are.
	State wire.Reader
	Door  *owner.Door
	// Devices are those of a tenant, by the name that records have for it.
	Devices func(tenant string) Devices
	// Ensure makes the managed object of a tenant's connector device, where there is none
	// yet.
	Ensure func(ctx context.Context, at owner.Here, tenant string) error
	// Tenants lists all, by the names that records have for them.
	Tenants func() ([]string, error)
	Logger  *slog.Logger
	// Watch counts the devices that rules and reports lose through an update. It may be nil.
	Watch func(tenant string) *coverage.Watch
}

// Service is the connector devices. All methods may be called concurrently.
type Service struct {
	o       Options
	runner  *owner.Runner
	working sync.WaitGroup // the jobs

	begins sync.Mutex     // held while a job is counted and begun
	stripe [64]sync.Mutex // by operation: held from reading a job to the commit of its change

	mu      sync.Mutex // guards what follows; held for a look only
	running map[ids.Operation]*running
}

// running is a job that is being worked off here.
type running struct {
	tenant string
	cancel context.CancelFunc
}

// New makes the service; Run works jobs off.
func New(o Options) *Service {
	s := &Service{o: o, running: map[ids.Operation]*running{}}
	s.runner = o.Door.NewRunner("cannot process connector devices and their operations", s.lookAfter)
	return s
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, "" }

// In implements owner.Service: the service is that of all tenants.
func (s *Service) In(string) *Service { return s }

// Led says that a shard is led here from now on. It does not wait.
func (s *Service) Led(shard ids.Shard) { s.runner.Wake(shard) }

// look has all shards looked at: a job that ends makes room for one of any shard.
func (s *Service) look() { s.runner.WakeAll() }

// device is the managed object of a tenant's connector device, and its shard.
func (s *Service) device(tenant string) (ids.Object, ids.Shard) {
	id := s.o.Env.Key.Connector(tenant)
	return id, s.o.Env.Shards.OfObject(id)
}
