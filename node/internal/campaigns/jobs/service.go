// Package jobs has what plain bulk operations (node/bulkops) and campaigns (driver) share: the stored job
// with its series of IDs, the selection of devices, the locks, and a worker for each unfinished job.
// It sends nothing to a device. docs/formats/bulk-operations.md has the record.
package jobs

import (
	"context"
	"log/slog"
	"sync"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/endpoint"
	"dormouse/codec/filter"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// Fleet is the devices of a tenant and their operations (node/fleet).
type Fleet interface {
	Find(ctx context.Context, s words.Search, p backend.Page) (backend.Found, error)
	Objects(ctx context.Context, s filter.Selection, p backend.Page) (backend.List[platform.ManagedObject], error)
	Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error)

	CheckOperation(ctx context.Context, n platform.NewOperation) (platform.NewOperation, error)
	QueueWithReceipt(ctx context.Context, at owner.Here, n platform.NewOperation, r endpoint.Receipt) error
	Operation(ctx context.Context, id ids.Operation) (platform.Operation, error)
	UpdateOperation(ctx context.Context, id ids.Operation, c platform.OperationChange) (platform.Operation, error)
}

// Options are those of bulkops, and the two things that depend on the kind of a job.
type Options struct {
	Door   *owner.Door
	State  endpoint.State
	Fleet  func(tenant string) Fleet
	Logger *slog.Logger
	// Drive returns when the job has finished or the lead has ended.
	Drive func(ctx context.Context, w *Worker)
	// Targets lists the devices of a job behind a device that are in one of the states.
	Targets func(ctx context.Context, tenant string, j *Job, after ids.Object, limit int, in []State) ([]ids.Object, error)
}

// Store has the jobs of one tenant. Its methods may be called concurrently, at any node.
type Store struct {
	*shared
	Tenant string // as records have it
}

// shared is what the stores of all tenants have in common.
type shared struct {
	o      Options
	Env    *endpoint.Env
	State  endpoint.State // reads all shards, wherever they are led
	Logger *slog.Logger

	runner  *owner.Runner
	working sync.WaitGroup
	workers sync.Map // the Changed of each Worker, by the key of its job

	// A turn of a shard reads committed records only. So a change holds the lock of its
	// shard from its read to its commit.
	jobLocks, targetLocks []lock
}

// New makes the store as management sees it. Run drives the jobs.
func New(o Options) *Store {
	s := &Store{shared: &shared{o: o, Env: o.Door.Env, State: o.State, Logger: o.Logger}}
	for range s.Env.Shards {
		s.jobLocks, s.targetLocks = append(s.jobLocks, make(lock, 1)), append(s.targetLocks, make(lock, 1))
	}
	s.runner = o.Door.NewRunner("looking for bulk operations", s.look)
	return s
}

// In implements owner.Service.
func (s *Store) In(tenant string) *Store { return &Store{s.shared, tenant} }

// Door implements owner.Service.
func (s *Store) Door() (*owner.Door, string) { return s.o.Door, s.Tenant }

// Fleet is that of the tenant.
func (s *Store) Fleet() Fleet { return s.o.Fleet(s.Tenant) }

// Home is the shard of the tenant's jobs: that of its connector device.
func (s *Store) Home() ids.Shard { return s.Env.Shards.OfObject(s.Env.Key.Connector(s.Tenant)) }

// Address is the part of a call's arguments that says where it goes, and for which job.
type Address struct {
	In  ids.Shard `json:"shard"`
	Job int64     `json:"job,omitempty"`
}

// To addresses a job in a shard; 0 is none, or all.
func To(shard ids.Shard, job int64) Address { return Address{shard, job} }

// In addresses the job in a shard.
func (j *Job) In(shard ids.Shard) Address { return Address{shard, j.ID} }

// Shard implements owner.Args.
func (a Address) Shard(*endpoint.Env) ids.Shard { return a.In }

// lock is a mutex that one can stop waiting for.
type lock chan struct{}

// hold runs f under the lock. The context of f does not end: a write that nobody waited for
// could be committed after the lock was released.
func (l lock) hold(ctx context.Context, f func(context.Context) error) error {
	select {
	case l <- struct{}{}:
		defer func() { <-l }()
		return f(context.WithoutCancel(ctx))
	case <-ctx.Done():
		return ctx.Err()
	}
}

// HoldTargets runs f under the lock of a shard's targets.
func (s *Store) HoldTargets(ctx context.Context, at owner.Here, f func(context.Context) error) error {
	return s.targetLocks[at.Shard()].hold(ctx, f)
}

// CatchUp returns once this node has all that was committed in a shard. A leader that was cut off
// must not answer that there are no targets.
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

// InParallel calls f for each item, some at a time, and returns the first error.
func InParallel[T any](items []T, atOnce int, f func(i int, item T) error) error {
	var running errgroup.Group
	running.SetLimit(atOnce)
	for i, item := range items {
		running.Go(func() error { return f(i, item) })
	}
	return running.Wait()
}

// CallEach calls a method in each of the shards, CallsAtOnce at a time. The results are in their order.
func CallEach[S owner.Service[S], A owner.Args, R any](ctx context.Context, s S, m *owner.Method[S, A, R], shards []ids.Shard, args func(ids.Shard) A) ([]R, error) {
	results := make([]R, len(shards))
	return results, InParallel(shards, CallsAtOnce, func(i int, shard ids.Shard) (err error) {
		results[i], err = m.Call(ctx, s, args(shard))
		return err
	})
}

// DeviceArgs name some devices of a shard.
type DeviceArgs struct {
	Address
	Devices []ids.Object `json:"devices"`
}

// WithDevices makes the arguments of CallEach: each shard gets its own devices.
func WithDevices(job int64, byShard map[ids.Shard][]ids.Object) func(ids.Shard) DeviceArgs {
	return func(shard ids.Shard) DeviceArgs { return DeviceArgs{To(shard, job), byShard[shard]} }
}

// GroupByShard sorts items by the shard of their device, and keeps their order.
func GroupByShard[T any](shards ids.Shards, items []T, device func(T) ids.Object) map[ids.Shard][]T {
	groups := map[ids.Shard][]T{}
	for _, item := range items {
		shard := shards.OfObject(device(item))
		groups[shard] = append(groups[shard], item)
	}
	return groups
}

// DevicesByShard is GroupByShard for devices.
func (s *Store) DevicesByShard(devices []ids.Object) map[ids.Shard][]ids.Object {
	return GroupByShard(s.Env.Shards, devices, func(device ids.Object) ids.Object { return device })
}

// IsRefusal tells an error that will come again from one that may pass.
func IsRefusal(err error) (sentence string, is bool) {
	if err == nil {
		return "", false
	}
	verdict, sentence := backend.Judge(err)
	return sentence, verdict.Status < 500
}
