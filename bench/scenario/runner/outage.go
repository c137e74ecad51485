package runner

import (
	"context"
	"fmt"
	"sync"
	"time"

	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/bench/server"
)

// outage is the kill of the first node in one phase. A goroutine kills the node and waits for the
// recovery, so that the devices stay on schedule. Only that goroutine may use run.Process while
// run.nodeDown is set. A nil outage stands for a phase without a kill.
type outage struct {
	phase    *scenario.Phase
	due      time.Time
	recovery results.Recovery

	lastReading <-chan struct{} // closed when the node's counters have been read for the last time; nil until that is due
	launched    chan int        // receives the ID of the new process
	recovered   chan time.Time  // receives the time of the recovery
	cancel      context.CancelFunc
	running     sync.WaitGroup
}

// beginOutage prepares the kill of a phase. If the node is to be restarted at the start of the
// phase, beginOutage returns only when the new process exists.
func (r *run) beginOutage(ctx context.Context, p *scenario.Phase, start time.Time) (*outage, error) {
	if !p.KillServer {
		return nil, nil
	}
	o := &outage{phase: p, due: start.Add(p.KillAfter), launched: make(chan int, 1), recovered: make(chan time.Time, 1)}
	r.outages = append(r.outages, o)
	if p.KillAfter > 0 || p.StayDown {
		return o, nil
	}
	<-r.metrics.readSoon()
	r.startKill(ctx, o)
	select {
	case pid := <-o.launched:
		r.adoptProcess(pid)
	case <-ctx.Done():
	}
	return o, context.Cause(ctx)
}

// advanceOutage kills the node when that is due, and records what has happened since. It never blocks.
func (r *run) advanceOutage(ctx context.Context, o *outage, now time.Time) {
	if o == nil || now.Before(o.due) {
		return
	}
	if o.recovery.Killed.IsZero() {
		if o.lastReading == nil {
			o.lastReading = r.metrics.readSoon()
		}
		select {
		case <-o.lastReading:
			r.startKill(ctx, o)
		default:
			return
		}
	}
	r.collectOutageEvents(ctx, o)
	o.recovery.Observe(now, r.fleet.Offering(), r.recorder.Succeeded)
}

func (r *run) collectOutageEvents(ctx context.Context, o *outage) {
	if len(o.launched) > 0 {
		r.adoptProcess(<-o.launched)
	}
	if len(o.recovered) > 0 {
		o.recovery.Recovered = <-o.recovered
		r.startProfile(ctx, o.phase)
	}
}

// adoptProcess makes the run watch and measure the restarted node.
func (r *run) adoptProcess(pid int) {
	r.nodeDown = false
	r.usage.restarted(pid)
}

// startKill starts the goroutine that kills the node. If that fails, it aborts the run.
func (r *run) startKill(ctx context.Context, o *outage) {
	r.usage.read(0) // The CPU time of the process cannot be read after its end.
	r.nodeDown = true
	o.recovery.Killed = time.Now()
	if o.phase.StayDown {
		r.fleet.AvoidFirstServer()
		r.metrics.firstDown.Store(true)
	}
	ctx, o.cancel = context.WithCancel(ctx)
	o.running.Go(func() {
		if err := r.killNode(o); err != nil {
			r.abort(err)
		} else if at, err := r.awaitRecovery(ctx, o); err == nil {
			o.recovered <- at
		} else if ctx.Err() == nil {
			r.abort(fmt.Errorf("waiting for the recovery after the kill: %w", err))
		}
	})
}

// killNode kills the first node, and starts it again unless it is to stay down.
func (r *run) killNode(o *outage) error {
	if err := r.Process.Kill(); err != nil || o.phase.StayDown {
		return err
	}
	r.metrics.firstKilled()
	if err := r.Process.Launch(); err != nil {
		return err
	}
	o.launched <- r.Process.PID()
	return nil
}

// awaitRecovery returns the time at which the node listened again, or the shards had new leaders.
func (r *run) awaitRecovery(ctx context.Context, o *outage) (time.Time, error) {
	if o.phase.StayDown {
		return server.AwaitFailover(ctx, r.API, 0)
	}
	err := r.Process.AwaitListening(ctx)
	return time.Now(), err
}

// done reports whether the outage allows its phase to end.
func (o *outage) done() bool {
	if o == nil {
		return true
	}
	return !o.recovery.Killed.IsZero() && (!o.phase.StayDown || !o.recovery.Recovered.IsZero())
}

// endOutage stops waiting for a recovery that has not happened by the end of the phase.
func (r *run) endOutage(ctx context.Context, o *outage) {
	if o == nil || o.recovery.Killed.IsZero() {
		return
	}
	o.cancel()
	o.running.Wait()
	r.collectOutageEvents(ctx, o)
	if o.recovery.Recovered.IsZero() && o.phase.Name == r.Profile.Phase {
		r.profiler.err = fmt.Errorf("no CPU profile was saved, because phase %q ended before the server had recovered", o.phase.Name)
	}
}
