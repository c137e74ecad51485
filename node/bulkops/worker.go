package bulkops

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/owner"
)

// worker drives one job while this node leads its home shard. Its fields only save work: the
// next worker needs none of them.
type worker struct {
	*Service
	at      owner.Here
	id      int64
	changed chan struct{}

	after      ids.Object // the last device that had its turn
	progressed time.Time  // when the counts last changed
	countAt    time.Time  // when to count next
}

// A step that failed is tried again after firstRetry, then at doubling distances.
const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = 8 * time.Second
)

func (w *worker) run(ctx context.Context) {
	w.repeat(ctx, w.changed, func(ctx context.Context, j *job) (time.Duration, error) {
		if j.Campaign == nil {
			return w.advance(ctx, j)
		}
		if j.Campaign.State == campaign.Draft {
			return time.Hour, nil
		}
		w.runCampaign(ctx, j)
		return 0, nil
	})
}

// repeat takes steps until the job has finished or the lead has ended. Between them it waits as long
// as the step says, or for a signal.
func (w *worker) repeat(ctx context.Context, signal <-chan struct{}, step func(context.Context, *job) (wait time.Duration, err error)) {
	for retry := firstRetry; ; {
		j, err := w.readJob(w.env.State, w.id)
		if _, led := w.o.Door.Led(w.at.Shard()); !led || errors.Is(err, backend.ErrNotFound) || err == nil && j.step() == finished {
			return
		}
		var wait time.Duration
		if err == nil {
			wait, err = step(ctx, j)
		}
		if err == nil {
			retry = firstRetry
		} else if wait, retry = retry, min(2*retry, lastRetry); wait == lastRetry {
			w.o.Logger.Warn("a bulk operation is held up", "tenant", w.tenant, "id", w.id, "error", err)
		}
		if !timing.SleepOrWake(ctx, wait, signal) {
			return
		}
	}
}

// advance takes the next step, or returns how long there is nothing to do.
func (w *worker) advance(ctx context.Context, j *job) (wait time.Duration, err error) {
	step, toBatch, toCount := j.step(), time.Until(j.nextBatch()), time.Until(w.countAt)
	switch {
	case step == selecting:
		return 0, w.selectDevices(ctx, j)
	case step == stopping:
		return 0, w.stop(ctx, j)
	case !j.begun() && toBatch > 0:
		return min(toBatch, time.Minute), nil // the clock may be set meanwhile
	case j.begun() && toCount <= 0:
		return 0, w.count(ctx, j)
	case step == watching:
		return toCount, nil
	case toBatch > 0:
		return min(toBatch, toCount), nil
	}
	return 0, w.createBatch(ctx)
}

var errStopped = errors.New("bulkops: the job was stopped")

// selectDevices writes a target for each device.
func (w *worker) selectDevices(ctx context.Context, j *job) error {
	err := selector{w.Service, platform.MaxPageSize, func(devices []ids.Object) error {
		if now, err := w.readJob(w.env.State, w.id); err != nil || now.step() != selecting {
			return errStopped
		}
		byShard := w.devicesByShard(devices)
		return inParallel(slices.Collect(maps.Keys(byShard)), callsAtOnce, func(_ int, shard ids.Shard) error {
			return addTargets.Do(ctx, w.Service, addArgs{address{shard, w.id}, byShard[shard]})
		})
	}}.run(ctx, &j.Selection)
	if sentence, refused := isRefusal(err); refused {
		_, err = w.changeJob(ctx, w.at, w.id, func(_ time.Time, j *job) {
			if j.step() == selecting {
				j.Stop, j.Failure = selectionFailed, sentence
			}
		})
		return err
	}
	if err != nil {
		return err
	}
	return w.endStep(ctx, j)
}

func (w *worker) stop(ctx context.Context, j *job) error {
	err := inParallel(w.shardsOf(j), callsAtOnce, func(_ int, shard ids.Shard) error {
		return stopTargets.Do(ctx, w.Service, stopArgs{address{shard, w.id}, j.Stop == cancelled})
	})
	if err != nil {
		return err
	}
	return w.endStep(ctx, j)
}

// endStep notes that selecting or stopping is done, with the counts after it.
func (w *worker) endStep(ctx context.Context, before *job) error {
	sum, shards, err := w.countShards(ctx, before)
	if err != nil {
		return err
	}
	_, err = w.changeJob(ctx, w.at, w.id, func(_ time.Time, j *job) {
		if j.step() == before.step() && j.Stop == before.Stop {
			j.Selected, j.Stopped, j.Shards, j.Counts, j.Selection.Devices = true, j.Stop != "", shards, sum, nil
		}
	})
	return err
}

// createBatch creates the operations that are due. Shards are ranges of IDs, so one cursor
// goes through all of them.
func (w *worker) createBatch(ctx context.Context) error {
	var left int
	j, err := w.changeJob(ctx, w.at, w.id, func(now time.Time, j *job) { left = j.takeBatch(now) })
	if err != nil || left == 0 {
		return err
	}
	n, err := platform.ParsePrototype(j.Prototype)
	if err != nil {
		return err
	}
	n.Creator, n.Fragments = j.Creator, n.Fragments.With("bulkOperationId", strconv.AppendInt(nil, j.ID, 10))
	for _, shard := range w.shardsBehind(j, w.after) {
		started, err := startTargets.Call(ctx, w.Service, startArgs{address{shard, w.id}, w.after, left, n})
		if err != nil {
			return err
		}
		if len(started) > 0 {
			w.after = started[len(started)-1]
		}
		if left -= len(started); left == 0 {
			return nil
		}
	}
	w.after, w.countAt = 0, time.Time{} // the count tells whether all had their turn
	return nil
}

// count counts less often the longer nothing changes, and for a tenth of the time at most.
func (w *worker) count(ctx context.Context, j *job) error {
	began := time.Now()
	counted, err := w.recount(ctx, w.at, j)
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

// recount brings the counts of a job up to date.
func (s *Service) recount(ctx context.Context, at owner.Here, j *job) (*job, error) {
	if j.Campaign != nil {
		return s.Campaigns().recount(ctx, at, j)
	}
	sum, _, err := s.countShards(ctx, j)
	if err != nil || sum.Of == j.Counts.Of && maps.Equal(sum.Reasons, j.Counts.Reasons) {
		return j, err
	}
	return s.changeJob(ctx, at, j.ID, func(_ time.Time, j *job) {
		if !sum.olderThan(&j.Counts) {
			j.Counts = sum
		}
	})
}

// countShards sums the targets of a job, and tells which shards have some.
func (s *Service) countShards(ctx context.Context, j *job) (sum counts, used []ids.Shard, err error) {
	shards := s.shardsOf(j)
	parts := make([]counts, len(shards))
	err = inParallel(shards, callsAtOnce, func(i int, shard ids.Shard) (err error) {
		parts[i], err = countTargets.Call(ctx, s, address{shard, j.ID})
		return err
	})
	for i := range parts {
		if sum.merge(&parts[i]); parts[i].total() > 0 {
			used = append(used, shards[i])
		}
	}
	sum.trim()
	return sum, used, err
}

// shardsOf are those that may have targets of a job.
func (s *Service) shardsOf(j *job) []ids.Shard {
	if j.Selected {
		return j.Shards
	}
	return s.allShards()
}

// shardsBehind are those that may have targets behind a device.
func (s *Service) shardsBehind(j *job, device ids.Object) []ids.Shard {
	shards := s.shardsOf(j)
	first, _ := slices.BinarySearch(shards, s.env.Shards.OfObject(device))
	return shards[first:]
}
