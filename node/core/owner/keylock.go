package owner

import (
	"context"
	"sync"
)

// KeyLocks is a set of locks, one for each key. A key uses memory only while its lock is held or awaited.
// The zero value is ready to use.
type KeyLocks[K comparable] struct {
	mu      sync.Mutex // guards entries and their users
	entries map[K]*entry
}

// entry is the lock of one key.
type entry struct {
	taken chan struct{} // has one element while the lock is held
	users int           // number of goroutines that hold or wait for the lock
}

// Lock waits until the key is free, and locks it. The caller must make all writes with the returned context,
// which keeps the key locked until those writes have finished. The caller must call unlock when it is done,
// or when it stops waiting for its writes. Further calls of unlock do nothing.
//
// A key can stay locked for as long as its shard has no majority. If ctx ends while Lock is waiting, it
// returns the error of ctx, and the key is not locked for the caller.
func (s *KeyLocks[K]) Lock(ctx context.Context, key K) (locked context.Context, unlock func(), err error) {
	s.mu.Lock()
	if s.entries == nil {
		s.entries = map[K]*entry{}
	}
	e := s.entries[key]
	if e == nil {
		e = &entry{taken: make(chan struct{}, 1)}
		s.entries[key] = e
	}
	e.users++
	s.mu.Unlock()

	err = e.take(ctx)
	if err != nil {
		s.leave(key, e)
		return ctx, nil, err
	}
	h := &hold{references: 1, free: func() {
		<-e.taken
		s.leave(key, e)
	}}
	return Retaining(ctx, h), sync.OnceFunc(h.release), nil
}

// take acquires the lock. It takes a free lock even if ctx has ended, so that the clean-up after a cancelled
// request does not depend on the random choice of a select statement.
func (e *entry) take(ctx context.Context) error {
	select {
	case e.taken <- struct{}{}:
		return nil
	default:
	}
	select {
	case e.taken <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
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
