package owner

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

// Job performs a service's background work in a shard that this node leads, and returns the time at
// which it should be called again. ctx is cancelled only when the node loses the shard's leadership or
// stops, so a job may pass ctx to goroutines that outlive the call.
type Job func(ctx context.Context, at Here) (next time.Time, err error)

const (
	// pollEvery is how often a Runner checks which shards this node leads, in case it missed a
	// leadership change.
	pollEvery = 10 * time.Second
	// retryAfter is the maximum delay before a failed job is called again.
	retryAfter = 10 * time.Minute
)

// Runner runs a background [Job] for each shard that this node leads, one shard at a time. It calls the job
// when the node becomes the shard's leader, again whenever the time that the job asked for is reached, and
// after [Runner.Wake]. The methods of Runner are safe for concurrent use.
type Runner struct {
	// Delay postpones the first call of the job after this node becomes a shard's leader. It must be
	// set before Run is called.
	Delay time.Duration

	door    *Door
	name    string // the log message for a failure of the job
	task    string // the name of the maintenance task; "" for other jobs
	job     Job
	changed chan struct{} // signals that a shard's leadership or due time has changed

	mu    sync.Mutex // guards leads and their due times; never held while the job runs
	leads map[ids.Shard]*leadership
}

// leadership tracks a background job during one period in which this node leads a shard. It holds the time of
// the job's next run, and a context that is cancelled when the period ends.
type leadership struct {
	ctx    context.Context
	cancel context.CancelFunc
	due    time.Time
	// dueSince is like due, but stays unchanged until the job has succeeded.
	dueSince time.Time
}

// never is a time in the far future. It serves as the due time while the job is running, and for shards
// that this node does not lead.
var never = time.Unix(1<<40, 0)

// NewRunner returns a Runner that runs a background job in each shard that this node leads. The Door notifies
// the Runner whenever the node gains or loses a shard. The argument name is the message that is logged when
// the job fails. Call Run to start the Runner.
func (d *Door) NewRunner(name string, job Job) *Runner {
	return d.addRunner(&Runner{name: name, job: job})
}

// addRunner completes r, and registers it for changes of leadership.
func (d *Door) addRunner(r *Runner) *Runner {
	r.door = d
	r.changed = make(chan struct{}, 1)
	r.leads = map[ids.Shard]*leadership{}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.runners = append(d.runners, r)
	return r
}

// LeadGained notifies all runners that this node has become the leader of a shard. It does not wait for
// their jobs to start.
func (d *Door) LeadGained(ids.Shard) {
	for _, r := range d.allRunners() {
		r.wakeLoop()
	}
}

// LeadLost cancels the jobs of all runners in a shard that this node has stopped leading. It does not
// wait for the jobs to return.
func (d *Door) LeadLost(shard ids.Shard) {
	for _, r := range d.allRunners() {
		r.endLead(shard)
	}
}

func (d *Door) allRunners() []*Runner {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.runners)
}

// Wake schedules the job to run in the shard as soon as possible. If the job is currently running in
// that shard, it is called again afterwards. Wake does not wait for the job.
func (r *Runner) Wake(shard ids.Shard) {
	r.mu.Lock()
	if l := r.leads[shard]; l != nil {
		l.due, l.dueSince = time.Time{}, timing.Min(l.dueSince, time.Now())
	}
	r.mu.Unlock()
	r.wakeLoop()
}

// WakeAll schedules the job to run as soon as possible in every shard that this node leads.
func (r *Runner) WakeAll() {
	for shard := range ids.Shard(r.door.Env.Shards) {
		r.Wake(shard)
	}
}

// wakeLoop signals Run to check all shards again. It does not block.
func (r *Runner) wakeLoop() {
	timing.Wake(r.changed)
}

// Run calls the job whenever it is due in a shard that this node leads, until ctx is cancelled.
func (r *Runner) Run(ctx context.Context) {
	for ctx.Err() == nil {
		soonest := time.Now().Add(pollEvery)
		for shard := range ids.Shard(r.door.Env.Shards) {
			soonest = timing.Min(soonest, r.runIfDue(ctx, shard))
		}
		timing.SleepOrWake(ctx, time.Until(soonest), r.changed)
	}
	for shard := range ids.Shard(r.door.Env.Shards) {
		r.endLead(shard)
	}
}

// runIfDue calls the background job if it is due in the shard, and returns the time at which it is next due.
// If this node does not lead the shard, the result is a time in the far future (the variable never).
func (r *Runner) runIfDue(ctx context.Context, shard ids.Shard) time.Time {
	at, led := r.door.Led(shard)
	if !led || ctx.Err() != nil {
		r.endLead(shard)
		return never
	}
	l, due := r.claimIfDue(ctx, shard)
	if !due.IsZero() {
		return due
	}
	next, err := r.job(l.ctx, at)
	if err != nil {
		next = timing.Min(next, time.Now().Add(retryAfter))
		if l.ctx.Err() == nil && !errors.Is(err, endpoint.ErrElsewhere) {
			r.door.Logger.Warn(r.name, "shard", int(shard), "error", err)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if l.due.Equal(never) { // Wake was not called while the job ran
		l.due = next
	}
	if err == nil {
		l.dueSince = timing.Max(l.due, time.Now())
	}
	return l.due
}

// claimIfDue checks whether the background job is due in a shard. If it is, claimIfDue marks the job as
// running and returns the zero time. Otherwise it returns the time at which the job is due. The result l is
// the job's state for the shard, which is created on first use.
func (r *Runner) claimIfDue(ctx context.Context, shard ids.Shard) (l *leadership, due time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	l = r.leads[shard]
	if l == nil {
		l = &leadership{due: now.Add(r.Delay), dueSince: now.Add(r.Delay)}
		l.ctx, l.cancel = context.WithCancel(ctx)
		r.leads[shard] = l
	}
	if l.due.After(now) {
		return l, l.due
	}
	l.due = never
	return l, time.Time{}
}

// endLead cancels the job's context for the shard and discards the shard's due time.
func (r *Runner) endLead(shard ids.Shard) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if l := r.leads[shard]; l != nil {
		l.cancel()
		delete(r.leads, shard)
	}
}
