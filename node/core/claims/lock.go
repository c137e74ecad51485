package claims

import (
	"context"
	"crypto/rand"
	"maps"
	"sync"
	"time"

	"dormouse/actors/nodeenv"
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
	// Holder and Shared are set by [Service.Lock]. The holders of a shared lock do not exclude each other.
	Holder string `json:"holder"`
	Shared bool   `json:"shared,omitempty"`
}

// Shard implements owner.Args.
func (Lock) Shard(*nodeenv.Base) ids.Shard { return ids.System }

type lockResult struct {
	Granted bool        `json:"granted,omitempty"`
	Mark    system.Mark `json:"mark,omitempty"`
}

var (
	lockResource = owner.New("lockResource", owner.Again,
		func(s *Service, _ context.Context, _ owner.Here, l *Lock) (lockResult, error) {
			isGranted := s.leases.take(l)
			if !isGranted || l.Shared {
				return lockResult{Granted: isGranted}, nil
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

// Lock locks a resource in the cluster. The caller must call unlock unless there is an error.
//
// If isRequired is true, the caller is the only holder, and this node's replica of the system group contains the changes
// of the previous holders. Otherwise the caller only wants to stay out of the way of such holders: it shares the lock
// with others like it, and Lock succeeds even without the leader.
func (s *Service) Lock(ctx context.Context, l Lock, isRequired bool) (unlock func(), err error) {
	lockHere := s.turns.Share
	if isRequired {
		lockHere = s.turns.Lock
	}
	_, unlockHere, err := lockHere(ctx, l.Key)
	if err != nil || !s.isShared() {
		return unlockHere, err
	}
	l.Holder, l.Shared = rand.Text(), !isRequired
	unlockAtLeader := func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaderTimeout)
		defer cancel()
		_ = unlockResource.Do(ctx, s, l) // after an error, the lock ends with maxLockTime
	}
	unlock = func() {
		unlockAtLeader()
		unlockHere()
	}
	if !isRequired {
		err = s.tryLockAtLeader(ctx, l)
		if err != nil {
			go unlockAtLeader() // the call may have arrived, but the request must not wait for the leader again
			return unlockHere, nil
		}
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

// tryLockAtLeader waits for the lock for at most maxOptionalWait. It returns an error if the leader has not responded.
func (s *Service) tryLockAtLeader(ctx context.Context, l Lock) error {
	for end := time.Now().Add(maxOptionalWait); time.Now().Before(end); {
		callCtx, cancel := context.WithTimeout(ctx, leaderTimeout)
		result, err := lockResource.Call(callCtx, s, l)
		cancel()
		if err != nil || result.Granted || !timing.Sleep(ctx, pollInterval) {
			return err
		}
	}
	return nil
}

// leaseTable holds the locks of all nodes at the leader. The zero value is ready to use.
type leaseTable struct {
	mu       sync.Mutex
	byHolder map[string]lease
}

type lease struct {
	key      string
	isShared bool
	until    time.Time
}

// take reports whether the holder has the lock. An exclusive lock that has to wait only for shared ones is reserved,
// so that further shared ones cannot delay it indefinitely.
func (t *leaseTable) take(l *Lock) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(t.byHolder, func(_ string, held lease) bool { return !now.Before(held.until) })
	hasSharers := false
	for holder, held := range t.byHolder {
		if held.key != l.Key || holder == l.Holder {
			continue
		}
		if !held.isShared {
			return false
		}
		hasSharers = true
	}
	if t.byHolder == nil {
		t.byHolder = map[string]lease{}
	}
	t.byHolder[l.Holder] = lease{l.Key, l.Shared, now.Add(maxLockTime)}
	return l.Shared || !hasSharers
}

func (t *leaseTable) release(l *Lock) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.byHolder, l.Holder)
}
