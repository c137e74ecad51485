package campaigns

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/core/owner"
)

// worker executes a bulk operation that is not a campaign. Its fields are only hints that avoid repeated
// work, so after a change of leader, a new worker can continue the job without them.
type worker struct {
	*Service
	*JobWorker

	after      ids.Object // the last device for which an operation was created
	progressed time.Time  // when the counts last changed
	countAt    time.Time  // when to count next

	hasTurn     bool    // the earlier runs of the job's schedule have been stopped
	earlierRuns []int64 // those of them that still had open operations at that time
}

// drive executes a bulk operation or campaign until it has finished, or until this node stops leading the
// shard that stores it.
func (s *Service) drive(ctx context.Context, shared *JobWorker) {
	w := &worker{Service: s.In(shared.Store.Tenant), JobWorker: shared, progressed: time.Now()}
	w.Repeat(ctx, w.Changed, func(ctx context.Context, j *Job) (time.Duration, error) {
		if j.Campaign != nil {
			return w.driver.Drive(ctx, shared, j), nil
		}
		return w.advance(ctx, j)
	})
}

// advance performs the job's next step. If nothing is due, it returns how long to wait.
func (w *worker) advance(ctx context.Context, j *Job) (wait time.Duration, err error) {
	now := w.store.Env.ScheduleTime(time.Now())
	latest := w.store.Env.LatestPast(time.Now())
	isCorrected := j.ForgetFuture(now, latest)
	if isCorrected {
		_, err = w.store.ChangeJob(ctx, w.At, w.ID, func(now time.Time, j *Job) { j.ForgetFuture(now, latest) })
		return 0, err
	}
	step := j.Step()
	toBatch := j.NextBatch().Sub(now)
	toCount := time.Until(w.countAt)
	switch {
	case step == Selecting:
		return 0, w.selectDevices(ctx, j)
	case step == Stopping:
		return 0, w.stop(ctx, j)
	case !j.Begun() && toBatch > 0:
		return min(toBatch, time.Minute), nil // check again soon, in case the clock is adjusted
	case j.Begun() && toCount <= 0:
		return 0, w.count(ctx, j)
	case step == Watching:
		return toCount, nil
	case toBatch > 0:
		return min(toBatch, toCount), nil
	case j.Run.Schedule != 0 && !w.hasTurn:
		return w.awaitEarlierRuns(j)
	}
	return 0, w.createBatch(ctx)
}

var errStopped = errors.New("the job was stopped")

// selectDevices determines which devices a bulk operation covers, and stores a record in the state Planned
// for each. If the job's device selection is rejected, it stops the job and records the reason.
func (w *worker) selectDevices(ctx context.Context, j *Job) error {
	add := func(areSpared bool) func([]ids.Object) error {
		return func(devices []ids.Object) error {
			if now, err := w.store.ReadJob(w.store.Env.State, w.ID); err != nil || now.Step() != Selecting {
				return errStopped
			}
			byShard := w.store.DevicesByShard(devices)
			_, err := CallEach(ctx, w.Service, addTargets, slices.Collect(maps.Keys(byShard)), func(shard ids.Shard) addArgs {
				return addArgs{DeviceArgs{AddressTo(shard, w.ID), byShard[shard]}, areSpared}
			})
			return err
		}
	}
	selector := w.store.NewSelector(platform.MaxPageSize, add(false))
	selector.spared = add(true)
	err := selector.runJob(ctx, j)
	if sentence, refused := IsRefusal(err); refused {
		_, err = w.store.ChangeJob(ctx, w.At, w.ID, func(_ time.Time, j *Job) {
			if j.Step() == Selecting {
				j.Stop = SelectionFailed
				j.Failure = sentence
			}
		})
		return err
	}
	if err != nil {
		return err
	}
	return w.endStep(ctx, j)
}

func (w *worker) stop(ctx context.Context, j *Job) error {
	_, err := CallEach(ctx, w.Service, stopTargets, w.shardsOf(j), func(shard ids.Shard) stopArgs {
		return stopArgs{AddressTo(shard, w.ID), j.Stop.cancels(), j.Stop == Superseded}
	})
	if err == nil && j.Retired {
		_, err = CallEach(ctx, w.Service, deleteOperations, w.shardsOf(j), j.In)
	}
	if err != nil {
		return err
	}
	return w.endStep(ctx, j)
}

// endStep records that a bulk operation has finished selecting its devices, or has finished stopping, and
// stores fresh device counts. The argument before is the job as it was when that step began. If the job has
// since moved to another step, nothing is recorded.
func (w *worker) endStep(ctx context.Context, before *Job) error {
	sum, shards, err := w.countShards(ctx, before)
	if err != nil {
		return err
	}
	_, err = w.store.ChangeJob(ctx, w.At, w.ID, func(_ time.Time, j *Job) {
		if j.Step() == before.Step() && j.Stop == before.Stop && j.Retired == before.Retired {
			j.Selected = true
			j.Stopped = j.Stop != ""
			j.Shards = shards
			j.Counts = sum
			j.Selection.Devices = nil
		}
	})
	return err
}

// createBatch creates the operations that a bulk operation is due to create now. It proceeds in order of
// device ID. Each shard covers a range of IDs, so the last ID processed is enough to track the progress
// across all shards.
func (w *worker) createBatch(ctx context.Context) error {
	var left int
	var runHasExpired bool
	j, err := w.store.ChangeJob(ctx, w.At, w.ID, func(now time.Time, j *Job) {
		left = j.TakeBatch(now)
		runHasExpired = j.Run.Schedule != 0 && j.hasExpired(now)
	})
	if err != nil || left == 0 {
		return err
	}
	n, err := j.Operation()
	if err != nil {
		return err
	}
	n.Creator = j.Creator
	n.Fragments = n.Fragments.With("bulkOperationId", strconv.AppendInt(nil, j.ID, 10))
	for _, shard := range w.shardsAfter(j, w.after) {
		started, err := startTargets.Call(ctx, w.Service, startArgs{AddressTo(shard, w.ID), w.after, left, n, w.earlierRuns, runHasExpired})
		if err != nil {
			return err
		}
		if len(started) > 0 {
			w.after = started[len(started)-1]
		}
		left -= len(started)
		if left == 0 {
			return nil
		}
	}
	w.after = 0
	w.countAt = time.Time{} // the next count shows whether any device is still planned
	return nil
}

// count recounts the results of a bulk operation and schedules the next recount. The interval grows the
// longer the results stay unchanged, and is long enough that counting takes at most a tenth of the worker's
// time.
func (w *worker) count(ctx context.Context, j *Job) error {
	began := time.Now()
	counted, err := w.recount(ctx, w.At, j)
	if err != nil {
		return err
	}
	if counted.Counts.Of != j.Counts.Of {
		w.progressed = began
	}
	idle := min(time.Since(w.progressed)/10, time.Minute)
	w.countAt = time.Now().Add(max(time.Second, idle, 10*time.Since(began)))
	return nil
}

// recount counts the job's devices in all shards, commits the counts if they have changed, and returns
// the updated job.
func (s *Service) recount(ctx context.Context, at owner.Here, j *Job) (*Job, error) {
	if j.Campaign != nil {
		return s.driver.Recount(ctx, at, j)
	}
	sum, _, err := s.countShards(ctx, j)
	if err != nil || sum.Of == j.Counts.Of && sum.Flags == j.Counts.Flags && maps.Equal(sum.Reasons, j.Counts.Reasons) {
		return j, err
	}
	return s.store.ChangeJob(ctx, at, j.ID, func(_ time.Time, j *Job) {
		if !sum.OlderThan(&j.Counts) {
			j.Counts = sum
		}
	})
}

// countShards adds up a bulk operation's device counts from all shards. It also returns the shards that
// contain at least one of the job's devices.
func (s *Service) countShards(ctx context.Context, j *Job) (sum Counts, used []ids.Shard, err error) {
	shards := s.shardsOf(j)
	parts, err := CallEach(ctx, s, countTargets, shards, j.In)
	for i := range parts {
		sum.Merge(&parts[i])
		if parts[i].Total() > 0 {
			used = append(used, shards[i])
		}
	}
	sum.Trim()
	return sum, used, err
}

// shardsOf returns the shards that may contain devices of the bulk operation j. Until the job has selected
// its devices, the result is all shards.
func (s *Service) shardsOf(j *Job) []ids.Shard {
	if j.Selected {
		return j.Shards
	}
	return s.store.AllShards()
}

// shardsAfter returns the shards that may contain devices of the bulk operation j whose IDs are greater than
// the given device ID.
func (s *Service) shardsAfter(j *Job, device ids.Object) []ids.Shard {
	shards := s.shardsOf(j)
	first, _ := slices.BinarySearch(shards, s.store.Env.Shards.OfObject(device))
	return shards[first:]
}
