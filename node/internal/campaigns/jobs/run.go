package jobs

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

const (
	// keepFinished is how many finished jobs of a tenant are kept, and how many campaigns beside
	// them. Their operations stay.
	keepFinished = 200
	// CallsAtOnce is how many calls of one job are under way at a time.
	CallsAtOnce = 8
	// Chunk is how many targets are read or written at a time.
	Chunk = 1000
	// CountFor is how long an answer waits for a new count.
	CountFor = 2 * time.Second
	// lookEvery is how often Run looks for jobs when nothing tells it to.
	lookEvery = 10 * time.Second
)

// Led says that a shard is led here from now on. It does not wait.
func (s *Store) Led(shard ids.Shard) { s.runner.Wake(shard) }

// Run drives the jobs of all tenants whose home shard is led here, until ctx is done.
func (s *Store) Run(ctx context.Context) {
	defer s.working.Wait()
	s.runner.Run(ctx)
}

// look starts a worker for each unfinished job of a shard, and drops the oldest finished ones. It
// also drops removed campaigns, but never the newest job of a tenant: see NextID.
func (s *Store) look(ctx context.Context, at owner.Here) (next time.Time, err error) {
	var old [][]byte // their keys
	type kind struct {
		tenant   string
		campaign bool
	}
	kept, seen := map[kind]int{}, map[string]bool{}
	prefix := []byte{byte(wire.BulkJob)}
	err = s.Env.State.Scan(at.Shard(), wire.ClassBulk, prefix, wire.PrefixEnd(prefix), true, func(key, record []byte) bool {
		tenant, id, ok := ParseKey(key)
		newest := !seen[tenant]
		seen[tenant] = true
		switch {
		case !ok:
		case !IsFinished(record):
			s.In(tenant).startWorker(ctx, at, id)
		case !newest && isRemovedCampaign(record):
			old = append(old, slices.Clone(key))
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
	return time.Now().Add(lookEvery), err
}

// Worker drives one job while this node leads its home shard.
type Worker struct {
	Store   *Store
	At      owner.Here
	ID      int64
	Changed chan struct{} // one token: the job was changed
}

func (s *Store) startWorker(ctx context.Context, at owner.Here, id int64) {
	w, key := &Worker{s, at, id, make(chan struct{}, 1)}, string(s.key(id))
	if _, runs := s.workers.LoadOrStore(key, w.Changed); runs {
		return
	}
	s.working.Go(func() {
		s.o.Drive(ctx, w)
		if s.workers.Delete(key); ctx.Err() != nil {
			s.runner.Wake(at.Shard()) // the lead may be back already
		}
	})
}

// A step that failed is tried again after firstRetry, then at doubling distances.
const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = 8 * time.Second
)

// Repeat takes steps until the job has finished or the lead has ended. Between them it waits as long
// as the step says, or for a signal.
func (w *Worker) Repeat(ctx context.Context, woken <-chan struct{}, step func(context.Context, *Job) (wait time.Duration, err error)) {
	for s, retry := w.Store, firstRetry; ; {
		j, err := s.ReadJob(s.Env.State, w.ID)
		if _, led := s.o.Door.Led(w.At.Shard()); !led || errors.Is(err, backend.ErrNotFound) || err == nil && j.Step() == Finished {
			return
		}
		var wait time.Duration
		if err == nil {
			wait, err = step(ctx, j)
		}
		if err == nil {
			retry = firstRetry
		} else if wait, retry = retry, min(2*retry, lastRetry); wait == lastRetry {
			s.Logger.Warn("a bulk operation is held up", "tenant", s.Tenant, "id", w.ID, "error", err)
		}
		if !timing.SleepOrWake(ctx, wait, woken) {
			return
		}
	}
}

// Wake tells the worker of a job that it was changed, and Run that there may be a new one.
func (s *Store) Wake(id int64) {
	if changed, runs := s.workers.Load(string(s.key(id))); runs {
		timing.Wake(changed.(chan struct{}))
	}
	s.runner.Wake(s.Home())
}

// drop deletes a job, or all of the tenant for 0. The home shard comes last, so that a drop
// which fails halfway is found again.
func (s *Store) drop(ctx context.Context, id int64) error {
	others := slices.DeleteFunc(s.AllShards(), func(shard ids.Shard) bool { return shard == s.Home() })
	err := InParallel(others, CallsAtOnce, func(_ int, shard ids.Shard) error { return dropRecords.Do(ctx, s, To(shard, id)) })
	if err != nil {
		return err
	}
	return dropRecords.Do(ctx, s, To(s.Home(), id))
}

// CampaignKinds are the records that a campaign has in the shards of its devices.
var CampaignKinds = []wire.BulkKind{wire.BulkOperation, wire.BulkParticipant, wire.BulkByState, wire.BulkReport, wire.BulkTally}

var dropRecords = owner.NewVoid("dropBulkRecords", owner.Again, func(s *Store, ctx context.Context, at owner.Here, a *Address) error {
	return s.jobLocks[at.Shard()].hold(ctx, func(ctx context.Context) error {
		return s.DeleteRecords(ctx, at, a.Job, append([]wire.BulkKind{wire.BulkJob, wire.BulkTarget}, CampaignKinds...)...)
	})
})

// DeleteRecords deletes what a shard has of a job, or of the tenant for job 0.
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

// DropAll deletes the jobs of a tenant that is being removed.
func (s *Store) DropAll(ctx context.Context) error {
	if jobs, err := s.ReadJobs(s.State); err != nil || len(jobs) == 0 {
		return err
	}
	return s.drop(ctx, 0)
}

// AllShards are those that hold devices, ascending.
func (s *Store) AllShards() (list []ids.Shard) {
	for shard := range ids.Shard(s.Env.Shards) {
		list = append(list, shard)
	}
	return list
}
