package owner

import (
	"context"
	"math"
	"sync"

	"golang.org/x/sync/semaphore"
)

// KeyLocks is a set of locks, one for each key. A key uses memory only while its lock is held or awaited.
// The zero value is ready to use.
type KeyLocks[K comparable] struct {
	mu      sync.Mutex // guards entries and their users
	entries map[K]*entry
}

// entry is the lock of one key.
type entry struct {
	held  *semaphore.Weighted // Lock takes all of it, and Share one unit
	users int                 // number of goroutines that hold or wait for the lock
}

// Lock waits until the key is free, and locks it. The caller must make all writes with the returned context,
// which keeps the key locked until those writes have finished. The caller must call unlock when it is done,
// or when it stops waiting for its writes. Further calls of unlock do nothing.
//
// A key can stay locked for as long as its shard has no majority. If ctx ends while Lock is waiting, it
// returns the error of ctx, and the key is not locked for the caller.
func (s *KeyLocks[K]) Lock(ctx context.Context, key K) (locked context.Context, unlock func(), err error) {
	return s.acquire(ctx, key, wholeLock)
}

// Share is like Lock, but excludes only the callers of Lock. It is for changes that depend on a record without
// modifying it. Callers are served in order, so sharing a key cannot delay a call of Lock indefinitely.
func (s *KeyLocks[K]) Share(ctx context.Context, key K) (locked context.Context, unlock func(), err error) {
	return s.acquire(ctx, key, 1)
}

// wholeLock is the weight of an exclusive lock.
const wholeLock = math.MaxInt64

func (s *KeyLocks[K]) acquire(ctx context.Context, key K, weight int64) (locked context.Context, unlock func(), err error) {
	s.mu.Lock()
	if s.entries == nil {
		s.entries = map[K]*entry{}
	}
	e := s.entries[key]
	if e == nil {
		e = &entry{held: semaphore.NewWeighted(wholeLock)}
		s.entries[key] = e
	}
	e.users++
	s.mu.Unlock()

	err = e.take(ctx, weight)
	if err != nil {
		s.leave(key, e)
		return ctx, nil, err
	}
	h := &hold{references: 1, free: func() {
		e.held.Release(weight)
		s.leave(key, e)
	}}
	return Retaining(ctx, h), sync.OnceFunc(h.release), nil
}

// take acquires the lock. It takes a free lock even if ctx has ended, so that the clean-up after a cancelled
// request can run.
func (e *entry) take(ctx context.Context, weight int64) error {
	if e.held.TryAcquire(weight) {
		return nil
	}
	return e.held.Acquire(ctx, weight)
}

// leave notes that a goroutine no longer holds or awaits the key's lock.
func (s *KeyLocks[K]) leave(key K, e *entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e.users--
	if e.users == 0 {
		delete(s.entries, key)
	}
}

// Len returns the number of keys whose lock is held or awaited.
func (s *KeyLocks[K]) Len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.entries)
}

// hold is one acquisition of a lock. It frees the lock when its last reference is released.
type hold struct {
	free func()

	mu         sync.Mutex
	references int // the caller of Lock, and each unfinished write
}

// Retain keeps the key locked until the returned function is called. If the lock has already been
// freed, Retain does not acquire it again. It implements Resource.
func (h *hold) Retain() (release func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.references == 0 {
		return func() {}
	}
	h.references++
	return h.release
}

func (h *hold) release() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.references--
	if h.references == 0 {
		h.free()
	}
}
