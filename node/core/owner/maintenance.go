package owner

import (
	"context"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// The position of an interrupted pass is a record of wire.ClassMeta. Its key is positionPrefix followed by the
// task's name, and its value is positionVersion followed by the position.
const (
	positionPrefix  = "maintenance "
	positionVersion = 1
)

// NewMaintenance returns a Runner for a maintenance task. The Runner calls work for each pass over a shard, with
// a context for [Pause] and [Checkpoint]. Work that deletes by age must take the time from
// nodeenv.Base.MaintenanceTime.
func (d *Door) NewMaintenance(task Task, work func(ctx context.Context, at Here) error) *Runner {
	created := time.Now()
	r := &Runner{Delay: task.Delay, task: task.Name, name: "the maintenance task " + task.Name + " failed, and will be repeated"}
	r.job = func(ctx context.Context, at Here) (time.Time, error) {
		pass, err := r.newPass(at)
		if err == nil {
			err = pass.Run(ctx, func(ctx context.Context) error { return work(ctx, at) })
		}
		return time.Now().Add(task.UntilNextPass(time.Since(created), int(at.shard), int(d.Env.Shards))), err
	}
	return d.addRunner(r)
}

// RunPaced calls work with a context in which Pause takes its share of the node's time for maintenance. It is
// for work that has no schedule and stores no position.
func (d *Door) RunPaced(ctx context.Context, work func(context.Context) error) error {
	return d.Pacer.Run(ctx, UpkeepWork, work)
}

// newPass prepares a pass of the runner's maintenance task over a shard.
func (r *Runner) newPass(at Here) (*Pass, error) {
	d := r.door
	key := []byte(positionPrefix + r.task)
	pass := &Pass{Pacer: &d.Pacer, Lag: r.lag}
	pass.Save = func(ctx context.Context, position []byte) error {
		return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			if position == nil {
				fx.Batch.Delete(wire.ClassMeta, key)
			} else {
				fx.Batch.Put(wire.ClassMeta, key, append([]byte{positionVersion}, position...))
			}
			return nil
		})
	}
	value, _, err := d.Env.State.Get(at.shard, wire.ClassMeta, key, nil)
	if len(value) > 1 && value[0] == positionVersion {
		pass.From = value[1:]
	}
	return pass, err
}

// MaintenanceLags returns how far each maintenance task is behind, by the task's name. That is the longest time
// for which a pass has been due in one of this node's shards without completing successfully.
func (d *Door) MaintenanceLags() map[string]time.Duration {
	lags := map[string]time.Duration{}
	for _, r := range d.allRunners() {
		if r.task != "" {
			lags[r.task] = r.lag()
		}
	}
	return lags
}

// WakeMaintenance makes every maintenance task due now, in all shards that this node leads.
func (d *Door) WakeMaintenance() {
	for _, r := range d.allRunners() {
		if r.task != "" {
			r.WakeAll()
		}
	}
}

// WakeTask is like WakeMaintenance for the one task with the given name.
func (d *Door) WakeTask(name string) {
	for _, r := range d.allRunners() {
		if r.task == name {
			r.WakeAll()
		}
	}
}

// lag returns the longest time for which the job has been due in a shard without succeeding.
func (r *Runner) lag() (longest time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	for _, l := range r.leads {
		longest = max(longest, now.Sub(l.dueSince))
	}
	return longest
}

// RunAll runs several runners until ctx is done.
func RunAll(ctx context.Context, runners ...*Runner) {
	var all sync.WaitGroup
	for _, r := range runners {
		all.Go(func() { r.Run(ctx) })
	}
	all.Wait()
}
