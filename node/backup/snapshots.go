package backup

import (
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/persistence/store"
)

const (
	// maxHeld bounds the backups for which a node holds snapshots.
	maxHeld = 4
	// holdFor is how long snapshots outlive the last call for their backup. They keep the
	// store from freeing space, and the node that asked may be gone.
	holdFor = time.Minute
)

var errSnapshotGone = backend.Refuse(backend.ErrNotFound, "A node has lost its snapshot for the backup.")

// snapshots are those that this node holds, by backup and shard.
type snapshots struct {
	mu     sync.RWMutex // held for reading while a snapshot is read
	held   map[uint64]*held
	closed bool
}

type held struct {
	shards map[ids.Shard]*store.Moment
	expiry *time.Timer
}

// take makes a snapshot of a shard, in place of any that the backup has.
func (s *snapshots) take(from *store.Store, backup uint64, shard ids.Shard) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.held[backup]
	switch {
	case s.closed:
		return errStopping
	case h == nil && len(s.held) >= maxHeld:
		return backend.Refuse(backend.ErrBusy, "The cluster is making %d backups: try again later.", maxHeld)
	case h == nil:
		h = &held{map[ids.Shard]*store.Moment{}, time.AfterFunc(holdFor, func() { s.release(backup) })}
		s.held[backup] = h
	}
	moment, err := from.Moment()
	if err != nil {
		return err
	}
	old := h.shards[shard]
	if h.shards[shard] = moment; old != nil {
		return old.Close()
	}
	return nil
}

// read calls f with a snapshot.
func (s *snapshots) read(backup uint64, shard ids.Shard, f func(scanner) error) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	h := s.held[backup]
	if h == nil || h.shards[shard] == nil {
		return errSnapshotGone
	}
	return f(h.shards[shard])
}

// renew holds the snapshots of a backup for another holdFor.
func (s *snapshots) renew(backup uint64) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if h := s.held[backup]; h != nil {
		h.expiry.Reset(holdFor)
	}
}

func (s *snapshots) release(backup uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseLocked(backup)
}

func (s *snapshots) releaseLocked(backup uint64) {
	h := s.held[backup]
	if h == nil {
		return
	}
	h.expiry.Stop()
	for _, moment := range h.shards {
		_ = moment.Close() // it was only read
	}
	delete(s.held, backup)
}

// close releases all and takes no more.
func (s *snapshots) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for backup := range s.held {
		s.releaseLocked(backup)
	}
}
