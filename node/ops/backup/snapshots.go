package backup

import (
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

const (
	// maxHeld is the maximum number of backups for which a node holds snapshots at the same time.
	maxHeld = 4
	// snapshotLifetime is how long a node keeps the store snapshots for a backup unless they are renewed. The node
	// that runs the backup may have crashed, and snapshots that never expired would prevent the store from
	// freeing space.
	snapshotLifetime = time.Minute
)

var errSnapshotGone = api.Refuse(api.ErrNotFound, "A node no longer has the snapshot that it took for this backup.")

// snapshots tracks the store snapshots that this node holds, by backup ID and shard.
type snapshots struct {
	mu     sync.RWMutex // held for reading while a snapshot is read
	held   map[uint64]*backupSnapshots
	closed bool
}

// backupSnapshots contains the snapshots of one backup, and the timer that releases them.
type backupSnapshots struct {
	shards map[ids.Shard]*store.Moment
	expiry *time.Timer

	reading sync.Mutex  // guards reader
	reader  shardReader // a backup reads one shard after another
}

// take creates a snapshot of a shard for a backup, replacing any earlier snapshot of that shard for the
// same backup. It returns api.ErrBusy if the node is stopping or already holds snapshots for
// maxHeld other backups.
func (s *snapshots) take(from *store.Store, backup uint64, shard ids.Shard) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.held[backup]
	switch {
	case s.closed:
		return errStopping
	case h == nil && len(s.held) >= maxHeld:
		return api.Refuse(api.ErrBusy, "The cluster has reached its limit of %d concurrent backups. Try again later.", maxHeld)
	case h == nil:
		h = &backupSnapshots{shards: map[ids.Shard]*store.Moment{}, expiry: time.AfterFunc(snapshotLifetime, func() { s.release(backup) })}
		s.held[backup] = h
	}
	moment, err := from.Moment()
	if err != nil {
		return err
	}
	old := h.shards[shard]
	h.shards[shard] = moment
	if old != nil {
		return old.Close()
	}
	return nil
}

// read calls f with a reader of the snapshot that a backup holds for a shard. It returns errSnapshotGone if the
// snapshot does not exist.
func (s *snapshots) read(backup uint64, shard ids.Shard, ring *seal.Ring, f func(*shardReader) error) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	h := s.held[backup]
	if h == nil || h.shards[shard] == nil {
		return errSnapshotGone
	}
	h.reading.Lock()
	defer h.reading.Unlock()
	if err := h.reader.use(h.shards[shard], shard, ring); err != nil {
		return err
	}
	return f(&h.reader)
}

// renew restarts the expiry timer of a backup's snapshots, so that they are kept for another snapshotLifetime.
func (s *snapshots) renew(backup uint64) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if h := s.held[backup]; h != nil {
		h.expiry.Reset(snapshotLifetime)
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
		_ = moment.Close() // the error does not matter, because the snapshot was only read
	}
	delete(s.held, backup)
}

// close releases all snapshots, and makes later calls of take fail.
func (s *snapshots) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for backup := range s.held {
		s.releaseLocked(backup)
	}
}
