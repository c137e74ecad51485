package campaigns

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

const (
	// keepFinished is the number of finished bulk operations that are kept for each tenant. The same
	// number of finished campaigns is kept in addition. Dropping a job does not delete its operations.
	keepFinished = 200
	// CallsAtOnce is the maximum number of concurrent calls that are made for one job.
	CallsAtOnce = 8
	// Chunk is the number of a job's per-device records that are read or written at a time.
	Chunk = 1000
	// CountFor is the longest that an API response waits for a job's devices to be counted again.
	CountFor = 2 * time.Second
	// scanInterval is the interval at which Run scans for jobs if nothing wakes it earlier.
	scanInterval = 10 * time.Second
)

// Led notifies the store that this node has become the leader of the shard, so that Run scans the shard
// for jobs. It does not block.
func (s *Store) Led(shard ids.Shard) { s.runner.Wake(shard) }

// Run executes the bulk operations and campaigns that are stored in the shards that this node leads. It
// returns when ctx is done and all workers have exited.
func (s *Store) Run(ctx context.Context) {
	defer s.working.Wait()
	s.runner.Run(ctx)
}

// scanJobs scans the jobs in a shard, starts a worker for each unfinished job, and returns the time of the next
// scan. It also deletes removed campaigns, retired runs, and the oldest other finished jobs beyond keepFinished. It never
// deletes a tenant's newest job, because NextID derives new IDs from that job.
func (s *Store) scanJobs(ctx context.Context, at owner.Here) (next time.Time, err error) {
	var old [][]byte // the keys of the jobs to delete
	type kind struct {
		tenant   string
		campaign bool
	}
	kept := map[kind]int{}
	seen := map[string]bool{}
	prefix := []byte{byte(wire.BulkJob)}
	err = s.Env.State.Scan(at.Shard(), wire.ClassBulk, prefix, wire.PrefixEnd(prefix), true, func(key, record []byte) bool {
		tenant, id, ok := ParseKey(key)
		newest := !seen[tenant]
		seen[tenant] = true
		switch {
		case !ok:
		case !IsFinished(record):
			s.In(tenant).startWorker(ctx, at, id)
		case !newest && (isRemovedCampaign(record) || isRetiredRun(record)):
			old = append(old, slices.Clone(key))
		case isRun(record):
		case kept[kind{tenant, IsCampaign(record)}] < keepFinished:
			kept[kind{tenant, IsCampaign(record)}]++
		default:
			old = append(old, slices.Clone(key))
		}
		return true
	})
	for _, key := range old {
		tenant, id, _ := ParseKey(key)
		err = errors.Join(err, s.In(tenant).drop(ctx, id))
	}
	return time.Now().Add(scanInterval), err
}

// JobWorker identifies one bulk operation or campaign that this node executes while it leads the shard that
// stores the job.
type JobWorker struct {
	Store   *Store
	At      owner.Here
	ID      int64
	Changed chan struct{} // signals that the job has changed; has a capacity of 1
}

func (s *Store) startWorker(ctx context.Context, at owner.Here, id int64) {
	w := &JobWorker{s, at, id, make(chan struct{}, 1)}
	key := string(s.key(id))
	if _, runs := s.workers.LoadOrStore(key, w.Changed); runs {
		return
	}
	s.working.Go(func() {
		s.o.Drive(ctx, w)
		s.workers.Delete(key)
		if ctx.Err() != nil {
			s.runner.Wake(at.Shard()) // this node may already be the leader again
		}
	})
}

// A failed step is retried after firstRetry. The delay then doubles up to lastRetry.
const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = 8 * time.Second
)

// Repeat drives the worker's job by calling the function step in a loop, each time with the freshly read job.
// Between calls, it sleeps for the duration that step returned, or until the channel woken receives a signal.
// A failed step is retried with exponential backoff. Repeat returns when the job has finished, this node
// stops leading the job's shard, or ctx is done.
func (w *JobWorker) Repeat(ctx context.Context, woken <-chan struct{}, step func(context.Context, *Job) (wait time.Duration, err error)) {
	for s, retry := w.Store, firstRetry; ; {
		j, err := s.ReadJob(s.Env.State, w.ID)
		if _, led := s.o.Door.Led(w.At.Shard()); !led || errors.Is(err, api.ErrNotFound) || err == nil && j.Step() == Finished {
			return
		}
		var wait time.Duration
		if err == nil {
			wait, err = step(ctx, j)
		}
		if err == nil {
			retry = firstRetry
		} else {
			wait = retry
			retry = min(2*retry, lastRetry)
			if wait == lastRetry {
				s.Logger.Warn("a bulk operation cannot proceed because of repeated errors; retrying", "tenant", s.Tenant, "id", w.ID, "error", err)
			}
		}
		if !timing.SleepOrWake(ctx, wait, woken) {
			return
		}
	}
}

// Wake notifies a job's worker that the job has changed. A new job has no worker yet, so Wake also makes Run
// scan the shard that stores the tenant's jobs.
func (s *Store) Wake(id int64) {
	if changed, runs := s.workers.Load(string(s.key(id))); runs {
		timing.Wake(changed.(chan struct{}))
	}
	s.runner.Wake(s.Home())
}

// drop deletes a job's records from all shards, or the records of all of the tenant's jobs if id is 0. The
// shard that stores the job itself is cleaned last, so that the job is found again if the deletion fails
// partway.
func (s *Store) drop(ctx context.Context, id int64) error {
	others := slices.DeleteFunc(s.AllShards(), func(shard ids.Shard) bool { return shard == s.Home() })
	err := InParallel(others, CallsAtOnce, func(_ int, shard ids.Shard) error { return dropRecords.Do(ctx, s, AddressTo(shard, id)) })
	if err != nil {
		return err
	}
	return dropRecords.Do(ctx, s, AddressTo(s.Home(), id))
}

// CampaignKinds lists the kinds of records that a campaign stores in the shards of its devices.
var CampaignKinds = []wire.BulkKind{wire.BulkOperation, wire.BulkParticipant, wire.BulkByState, wire.BulkReport, wire.BulkTally}

var dropRecords = owner.NewVoid("dropBulkRecords", owner.Again, func(s *Store, ctx context.Context, at owner.Here, a *Address) error {
	return s.jobLocks[at.Shard()].hold(ctx, func(ctx context.Context) error {
		return s.DeleteRecords(ctx, at, a.Job, append([]wire.BulkKind{wire.BulkJob, wire.BulkTarget}, CampaignKinds...)...)
	})
})

// DeleteRecords deletes a job's records of the given kinds from one shard. If id is 0, it deletes those
// records for all of the tenant's jobs.
func (s *Store) DeleteRecords(ctx context.Context, at owner.Here, id int64, kinds ...wire.BulkKind) error {
	return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		for _, kind := range kinds {
			prefix := wire.BulkKey(kind, s.Tenant, id)
			if id == 0 {
				prefix = wire.BulkPrefix(kind, s.Tenant)
			}
			fx.Batch.DeleteRange(wire.ClassBulk, prefix, wire.PrefixEnd(prefix))
		}
		return nil
	})
}

// DropAll deletes all jobs of the store's tenant. It is called when the tenant is removed.
func (s *Store) DropAll(ctx context.Context) error {
	if jobs, err := s.ReadJobs(s.State); err != nil || len(jobs) == 0 {
		return err
	}
	return s.drop(ctx, 0)
}

// AllShards returns the IDs of all shards that hold devices, in ascending order.
func (s *Store) AllShards() (list []ids.Shard) {
	for shard := range ids.Shard(s.Env.Shards) {
		list = append(list, shard)
	}
	return list
}
