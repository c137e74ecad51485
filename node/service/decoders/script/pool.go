package script

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"dormouse/internal/util/timing"
)

// restartCharge is added to a script's run time, for the purpose of fair scheduling, if its worker process
// must be replaced after the run.
const restartCharge = 100 * time.Millisecond

var errClosed = errors.New("the worker processes that run scripts have been stopped")

// Options configures a Pool. A zero field selects the default.
type Options struct {
	// Workers is the maximum number of worker processes, at least 2. The default is half the number of
	// cores, at most 8, and fewer if Go's memory limit is low.
	Workers int
	// CPU is the CPU time limit of one run, including loading the script. The default is 250 ms.
	CPU time.Duration
	// Idle is how long an unused worker process is kept. The default is one minute.
	Idle time.Duration
}

// A Pool runs decoder scripts in worker processes, which it starts on demand. It is safe for concurrent
// use.
type Pool struct {
	options Options
	closed  chan struct{}
	busy    sync.WaitGroup // counts the pending calls and the running processes

	mu    sync.Mutex // never held while waiting for a process
	turns fairScheduler
	idle  []*process // the most recently used worker is last
}

// NewPool returns a Pool without starting any process or goroutine. Call it after Go's memory limit has
// been set, because the default number of workers depends on that limit.
func NewPool(o Options) *Pool {
	o.Workers = max(2, cmp.Or(o.Workers, defaultWorkers(runtime.GOMAXPROCS(0), debug.SetMemoryLimit(-1))))
	o.CPU = cmp.Or(o.CPU, slowdown*defaultCPU)
	o.Idle = cmp.Or(o.Idle, time.Minute)
	return &Pool{options: o, closed: make(chan struct{}), turns: fairScheduler{workers: o.Workers}}
}

// Workers returns the maximum number of calls that can run concurrently. A single tenant can use all
// but one of the workers.
func (p *Pool) Workers() int { return p.options.Workers }

// Run waits for a free worker and runs the call's script on it. If the script times out or the worker
// dies, Run tries once more.
//
// A failure of the script is reported in Result.Failure. An error means that ctx is done, the pool is
// closed, or no worker could be started.
func (p *Pool) Run(ctx context.Context, c *Call) (Result, error) {
	return p.run(ctx, c, false)
}

// Check loads a script and verifies that it has an entry point, without calling the entry point. The result
// problem is a message for users, or "" if the script is valid. Check returns the same errors as [Pool.Run].
func (p *Pool) Check(ctx context.Context, tenant string, program *Program) (problem string, err error) {
	result, err := p.run(ctx, &Call{Tenant: tenant, Program: program, Time: time.Now()}, true)
	return result.Failure, err
}

// Close cancels all calls, stops all worker processes and waits for them to exit. It may be called more
// than once.
func (p *Pool) Close() {
	p.mu.Lock()
	if !timing.IsClosed(p.closed) {
		close(p.closed)
	}
	for w := p.popIdleLocked(); w != nil; w = p.popIdleLocked() {
		w.kill()
	}
	p.mu.Unlock()
	p.busy.Wait()
}

func (p *Pool) run(ctx context.Context, c *Call, loadOnly bool) (Result, error) {
	if len(c.Program.source) > MaxSource {
		return Result{Failure: sourceFailure}, nil
	}
	q := request{
		Hash: c.Program.hash, CPU: p.options.CPU, LoadOnly: loadOnly,
		Bytes: c.Bytes, FPort: c.FPort, UnixMilli: c.Time.UnixMilli(), Path: c.Path,
	}
	r, err := p.runWhenScheduled(ctx, c, q, reply{})
	if r.deservesSecondRun() { // the retry queues again, so that others wait for at most one run
		r, err = p.runWhenScheduled(ctx, c, q, r)
	}
	return r.Result, err
}

func (r reply) deservesSecondRun() bool { return r.TimedOut || r.died }

// runWhenScheduled waits until the scheduler grants the call a worker, and runs the script once. For a retry, the
// argument previous is the reply to the first run. Otherwise it is the zero reply.
func (p *Pool) runWhenScheduled(ctx context.Context, c *Call, q request, previous reply) (reply, error) {
	t := &ticket{tenant: c.Tenant, decoder: c.Decoder, again: previous.deservesSecondRun(), granted: make(chan struct{})}
	if err := p.addTicket(t); err != nil {
		return reply{}, err
	}
	var used time.Duration
	defer func() { p.removeTicket(t, used) }()
	select {
	case <-t.granted:
	case <-ctx.Done():
	case <-p.closed:
	}
	cancelled := func() error {
		if timing.IsClosed(p.closed) {
			return errClosed
		}
		return ctx.Err()
	}
	if err := cancelled(); err != nil {
		return reply{}, err
	}
	// Whatever killed or stopped the previous worker may also have affected the idle workers.
	w, err := p.acquireWorker(previous.died, cancelled)
	if err != nil {
		return reply{}, err
	}
	began := time.Now()
	r, err := w.call(q, c.Program.source, cancelled)
	used = time.Since(began)
	if err != nil || r.Last {
		used += restartCharge
		w.stop()
	} else {
		p.releaseWorker(w)
	}
	return r, err
}

func (p *Pool) addTicket(t *ticket) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if timing.IsClosed(p.closed) {
		return errClosed
	}
	p.busy.Add(1)
	p.turns.add(t)
	p.grantLocked()
	return nil
}

func (p *Pool) removeTicket(t *ticket, used time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.turns.remove(t, used)
	p.grantLocked()
	p.busy.Done()
}

func (p *Pool) grantLocked() {
	for t := p.turns.next(); t != nil; t = p.turns.next() {
		close(t.granted)
	}
}

// acquireWorker returns an idle worker process, or starts a new one. If fresh is true, it always starts
// a new process, and stops one idle process in exchange.
func (p *Pool) acquireWorker(fresh bool, cancelled func() error) (*process, error) {
	p.mu.Lock()
	w := p.popIdleLocked()
	p.mu.Unlock()
	if w != nil {
		if !fresh && !timing.IsClosed(w.exited) {
			return w, nil
		}
		w.stop()
	}
	w, err := startProcess(&p.busy, cancelled)
	if err != nil && cancelled() == nil { // a signal can kill a worker before it has started to ignore signals
		return startProcess(&p.busy, cancelled)
	}
	return w, err
}

// popIdleLocked removes and returns the most recently used idle worker, so that surplus workers stay
// unused and expire. It returns nil if no worker is idle. The caller must hold p.mu.
func (p *Pool) popIdleLocked() *process {
	if len(p.idle) == 0 {
		return nil
	}
	w := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	w.expiry.Stop()
	return w
}

func (p *Pool) releaseWorker(w *process) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if timing.IsClosed(p.closed) {
		w.kill()
		return
	}
	p.idle = append(p.idle, w)
	w.expiry = time.AfterFunc(p.options.Idle, func() { p.expireWorker(w) })
}

func (p *Pool) expireWorker(w *process) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(p.idle, w); i >= 0 {
		p.idle = slices.Delete(p.idle, i, i+1)
		w.kill()
	}
}
