package login

import (
	"context"
	"sync"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

const (
	// rescueWithin is how long a request that diagnoses or recovers the cluster waits for current users.
	rescueWithin = time.Second
	// overlapAfter is how long a round may run before the next one starts beside it, because its leader may be paused.
	overlapAfter = 500 * time.Millisecond
	// pollInterval is the pause between two looks at a replica that is catching up.
	pollInterval = 2 * time.Millisecond
)

// ErrNotCurrent is returned by a node whose copy of the users may be outdated.
var ErrNotCurrent = api.Refuse(api.ErrBusy, "This node cannot check logins at the moment, because it cannot confirm with a majority "+
	"of the cluster that its copy of the users is current. Try again, or use another node.")

// committedIndex returns a log index that covers all committed changes.
var committedIndex = system.NewMethod("committedIndex", owner.Again,
	func(s *Service, ctx context.Context, at owner.Here, _ *access.Principal, _ *owner.Nothing) (uint64, error) {
		door, _ := s.Door()
		err := door.Barrier(ctx, at.Shard())
		if err != nil {
			return 0, err
		}
		return s.o.StoredIndex(ctx)
	})

// AwaitCurrent waits until this node's copy of the users and tokens has every change that was committed before the
// call. It returns ErrNotCurrent if that takes longer than an election. It relies on no clock, because a node that was
// paused cannot trust its own.
func (s *Service) AwaitCurrent(ctx context.Context) error {
	if s.o.StoredIndex == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, owner.Patience)
	defer cancel()
	isCurrent := s.catchUps.await(ctx, s.catchUp)
	if !isCurrent {
		return ErrNotCurrent
	}
	return nil
}

// awaitCurrentFor is AwaitCurrent for a login. The tools that bring a lost majority back must work without one.
func (s *Service) awaitCurrentFor(ctx context.Context, purpose access.Purpose) error {
	if purpose != access.ForRescue {
		return s.AwaitCurrent(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, rescueWithin)
	defer cancel()
	_ = s.AwaitCurrent(ctx)
	return nil
}

// catchUp reports whether this node's replica has reached the index that the leader names.
func (s *Service) catchUp(ctx context.Context) bool {
	wanted, err := committedIndex.Call(ctx, s, nil, owner.Nothing{})
	if err != nil {
		return false
	}
	for {
		stored, err := s.o.StoredIndex(ctx)
		if err == nil && stored >= wanted {
			return true
		}
		if err != nil || !timing.Sleep(ctx, pollInterval) {
			return false
		}
	}
}

// rounds lets concurrent callers share the runs of a check. A caller accepts only a run that began after its arrival.
type rounds struct {
	mu        sync.Mutex
	begun     uint64        // the number of the latest round
	passed    uint64        // the number of the latest round that has succeeded
	notBefore time.Time     // the earliest start of the next round
	ended     chan struct{} // closed and replaced whenever a round ends
}

// await reports whether a round has succeeded before ctx ended.
func (r *rounds) await(ctx context.Context, check func(context.Context) bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended == nil {
		r.ended = make(chan struct{})
	}
	needed := r.begun + 1
	for r.passed < needed && ctx.Err() == nil {
		if !time.Now().Before(r.notBefore) {
			r.begun++
			r.notBefore = time.Now().Add(overlapAfter)
			go r.run(ctx, r.begun, check)
		}
		ended := r.ended
		pause := time.Until(r.notBefore)
		r.mu.Unlock()
		timing.SleepOrWake(ctx, pause, ended)
		r.mu.Lock()
	}
	return r.passed >= needed
}

func (r *rounds) run(ctx context.Context, number uint64, check func(context.Context) bool) {
	hasPassed := check(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	if hasPassed {
		r.passed = max(r.passed, number)
	}
	if number == r.begun && (hasPassed || ctx.Err() != nil) { // a check that fails at once is not repeated at once
		r.notBefore = time.Time{}
	}
	close(r.ended)
	r.ended = make(chan struct{})
}
