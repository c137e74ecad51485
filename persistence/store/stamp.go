package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Pebble cannot tell a truncated or missing write-ahead log from one that simply ended there. Stamps
// detect such a loss. A stamp is an increasing number that is first written to the database as part of
// a synced write, and only then copied to a separate file. Neither a crash nor an older release without
// stamps can leave the file ahead of the database. If the file is ahead, synced writes have been lost.

const (
	stampFile  = "WRITTEN"
	stampEvery = time.Second
)

var stampKey = []byte("\x00written")

type stamps struct {
	fs   vfs.FS
	path string

	due    atomic.Bool // the next synced write should carry a new stamp
	last   uint64      // the last stamp in the database; only the write that claimed due may use it
	synced chan uint64 // passes a synced stamp to the goroutine that writes the file
}

func newStamps(o Options) *stamps {
	s := &stamps{fs: o.FS, path: o.FS.PathJoin(o.Dir, stampFile), synced: make(chan uint64, 1)}
	s.due.Store(true)
	return s
}

// claim reports whether the caller must add the next stamp to its write. A stamp is an increasing number that
// is periodically written to the database and then to a separate file, to detect lost writes. When a stamp is
// due, claim returns true to exactly one caller.
func (s *stamps) claim() bool { return s.due.Load() && s.due.CompareAndSwap(true, false) }

// applyStamped commits the batch with a sync, after adding the next stamp to it. A stamp is an increasing
// number that is later used to detect lost writes.
func (s *Store) applyStamped(b *pebble.Batch) error {
	s.stamps.last++
	err := b.Set(stampKey, binary.BigEndian.AppendUint64(nil, s.stamps.last), nil)
	if err == nil { // Salvage needs this record, and then has a second copy in the log
		err = b.Set(recordKey, record{s.shards, s.key}.append(nil), nil)
	}
	if err == nil {
		err = s.db.Apply(b, pebble.Sync)
	}
	if err != nil {
		s.stamps.due.Store(true)
		return fmt.Errorf("cannot apply %d writes: %w", b.Count(), err)
	}
	s.stamps.synced <- s.stamps.last
	return nil
}

// keepStamps copies each stamp (a counter used to detect lost writes) to a separate file once the stamp has
// been synced to the database. It runs in its own goroutine until the store is closed, so that writes do not
// wait for the file.
func (s *Store) keepStamps() {
	for {
		select {
		case stamp := <-s.stamps.synced:
			if s.gate.enter() != nil {
				return
			}
			s.saveStamp(stampRecord{stamp: stamp})
			s.guard.synced.persist()
			s.gate.leave()
		case <-s.quit:
			return
		}
		select {
		case <-time.After(stampEvery):
			s.stamps.due.Store(true)
		case <-s.quit:
			return
		}
	}
}

// closeDB closes the database. It first writes a final stamp (a counter used to detect lost writes), so that
// the next start can verify that all writes survived. If the disk is full or has failed, it skips the stamp.
func (s *Store) closeDB() error {
	defer s.guard.synced.close()
	if s.space.refuses() || s.broken() != nil {
		return s.db.Close()
	}
	s.rewriteRecord(pebble.NoSync)
	s.stamps.last++
	err := s.db.Set(stampKey, binary.BigEndian.AppendUint64(nil, s.stamps.last), pebble.Sync)
	if err = errors.Join(err, s.db.Close()); err != nil {
		return err
	}
	p := stampRecord{stamp: s.stamps.last}
	if desc, err := pebble.Peek(s.stamps.fs.PathDir(s.stamps.path), s.stamps.fs); err == nil {
		if info, err := s.stamps.fs.Stat(desc.ManifestFilename); err == nil {
			p.manifest = s.stamps.fs.PathBase(desc.ManifestFilename)
			p.size = info.Size()
		}
	}
	s.saveStamp(p)
	return nil
}

// stampRecord is the content of the stamp file, which records how far the database had been written, so that lost
// writes can be detected at the next start.
//
// After a clean Close, it also records the size of Pebble's manifest. Pebble itself would accept a truncated
// manifest as complete, and delete the tables that the manifest no longer lists.
type stampRecord struct {
	stamp    uint64
	manifest string
	size     int64
}

// saveStamp writes the stamp file, with which the next start checks the database for lost writes. It does not
// sync and only logs errors, because an outdated or missing file merely makes that check weaker.
func (s *Store) saveStamp(p stampRecord) {
	fs := s.stamps.fs
	next := s.stamps.path + ".new"
	f, err := fs.Create(next, vfs.WriteCategoryUnspecified)
	if err == nil {
		text := fmt.Appendf(nil, "stamp %d\n", p.stamp)
		if p.manifest != "" {
			text = fmt.Appendf(text, "%s %d\n", p.manifest, p.size)
		}
		_, err = f.Write(text)
		err = errors.Join(err, f.Close())
	}
	if err == nil {
		err = fs.Rename(next, s.stamps.path)
	}
	if err != nil {
		s.log.Debug("store: cannot save the stamp file, which is used to detect lost writes", "err", err.Error())
	}
}

// load reads the stamp file, which records how far the database had been written. Fields that are missing or
// unreadable are left zero.
func (s *stamps) load() (p stampRecord) {
	f, err := s.fs.Open(s.path)
	if err != nil {
		return p
	}
	defer f.Close()
	_, _ = fmt.Fscanf(io.LimitReader(f, 128), "stamp %d\n%s %d\n", &p.stamp, &p.manifest, &p.size)
	return p
}

func readStamp(db *pebble.DB) (uint64, error) {
	value, closer, err := db.Get(stampKey)
	if errors.Is(err, pebble.ErrNotFound) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("cannot read the stamp that detects lost writes: %w", err)
	}
	defer closer.Close()
	if len(value) != 8 {
		return 0, fmt.Errorf("%w: the stamp record has an invalid length of %d bytes", ErrVersion, len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}
