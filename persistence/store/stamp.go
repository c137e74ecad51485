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

// Pebble takes a log that is cut off or missing for one that ended there. Stamps show the
// difference. A stamp is a number that rises: a synced write carries it into the database, and
// only then is it copied to a file beside it. So no crash leaves the file ahead of the database,
// and neither does a release that knows no stamps. If it is ahead, synced writes are gone.

const (
	stampFile  = "WRITTEN"
	stampEvery = time.Second
)

var stampKey = []byte("\x00written")

type stamps struct {
	fs   vfs.FS
	path string

	due    atomic.Bool // the next synced write carries a stamp
	last   uint64      // in the database; it belongs to the write that claimed due
	synced chan uint64 // a stamp for the file
}

func newStamps(o Options) *stamps {
	s := &stamps{fs: o.FS, path: o.FS.PathJoin(o.Dir, stampFile), synced: make(chan uint64, 1)}
	s.due.Store(true)
	return s
}

// claim reports that the caller's write is to carry the next stamp.
func (s *stamps) claim() bool { return s.due.Load() && s.due.CompareAndSwap(true, false) }

// applyStamped commits a batch with the next stamp, and syncs.
func (s *Store) applyStamped(b *pebble.Batch) error {
	s.stamps.last++
	err := b.Set(stampKey, binary.BigEndian.AppendUint64(nil, s.stamps.last), nil)
	if err == nil {
		err = s.db.Apply(b, pebble.Sync)
	}
	if err != nil {
		s.stamps.due.Store(true)
		return fmt.Errorf("applying %d writes: %w", b.Count(), err)
	}
	s.stamps.synced <- s.stamps.last
	return nil
}

// keepStamps copies stamps to the file, off the path of writes, until Close.
func (s *Store) keepStamps() {
	for {
		select {
		case stamp := <-s.stamps.synced:
			if s.gate.enter() != nil {
				return
			}
			s.saveStamp(proof{stamp: stamp})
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

// closeDB closes the database behind a stamp that covers all writes. It writes none to a
// full or failed disk.
func (s *Store) closeDB() error {
	if s.space.refuses() || s.broken() != nil {
		return s.db.Close()
	}
	s.stamps.last++
	err := s.db.Set(stampKey, binary.BigEndian.AppendUint64(nil, s.stamps.last), pebble.Sync)
	if err = errors.Join(err, s.db.Close()); err != nil {
		return err
	}
	p := proof{stamp: s.stamps.last}
	if desc, err := pebble.Peek(s.stamps.fs.PathDir(s.stamps.path), s.stamps.fs); err == nil {
		if info, err := s.stamps.fs.Stat(desc.ManifestFilename); err == nil {
			p.manifest, p.size = s.stamps.fs.PathBase(desc.ManifestFilename), info.Size()
		}
	}
	s.saveStamp(p)
	return nil
}

// proof is the content of the file. After a Close it also has the size of the manifest:
// Pebble takes one that is cut off for whole too, and deletes the tables that it does not name.
type proof struct {
	stamp    uint64
	manifest string
	size     int64
}

// saveStamp needs no sync and may fail: an older file, or none, only proves less.
func (s *Store) saveStamp(p proof) {
	fs, next := s.stamps.fs, s.stamps.path+".new"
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
		s.log.Debug("store: the stamp was not saved", "err", err.Error())
	}
}

// load returns as much of the file as can be read.
func (s *stamps) load() (p proof) {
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
		return 0, fmt.Errorf("reading the stamp: %w", err)
	}
	defer closer.Close()
	if len(value) != 8 {
		return 0, fmt.Errorf("%w: a stamp of %d bytes", ErrVersion, len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}

// checkStamp refuses data that has lost synced writes. It opens the database read-only, so
// that a log which is put back afterwards still counts.
func (s *Store) checkStamp(o Options) error {
	want := s.stamps.load()
	if want.stamp == 0 {
		return nil
	}
	db, err := s.openReadOnly(o, want)
	if err != nil {
		return err
	}
	return db.Close()
}

// openReadOnly opens the database, unless it has less than want proves.
func (s *Store) openReadOnly(o Options, want proof) (*pebble.DB, error) {
	if info, err := o.FS.Stat(o.FS.PathJoin(o.Dir, want.manifest)); err == nil && info.Size() < want.size {
		return nil, damaged(fmt.Sprintf("the file %s is cut off", want.manifest))
	}
	p := o.pebble(o.FS, pebbleLogger{o.Logger, s.fail}, s.listener())
	p.Lock, p.ReadOnly, p.DisableTableStats = s.lock, true, true
	db, err := pebble.Open(o.Dir, p)
	if err != nil {
		return nil, markMissingFile(err)
	}
	have, err := readStamp(db)
	if err == nil && have < want.stamp {
		damage := damaged("acknowledged writes are missing, because a file *.log was cut off or deleted")
		damage.Cure += ". A single node can also go on without those writes: delete " + s.stamps.path
		err = damage
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}
