package campaigns

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/fleet/statusindex"
)

// A run is a bulk operation that a schedule has started. The commit that creates a run also stops the schedule's
// earlier runs, and the new run creates no operation until they have cancelled theirs. An operation that a device is
// executing cannot be cancelled, and may return to the queue later, so the new run skips that device. No device
// therefore has two open operations of one schedule.

// KeptRuns is the number of runs of one schedule that are kept with their operations.
const KeptRuns = 30

const stillExecuting = "the device was still executing the command of an earlier run"

// notReached is the reason why a device fails if its run expires or is superseded before the device's turn.
const notReached = "the run ended before it reached the device"

// Unreached returns the number of devices that a run had not reached when it ended.
func (j *Job) Unreached() int64 { return j.Counts.Reasons[notReached] }

// RunOf identifies a run.
type RunOf struct {
	Schedule int64 `json:"schedule,string"` // the ID of the schedule, which is never 0
	Number   int64 `json:"number"`
}

func isRun(record []byte) bool { return len(record) > 0 && record[0] == runVersion }

// isRetiredRun searches the bytes first, to avoid parsing most records.
func isRetiredRun(record []byte) bool {
	if !isRun(record) || !bytes.Contains(record, []byte(`"retired":true`)) {
		return false
	}
	j, err := ParseJob(record)
	return err == nil && j.Retired
}

// supersede makes the job's worker cancel the job's waiting operations, also if the job has been stopped before.
func (j *Job) supersede() {
	if j.Stop != Cancelled {
		j.Stop = Superseded
	}
	j.Stopped = false
}

// Store returns the store of the tenant's jobs.
func (s *Service) Store() *Store { return s.store }

// RunWriter changes the runs of a tenant's schedules, in one commit together with the schedules' own records.
type RunWriter struct {
	Batch *wire.Batch

	store   *Store
	now     time.Time
	changed []*Job
}

// WriteRuns calls change on the loop of the tenant's home shard, and commits what it has written unless it fails. Calls
// for one shard do not overlap.
func (s *Store) WriteRuns(ctx context.Context, at owner.Here, change func(*RunWriter) error) error {
	w := &RunWriter{store: s}
	err := s.writeJobsWith(ctx, at, func(now time.Time, b *wire.Batch) ([]*Job, error) {
		w.now = now
		w.Batch = b
		err := change(w)
		return w.changed, err
	})
	if err != nil {
		return err
	}
	for _, j := range w.changed {
		s.Wake(j.ID)
	}
	return nil
}

// Start creates a run for the devices of a stored selection, and supersedes the earlier runs of its schedule. It also returns the runs that it has retired,
// because they are no longer among the last KeptRuns. If it fails, it has changed nothing.
func (w *RunWriter) Start(run RunOf, r *platform.BulkRequest, devices search.Selection, by string, key api.IdempotencyKey) (started *Job, retired []*Job, err error) {
	all, err := w.store.ReadJobs(w.store.Env.State)
	if err != nil {
		return nil, nil, err
	}
	started = &Job{Created: w.now, Creator: by, Key: key, Selection: r.Selection, Start: w.now, Run: run}
	if r.Selection.Filter != "" && w.store.Env.FormatLevel() >= format.Ninth {
		started.Selections = search.Selections{devices}
	}
	started.Apply(r)
	started.ID, err = w.store.NextID(all)
	if err != nil {
		return nil, nil, err
	}
	earlier := slices.DeleteFunc(all, func(j *Job) bool { return j.Run.Schedule != run.Schedule || j.Retired })
	retired = earlier[:max(0, len(earlier)+1-KeptRuns)]
	for _, j := range retired {
		j.Retired = true
		j.Deleted = true
	}
	for _, j := range earlier {
		if j.Retired || j.Step() != Finished {
			j.supersede()
			w.changed = append(w.changed, j)
		}
	}
	w.changed = append(w.changed, started)
	return started, retired, nil
}

// Release cancels the waiting operations of a schedule that has been removed, and turns its runs into ordinary bulk
// operations.
func (w *RunWriter) Release(schedule int64) error {
	runs, err := w.store.ReadJobsWhere(w.store.Env.State, isRun)
	for _, j := range runs {
		if j.Run.Schedule != schedule || j.Retired {
			continue
		}
		if j.Step() != Finished {
			j.supersede()
		}
		j.Run = RunOf{}
		w.changed = append(w.changed, j)
	}
	return err
}

// FindRun returns the run that was started with an idempotency key, or nil. This node must lead the home shard.
func (s *Store) FindRun(key api.IdempotencyKey) (*Job, error) {
	runs, err := s.ReadJobsWhere(s.Env.State, isRun)
	i := slices.IndexFunc(runs, func(j *Job) bool { return j.Key == key })
	if i < 0 {
		return nil, err
	}
	return runs[i], nil
}

// OperationsOfKeptRuns returns a function that reports whether an operation belongs to one of the last KeptRuns runs of a
// schedule. The function takes the stored form of the operation's tenant, and reads each job only once.
func (s *Service) OperationsOfKeptRuns() func(tenant string, op *operations.Operation) (bool, error) {
	type jobName struct {
		tenant string
		id     int64
	}
	known := map[jobName]bool{}
	return func(tenant string, op *operations.Operation) (bool, error) {
		fragments, _ := platform.ParseFragments([]byte(op.Extra)) // an empty Extra yields no fragments
		id, err := strconv.ParseInt(string(fragments.Get("bulkOperationId")), 10, 64)
		if err != nil {
			return false, nil
		}
		name := jobName{tenant, id}
		if isKept, isKnown := known[name]; isKnown {
			return isKept, nil
		}
		j, err := s.store.In(tenant).ReadJob(s.store.State, id)
		if err != nil && !errors.Is(err, api.ErrNotFound) {
			return false, err
		}
		known[name] = err == nil && j.Run.Schedule != 0 && !j.Retired
		return known[name], nil
	}
}

// awaitEarlierRuns sets w.hasTurn if the earlier runs of the job's schedule have carried out their stops. Otherwise it
// returns how long to wait.
func (w *worker) awaitEarlierRuns(j *Job) (wait time.Duration, err error) {
	unfinished, err := w.store.ReadJobsWhere(w.store.Env.State, func(record []byte) bool { return isRun(record) && !IsFinished(record) })
	if err != nil {
		return 0, err
	}
	w.earlierRuns = nil
	for _, other := range unfinished {
		if other.Run.Schedule != j.Run.Schedule || other.ID >= j.ID {
			continue
		}
		if other.Step() == Stopping && !other.Retired {
			return firstRetry, nil
		}
		w.earlierRuns = append(w.earlierRuns, other.ID)
	}
	w.hasTurn = true
	return 0, nil
}

// endEarlierOperations cancels the waiting operations that the given jobs have for a device, and reports whether one
// of their operations is still open.
func (p part) endEarlierOperations(ctx context.Context, device ids.Object, jobs []int64) (isBusy bool, err error) {
	for _, id := range jobs {
		earlier := part{p.Service, p.at, id}
		record, found, err := p.store.Env.State.Get(p.at.Shard(), wire.ClassBulk, earlier.key(device), nil)
		if err != nil {
			return false, err
		}
		if !found {
			continue
		}
		t, err := parseTarget(device, record)
		if err == nil {
			err = earlier.cancelOperation(ctx, t)
		}
		if err == nil {
			err = earlier.refresh(p.store.Env.State, &t)
		}
		if err != nil || t.State.IsOpen() {
			return true, err
		}
	}
	return false, nil
}

var deleteOperations = owner.NewVoid("deleteBulkOperations", owner.Again, (*Service).deleteOperations)

// deleteOperations deletes the finished operations of a retired run in one shard.
func (s *Service) deleteOperations(ctx context.Context, at owner.Here, a *Address) error {
	p := part{s, at, a.Job}
	if err := s.store.CatchUp(ctx, at); err != nil {
		return err
	}
	return p.forEachChunk(ctx, 0, func(list []target) (bool, error) {
		var b wire.Batch
		for _, t := range list {
			if err := p.deleteOperation(&b, t); err != nil {
				return false, err
			}
		}
		commitErr := at.Commit(ctx, &b)
		pauseErr := owner.Pause(ctx)
		return true, errors.Join(commitErr, pauseErr)
	})
}

// deleteOperation leaves the operation of a device that has moved to another tenant, because it now belongs to that tenant.
func (p part) deleteOperation(b *wire.Batch, t target) error {
	op, err := p.readOperation(p.store.Env.State, t.Operation)
	if err != nil || op == nil || !op.Status.Ended() {
		return err
	}
	tenant, found, err := p.store.Fleet().TenantOfLocal(t.Device)
	if err != nil || !found || tenant != p.store.Tenant {
		return err
	}
	operations.Delete(b, tenant, op.Endpoint, op.ID)
	if op.Status == operations.Failed {
		statusindex.Delete(b, op.ID)
	}
	return nil
}
