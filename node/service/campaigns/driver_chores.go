package campaigns

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
)

// driverWorker executes one campaign while this node leads the shard that stores the campaign.
type driverWorker struct {
	*driver
	*JobWorker
}

// Drive runs a campaign until it has finished or this node stops leading the shard that stores it. For a
// draft, Drive returns immediately. The result is how long the caller should wait before calling again.
//
// Tasks that visit many devices (see [chores]) can take minutes. They therefore run concurrently with the
// periodic counting and evaluation of the devices' results (see [judge]).
func (s *driver) Drive(ctx context.Context, shared *JobWorker, j *Job) time.Duration {
	if j.Campaign.State == rollout.Draft {
		return time.Hour
	}
	w := &driverWorker{s, shared}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()

	name := jobName{w.Tenant, w.ID}
	c := &chores{driverWorker: w, due: make(chan struct{}, 1)}
	jd := &judge{driverWorker: w, chores: c.due, done: ctx.Done(), ledger: rollout.NewLedger(time.Now(), j.Campaign), judged: make(chan struct{})}
	w.mu.Lock()
	w.judges[name] = jd
	w.mu.Unlock()
	running.Go(func() { w.Repeat(ctx, c.due, c.step) })
	w.Repeat(ctx, w.Changed, jd.advance)
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.judges, name)
	return 0
}

// chores performs the tasks of a campaign whose cost grows with the number of devices: selecting the devices,
// enrolling them, and applying actions such as a stop to all of them. Its fields only avoid repeated work, so
// a new leader can start without them.
type chores struct {
	*driverWorker
	due chan struct{} // signals that the judge has finished a count; has a capacity of 1

	lookedUp time.Time
	swept    time.Time
	// joining holds a cursor for each shard that may still have devices to join in the open waves.
	joining []joinArgs
	waves   int
}

// stopSweepInterval is the interval at which a stopping campaign scans its devices again, to cancel those that the
// previous scan missed.
const stopSweepInterval = time.Minute

// step performs the campaign's next pending task by calling advance, and handles any error. If a quota or a
// full disk blocks the campaign, step stores the reason in Course.Held so that operators can see it and fix
// it.
func (w *chores) step(ctx context.Context, j *Job) (rest time.Duration, err error) {
	rest, err = w.advance(ctx, j)
	if errors.Is(err, errGroupGone) {
		rest = time.Hour
		err = nil
	}
	var held string
	if errors.Is(err, api.ErrLimit) || errors.Is(err, api.ErrFull) {
		_, held = api.Judge(err)
	}
	if held != j.Campaign.Held {
		err = errors.Join(err, w.commit(ctx, func(c *rollout.Course) { c.Held = held }))
	}
	if err != nil {
		timing.Sleep(ctx, time.Second) // the next count would interrupt a longer backoff anyway
	}
	return rest, err
}

// advance performs the campaign's next pending task, and returns how long to wait before the next call. A
// task is selecting devices, enrolling them, or applying an action such as a stop to all of them.
func (w *chores) advance(ctx context.Context, j *Job) (rest time.Duration, err error) {
	c := j.Campaign
	toLookUp := time.Until(w.lookedUp.Add(time.Duration(c.Plan.Targets.Every)))
	looksAgain := c.Plan.Targets.Dynamic && c.Selected && !c.IsOver()
	switch {
	case !c.Selected && c.IsOver():
		return 0, w.commit(ctx, func(c *rollout.Course) { c.EndSelection() })
	case !c.Selected && !c.Started.IsZero(), looksAgain && toLookUp <= 0 && len(c.Sweeps) == 0:
		return 0, w.lookUp(ctx, j)
	case len(c.Sweeps) > 0:
		if c.Sweeps[0].Kind != rollout.SweepLookUp {
			err = w.pauseIfGroupDeleted(ctx, j, w.sweep(ctx, j, c.Sweeps[0]))
			w.swept = time.Now()
		} else if looksAgain {
			err = w.lookUp(ctx, j)
		}
		if err != nil {
			return 0, err
		}
		return 0, w.commit(ctx, func(now *rollout.Course) { now.EndSweep(c.Sweeps[0]) })
	case c.State == rollout.Stopping && time.Since(w.swept) >= stopSweepInterval:
		w.swept = time.Now()
		return 0, w.sweep(ctx, j, rollout.Sweep{Kind: rollout.SweepStop})
	case c.State == rollout.Running && (w.waves != len(c.Opened) || len(w.joining) > 0):
		return 0, w.join(ctx, j)
	case c.Plan.Targets.Dynamic && toLookUp > 0:
		return toLookUp, nil
	}
	return time.Hour, nil
}

var errDriverStopped = errors.New("the job was stopped")

// errGroupGone reports that a device group that the campaign depends on was deleted. The campaign's
// background tasks then wait until its devices have been counted again.
var errGroupGone = errors.New("a group that the campaign uses no longer exists")

// pauseIfGroupDeleted checks whether err, the error of a campaign's background task, was caused by the deletion of
// one of the campaign's device groups. If so, it pauses the campaign and returns errGroupGone. Otherwise it
// returns err, or the error of the check itself.
func (w *chores) pauseIfGroupDeleted(ctx context.Context, j *Job, err error) error {
	if _, refused := IsRefusal(err); !refused {
		return err
	}
	gone, failure := w.pauseForGroups(ctx, j)
	if gone {
		err = errGroupGone
	}
	return cmp.Or(failure, err)
}

// commit applies change to the stored campaign, and triggers a new count and evaluation of the campaign's
// devices.
func (w *chores) commit(ctx context.Context, change func(*rollout.Course)) error {
	defer timing.Wake(w.Changed)
	_, err := w.ChangeJob(ctx, w.At, w.ID, func(_ time.Time, j *Job) { change(j.Campaign) })
	return err
}

// lookUp runs the search that selects the campaign's devices, and handles a rejection of that search. If the
// initial search is rejected, the campaign is stopped with the outcome Broken. If a repeated search (for
// dynamic targets) is rejected, the error is only logged, and the campaign keeps its devices.
func (w *chores) lookUp(ctx context.Context, j *Job) error {
	err := w.pauseIfGroupDeleted(ctx, j, w.selectDevices(ctx, j))
	if errors.Is(err, errGroupGone) {
		return err
	}
	defer timing.Wake(w.Changed)
	switch sentence, refused := IsRefusal(err); {
	case errors.Is(err, errDriverStopped):
		return nil
	case refused && !j.Campaign.Selected:
		return w.commit(ctx, func(c *rollout.Course) {
			if !c.IsOver() {
				c.Failure = sentence
				_ = c.Stop(rollout.Broken)
			}
		})
	case refused:
		w.Logger.Warn("cannot select the devices of a campaign", "tenant", w.Tenant, "id", w.ID, "error", err)
	case err != nil:
		return err
	}
	w.lookedUp = time.Now()
	w.waves = 0
	return nil
}

// join enrolls the next batch of devices from each shard in the campaign.
func (w *chores) join(ctx context.Context, j *Job) error {
	if w.waves != len(j.Campaign.Opened) { // restart, because a lookup may have added devices anywhere
		w.waves = len(j.Campaign.Opened)
		w.joining = nil
		for _, shard := range j.Shards {
			w.joining = append(w.joining, joinArgs{Address: AddressTo(shard, w.ID)})
		}
	}
	err := InParallel(w.joining, CallsAtOnce, func(i int, a joinArgs) error {
		next, err := joinParticipants.Call(ctx, w.driver, a)
		if err == nil {
			w.joining[i] = next
		}
		return err
	})
	w.joining = slices.DeleteFunc(w.joining, func(a joinArgs) bool { return a.Wave >= w.waves })
	timing.Wake(w.Changed)
	return err
}
