package campaigns

import (
	"context"
	"log/slog"
	"sync"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
)

// Fleet gives jobs access to one tenant's devices and their operations. Package node/service/fleet implements
// it.
type Fleet interface {
	Find(ctx context.Context, s search.Search, p api.Page) (api.Found, error)
	Objects(ctx context.Context, s filter.Selection, p api.Page) (api.List[platform.ManagedObject], error)
	Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error)
	GroupTree(ctx context.Context) (groups.Tree, error)
	TenantOfLocal(id ids.Object) (tenant string, found bool, err error)

	Packages() api.Packages
	CheckOperation(ctx context.Context, n platform.NewOperation) (platform.NewOperation, error)
	QueueWithReceipt(ctx context.Context, at owner.Here, n platform.NewOperation, r endpoint.Receipt) error
	Operation(ctx context.Context, id ids.Operation) (platform.Operation, error)
	UpdateOperation(ctx context.Context, id ids.Operation, c platform.OperationChange) (platform.Operation, error)
}

// StoreOptions configures a Store. It has the dependencies from Options, and two callbacks whose
// behaviour depends on whether a job is a campaign.
type StoreOptions struct {
	Door   *owner.Door
	State  wire.Reader
	Fleet  func(tenant string) Fleet
	Logger *slog.Logger
	// Drive executes one job. It returns when the job has finished or this node has stopped leading the
	// job's shard.
	Drive func(ctx context.Context, w *JobWorker)
	// Targets returns up to limit devices of a job that are in one of the given states and whose IDs
	// are greater than after.
	Targets func(ctx context.Context, tenant string, j *Job, after ids.Object, limit int, in []State) ([]ids.Object, error)
}

// Store reads and writes the bulk operations and campaigns of one tenant. Its methods may be called
// concurrently and on any node.
type Store struct {
	*shared
	Tenant string // the tenant's name as it appears in stored records
}

// shared holds the state that the Stores of all tenants on a node have in common.
type shared struct {
	o      StoreOptions
	Env    *endpoint.Env
	State  wire.Reader // reads from any shard, whichever node leads it
	Logger *slog.Logger

	registry *selections.Registry
	use      *selections.Use // of the campaigns

	runner  *owner.Runner
	working sync.WaitGroup
	workers sync.Map // maps a job's key to the Changed channel of its JobWorker

	// These slices hold one lock per shard. Code that runs on a shard's loop sees only committed
	// records, so a read-modify-write must hold the shard's lock from the read until the commit.
	jobLocks, targetLocks []lock
}

// NewStore returns the Store of the management tenant; use In for other tenants. Jobs are executed only
// while Run is running.
func NewStore(o StoreOptions) *Store {
	s := &Store{shared: &shared{o: o, Env: o.Door.Env, State: o.State, Logger: o.Logger}}
	for range s.Env.Shards {
		s.jobLocks = append(s.jobLocks, make(lock, 1))
		s.targetLocks = append(s.targetLocks, make(lock, 1))
	}
	s.runner = o.Door.NewRunner("cannot check for bulk operations to run", s.scanJobs)
	return s
}

// In implements owner.Service.
func (s *Store) In(tenant string) *Store { return &Store{s.shared, tenant} }

// Door implements owner.Service.
func (s *Store) Door() (*owner.Door, string) { return s.o.Door, s.Tenant }

// Fleet returns the interface to the devices and operations of the store's tenant.
func (s *Store) Fleet() Fleet { return s.o.Fleet(s.Tenant) }

// Home returns the tenant's home shard, which stores all of its jobs. It is the shard of the tenant's
// connector device, the inventory entry that represents the server.
func (s *Store) Home() ids.Shard { return s.Env.Shards.OfObject(s.Env.Key.Connector(s.Tenant)) }

// Address identifies the shard and the job that a call between nodes refers to. It is embedded in the
// arguments of such calls.
type Address struct {
	In  ids.Shard `json:"shard"`
	Job int64     `json:"job,omitempty"`
}

// AddressTo returns the Address of a job in a shard. Depending on the call, job 0 means no job or all jobs.
func AddressTo(shard ids.Shard, job int64) Address { return Address{shard, job} }

// In returns the Address of this job in the given shard.
func (j *Job) In(shard ids.Shard) Address { return Address{shard, j.ID} }

// Shard implements owner.Args.
func (a Address) Shard(*nodeenv.Base) ids.Shard { return a.In }

// lock is a mutex whose acquisition can be cancelled through a context.
type lock chan struct{}

// hold acquires the lock and calls f, or returns ctx.Err() if ctx is done first. The context passed to f is
// never cancelled. Otherwise f could stop waiting for a write, and that write could be committed after the
// lock was released.
func (l lock) hold(ctx context.Context, f func(context.Context) error) error {
	select {
	case l <- struct{}{}:
		defer func() { <-l }()
		return f(context.WithoutCancel(ctx))
	case <-ctx.Done():
		return ctx.Err()
	}
}

// HoldTargets calls f while holding the lock that protects the per-device records of the jobs in a shard.
func (s *Store) HoldTargets(ctx context.Context, at owner.Here, f func(context.Context) error) error {
	return s.targetLocks[at.Shard()].hold(ctx, f)
}

// CatchUp waits until this node has applied everything that was committed in the shard, and returns an error
// if it cannot confirm that. Without this check, a leader that is cut off from the cluster could read stale
// data and wrongly report that a job has no devices.
func (s *Store) CatchUp(ctx context.Context, at owner.Here) error {
	done := make(chan error, 1)
	s.o.Door.Cluster.Read(at.Shard(), func(err error) {
		if err != nil {
			err = owner.NotRun(endpoint.ErrElsewhere)
		}
		done <- err
	})
	return owner.Settled(ctx, done, nil)
}

// InParallel calls f for each item, with at most atOnce calls running concurrently. It waits for all
// calls and returns the first error.
func InParallel[T any](items []T, atOnce int, f func(i int, item T) error) error {
	var running errgroup.Group
	running.SetLimit(atOnce)
	for i, item := range items {
		running.Go(func() error { return f(i, item) })
	}
	return running.Wait()
}

// changeEach changes devices of one shard through owner.ChangeAll. The function change may modify its item.
func changeEach[T any](ctx context.Context, s *Store, at owner.Here, items []T, change func(*T) error) error {
	pointers := make([]*T, len(items))
	for i := range items {
		pointers[i] = &items[i]
	}
	return owner.ChangeAll(ctx, s.o.Door, pointers, func(*T) ids.Shard { return at.Shard() }, change)
}

// CallEach calls method m at the leader of each of the shards, with at most CallsAtOnce concurrent
// calls. It returns the results in the order of shards.
func CallEach[S owner.Service[S], A owner.Args, R any](ctx context.Context, s S, m *owner.Method[S, A, R], shards []ids.Shard, args func(ids.Shard) A) ([]R, error) {
	results := make([]R, len(shards))
	return results, InParallel(shards, CallsAtOnce, func(i int, shard ids.Shard) (err error) {
		results[i], err = m.Call(ctx, s, args(shard))
		return err
	})
}

// DeviceArgs holds the arguments of a call that applies to some of a job's devices in one shard.
type DeviceArgs struct {
	Address
	Devices []ids.Object `json:"devices"`
}

// WithDevices returns an argument function for CallEach that gives each shard its own devices from
// byShard.
func WithDevices(job int64, byShard map[ids.Shard][]ids.Object) func(ids.Shard) DeviceArgs {
	return func(shard ids.Shard) DeviceArgs { return DeviceArgs{AddressTo(shard, job), byShard[shard]} }
}

// GroupByShard groups the items by the shard of the device that each item refers to. Within a shard,
// the items keep their order.
func GroupByShard[T any](shards ids.Shards, items []T, device func(T) ids.Object) map[ids.Shard][]T {
	groups := map[ids.Shard][]T{}
	for _, item := range items {
		shard := shards.OfObject(device(item))
		groups[shard] = append(groups[shard], item)
	}
	return groups
}

// DevicesByShard groups device IDs by their shard. Within a shard, the IDs keep their order.
func (s *Store) DevicesByShard(devices []ids.Object) map[ids.Shard][]ids.Object {
	return GroupByShard(s.Env.Shards, devices, func(device ids.Object) ids.Object { return device })
}

// IsRefusal reports whether err is a permanent rejection (an HTTP status below 500) rather than a
// temporary failure. It also returns the error's message for users.
func IsRefusal(err error) (sentence string, is bool) {
	if err == nil {
		return "", false
	}
	verdict, sentence := api.Judge(err)
	return sentence, verdict.Status < 500
}
