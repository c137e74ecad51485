package owner

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/timing"
)

// Job is background work of a service in a shard that this node leads. It returns the time at
// which it wants to be called again. Its ctx ends when the node loses the lead or stops, so a job
// may pass ctx to goroutines that outlive the call.
type Job func(ctx context.Context, at Here) (next time.Time, err error)

const (
	// pollEvery is how often a runner checks which shards are led here, in case it missed a
	// change.
	pollEvery = 10 * time.Second
	// retryAfter is the longest that a job waits after a failure.
	retryAfter = 10 * time.Minute
)

// Runner calls one Job for each shard that this node leads, one shard at a time: when the
// lead begins, when the job asked for it, and after Wake. Its methods may be called
// concurrently.
type Runner struct {
	// Delay puts off the first call after a lead begins. It is set before Run.
	Delay time.Duration

	door    *Door
	name    string // the log message for a failure of the job
	job     Job
	changed chan struct{} // signals that a lead or a due time has changed

	mu    sync.Mutex // guards leads and their due times; never held while the job runs
	leads map[ids.Shard]*leadership
}

// leadership is one period in which this node leads a shard. Its ctx ends with it.
type leadership struct {
	ctx    context.Context
	cancel context.CancelFunc
	due    time.Time
}

// never is the due time while the job is running, and for a shard that is not led here.
var never = time.Unix(1<<40, 0)

// NewRunner returns a runner that the door notifies when this node gains or loses a lead. name is
// the log message for a failure of the job. Run starts the runner.
func (d *Door) NewRunner(name string, job Job) *Runner {
	r := &Runner{door: d, name: name, job: job, changed: make(chan struct{}, 1), leads: map[ids.Shard]*leadership{}}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.runners = append(d.runners, r)
	return r
}

// LeadGained tells all runners that this node leads the shard from now on. It does not wait.
func (d *Door) LeadGained(ids.Shard) {
	for _, r := range d.allRunners() {
		r.wakeLoop()
	}
}

// LeadLost ends the jobs of all runners in the shard. It does not wait for them.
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

// Wake asks for a call of the job in the shard soon. If the job is running there now, it is
// called again afterwards. Wake does not wait.
func (r *Runner) Wake(shard ids.Shard) {
	r.mu.Lock()
	if l := r.leads[shard]; l != nil {
		l.due = time.Time{}
	}
	r.mu.Unlock()
	r.wakeLoop()
}

// WakeAll is Wake for all shards.
func (r *Runner) WakeAll() {
	for shard := range ids.Shard(r.door.Env.Shards) {
		r.Wake(shard)
	}
}

// wakeLoop makes Run look at all shards again. It does not block.
func (r *Runner) wakeLoop() {
	timing.Wake(r.changed)
}

// Run calls the job until ctx is done.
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

// runIfDue calls the job if it is due in the shard, and returns when it is due next.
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
	if l.due.Equal(never) { // nobody called Wake meanwhile
		l.due = next
	}
	return l.due
}

// claimIfDue returns the leadership of a shard, which it creates on first use. If the job is due,
// it marks the job as running and returns the zero time. Otherwise it returns the due time.
func (r *Runner) claimIfDue(ctx context.Context, shard ids.Shard) (l *leadership, due time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if l = r.leads[shard]; l == nil {
		l = &leadership{due: now.Add(r.Delay)}
		l.ctx, l.cancel = context.WithCancel(ctx)
		r.leads[shard] = l
	}
	if l.due.After(now) {
		return l, l.due
	}
	l.due = never
	return l, time.Time{}
}

// endLead cancels the job's context in the shard, and forgets its due time.
func (r *Runner) endLead(shard ids.Shard) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if l := r.leads[shard]; l != nil {
		l.cancel()
		delete(r.leads, shard)
	}
}
