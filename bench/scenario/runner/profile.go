package runner

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/scenario"
	"dormouse/internal/util/timing"
)

// Profile asks for a CPU profile of the node that serves the API. The profile begins with
// its phase or, if the phase kills a node, after the recovery.
type Profile struct {
	Phase  string        // the name of the phase; "": no profile is taken
	Length time.Duration // in whole seconds
	File   string
}

const (
	// profilePatience is how long a restarted node may take to accept the request for a profile.
	profilePatience = time.Minute
	profileRetry    = 50 * time.Millisecond
)

// profiler is the goroutine that takes the profile.
type profiler struct {
	running sync.WaitGroup
	busy    atomic.Bool
	err     error // may be read once running is done
}

// startProfile begins the profile if p is the phase that it was requested for.
func (r *run) startProfile(ctx context.Context, p *scenario.Phase) {
	if r.Profile.Phase != p.Name {
		return
	}
	r.profiler.busy.Store(true)
	r.profiler.running.Go(func() {
		defer r.profiler.busy.Store(false)
		if err := r.Profile.save(ctx, r.API); err != nil {
			r.profiler.err = fmt.Errorf("saving the CPU profile: %w", err)
		}
	})
}

// save repeats a request that fails at once, because a restarted node opens its API after its CoAP
// port. It does not repeat one that fails later, because that would profile a different time.
func (p Profile) save(ctx context.Context, base string) error {
	for first := time.Now(); ; {
		asked := time.Now()
		profile, err := api.CPUProfile(ctx, base, p.Length)
		if err == nil {
			return os.WriteFile(p.File, profile, 0o666)
		}
		if time.Since(asked) > time.Second || time.Since(first) > profilePatience || !timing.Sleep(ctx, profileRetry) {
			return err
		}
	}
}
