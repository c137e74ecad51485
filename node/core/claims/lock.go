package claims

import (
	"context"
	"crypto/rand"
	"maps"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

const (
	// maxLockTime is how long a lock lasts at the leader if its holder does not release it, for example after a crash.
	maxLockTime = 35 * time.Second
	// maxOptionalWait is how long a change that can do without the lock waits for another node to release it.
	maxOptionalWait = 5 * time.Second
)

// Lock names a resource that a request is about to change.
type Lock struct {
	Key string `json:"key"`
	// Tenant is the tenant whose users and definitions the holder needs to see in their latest state.
	Tenant string `json:"tenant"`
	// Holder is set by [Service.Lock].
	Holder string `json:"holder"`
}

// Shard implements owner.Args.
func (Lock) Shard(*endpoint.Env) ids.Shard { return ids.System }

type lockResult struct {
	Granted bool        `json:"granted,omitempty"`
	Mark    system.Mark `json:"mark,omitempty"`
}

var (
	lockResource = owner.New("lockResource", owner.Again,
		func(s *Service, _ context.Context, _ owner.Here, l *Lock) (lockResult, error) {
			if !s.leases.take(l) {
				return lockResult{}, nil
			}
			mark, err := s.group.Mark(system.NodeIn(l.Tenant))
			return lockResult{true, mark}, err
		})
	unlockResource = owner.NewVoid("unlockResource", owner.Again,
		func(s *Service, _ context.Context, _ owner.Here, l *Lock) error {
			s.leases.release(l)
			return nil
		})
)

// Lock waits until no other request in the cluster holds the lock. The caller must call unlock unless there is an error.
//
// If isRequired is true, this node's replica of the system group then contains the changes of the previous holders.
// Otherwise the caller only wants to stay out of the way of such holders, and Lock succeeds even without the leader.
func (s *Service) Lock(ctx context.Context, l Lock, isRequired bool) (unlock func(), err error) {
	_, unlockHere, err := s.turns.Lock(ctx, l.Key)
	if err != nil || !s.isShared() {
		return unlockHere, err
	}
	l.Holder = rand.Text()
	unlock = func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaderTimeout)
		defer cancel()
		_ = unlockResource.Do(ctx, s, l) // after an error, the lock ends with maxLockTime
		unlockHere()
	}
	if !isRequired {
		s.tryLockAtLeader(ctx, l)
		return unlock, nil
	}
	err = s.lockAtLeader(ctx, l)
	if err != nil {
		unlock()
		return nil, err
	}
	return unlock, nil
}

func (s *Service) lockAtLeader(ctx context.Context, l Lock) error {
	for {
		result, err := lockResource.Call(ctx, s, l)
		if err != nil {
			return err
		}
		if result.Granted {
			s.group.Await(ctx, result.Mark)
			if !s.group.HasReached(result.Mark) {
				return api.Refuse(api.ErrBusy, "This node has not received the latest changes yet. Try again.")
			}
			return nil
		}
		if !timing.Sleep(ctx, pollInterval) {
			return api.Refuse(api.ErrBusy, "Another request is changing this resource. Try again.")
		}
	}
}

func (s *Service) tryLockAtLeader(ctx context.Context, l Lock) {
	for end := time.Now().Add(maxOptionalWait); time.Now().Before(end); {
		callCtx, cancel := context.WithTimeout(ctx, leaderTimeout)
		result, err := lockResource.Call(callCtx, s, l)
		cancel()
		if err != nil || result.Granted || !timing.Sleep(ctx, pollInterval) {
			return
		}
	}
}

// leaseTable holds the locks of all nodes at the leader. The zero value is ready to use.
type leaseTable struct {
	mu    sync.Mutex
	byKey map[string]lease
}

type lease struct {
	holder string
	until  time.Time
}

// take reports whether the lock was free, or its holder has it already.
func (t *leaseTable) take(l *Lock) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(t.byKey, func(_ string, held lease) bool { return !now.Before(held.until) })
	held, isHeld := t.byKey[l.Key]
	if isHeld && held.holder != l.Holder {
		return false
	}
	if t.byKey == nil {
		t.byKey = map[string]lease{}
	}
	t.byKey[l.Key] = lease{l.Holder, now.Add(maxLockTime)}
	return true
}

func (t *leaseTable) release(l *Lock) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byKey[l.Key].holder == l.Holder {
		delete(t.byKey, l.Key)
	}
}
