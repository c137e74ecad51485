package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// Opening a database for writing replays its logs, and deletes every table that the manifest does not list. The
// checks in this file run first, and change nothing, so an operator can still put a file back or salvage the data.

// preflight returns an error if the store must not be opened. Otherwise it waits until the disk has room for a start.
func (s *Store) preflight(o Options) error {
	files, err := s.checkRecordFiles(o)
	if err != nil {
		return err
	}
	var tables map[uint64][]pebble.SSTableInfo
	if files.manifest != "" {
		// A missing table can also mean that the manifest is outdated, unless its length is known.
		s.toleratesLostTables = o.HasReplicas && s.guard.synced.list.of(files.manifest) > 0
		db, err := s.openReadOnly(o)
		if err != nil {
			return err
		}
		tables = listedTables(db)
		err = readStartRecords(db, o.HasReplicas)
		if err == nil && o.Admit != nil {
			err = o.Admit(preview{s.viewOf(db)})
		}
		err = errors.Join(err, db.Close())
		if err != nil {
			return err
		}
	}
	err = s.awaitRoom(o, files.logBytes+roomForManifest)
	if err != nil || !s.toleratesLostTables {
		return err
	}
	return s.suspectLostTables(tables)
}

// preview implements Records for a database that is not open for writing yet.
type preview struct{ view view }

func (u preview) Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	return getFrom(u.view, shard, class, key, dst)
}

func (u preview) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return scan(u.view, shard, class, from, to, reverse, f)
}

// suspectLostTables schedules the inspection of the tables that have the wrong size. It puts an empty file in the
// place of a missing one, because Pebble could otherwise not list its tables.
func (s *Store) suspectLostTables(files map[uint64][]pebble.SSTableInfo) error {
	for number, tables := range files {
		path := s.options.path(tableName(number))
		info, err := s.disk.Stat(path)
		if err != nil || !tables[0].Virtual && info.Size() != int64(tables[0].Size) {
			s.findings.suspect(tableName(number))
		}
		if errors.Is(err, fs.ErrNotExist) {
			err = writeFile(s.disk, path, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// loadSynced returns the lengths that the files SYNCED and WRITTEN record.
func (s *Store) loadSynced(o Options) syncedLengths {
	content, _ := o.readFile(syncedFile) // earlier releases do not write it
	synced := parseSynced(content)
	if closed := s.stamps.load(); closed.size > synced.of(closed.manifest) && strings.HasPrefix(closed.manifest, manifestPrefix) {
		synced = synced.with(syncedLength{closed.manifest, closed.size})
	}
	return synced
}

// checkRecordFiles returns ErrDamaged unless the manifest and all needed logs are present and intact.
func (s *Store) checkRecordFiles(o Options) (recordFiles, error) {
	synced := s.loadSynced(o)
	files, err := inspectRecordFiles(o, synced)
	if err != nil {
		return files, err
	}
	names, err := o.FS.List(o.Dir)
	if err != nil {
		return files, err
	}
	if files.manifest == "" {
		if slices.ContainsFunc(names, holdsRecords) || slices.Contains(names, stampFile) {
			return files, damaged("the file marker.manifest.* is missing")
		}
		return files, nil
	}
	d, isDamaged := files.firstDamage()
	switch {
	case !isDamaged:
	case d.File == files.manifest:
		return files, damaged(d.String())
	default:
		return files, lostWrites(d.String())
	}
	s.guard.synced.list = synced
	return files, nil
}

func lostWrites(why string) error { return damaged("acknowledged writes are missing, because " + why) }

// openReadOnly opens the database read-only. It returns ErrDamaged if the database is older than its stamp file shows.
func (s *Store) openReadOnly(o Options) (*pebble.DB, error) {
	p := o.pebble(readingAhead{o.FS, &s.ahead}, pebbleLogger{o.Logger, s.fail}, s.listener())
	p.Lock = s.lock
	p.ReadOnly = true
	p.DisableTableStats = true
	p.DisableConsistencyCheck = s.toleratesLostTables
	db, err := pebble.Open(o.Dir, p)
	if err != nil {
		return nil, explainFailedOpen(err)
	}
	have, err := readStamp(db)
	if err == nil && have < s.stamps.load().stamp {
		err = lostWrites("a *.log file was truncated or deleted")
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// explainFailedOpen returns ErrDamaged unless the operating system has kept Pebble from reading the files.
func explainFailedOpen(err error) error {
	errno, isSystemError := errors.AsType[syscall.Errno](err)
	if isSystemError && errno != syscall.ENOENT {
		return err
	}
	return damaged(firstLine(err))
}

// maxStartBytes limits what readStartRecords reads of each class.
const maxStartBytes = 8 << 20

// readStartRecords reads the records without which no node can start.
func readStartRecords(db *pebble.DB, hasReplicas bool) error {
	spans := []keySpan{spanOfClass(ids.System, wire.ClassMeta)}
	for _, class := range []wire.Class{0, wire.ClassNode, wire.ClassRaft, wire.ClassLog} {
		spans = append(spans, keySpan{[]byte{byte(class)}, []byte{byte(class) + 1}})
	}
	if !hasReplicas { // a member repairs these while it runs
		spans = append(spans, spanOfClass(ids.System, wire.ClassTenant), spanOfClass(ids.System, wire.ClassUser))
	}
	for _, span := range spans {
		it, err := db.NewIter(&pebble.IterOptions{LowerBound: span.from, UpperBound: span.to})
		if err != nil {
			return err
		}
		read := 0
		err = walk(it, false, func(key, value []byte) bool {
			read += len(key) + len(value)
			return read < maxStartBytes
		})
		closeErr := it.Close()
		err = cmp.Or(err, closeErr)
		if err != nil {
			return err
		}
	}
	return nil
}

// roomForManifest is what a start needs besides the tables into which it turns the logs.
const roomForManifest = 256 << 10

// awaitRoom waits until the disk has so many bytes free, or until Options.Context ends.
func (s *Store) awaitRoom(o Options, needed int64) error {
	hasRoom := func() bool {
		available, isKnown := s.space.usage()
		return !isKnown || available >= needed
	}
	if !hasRoom() {
		s.ballast.free()
	}
	if !hasRoom() {
		s.log.Error("store: the disk is full; the node will start as soon as space is freed", "dir", o.Dir, "needed", needed)
	}
	for !hasRoom() {
		timing.Sleep(o.Context, measureEvery)
		if o.Context.Err() != nil {
			return fmt.Errorf("%w: %w", ErrFull, o.Context.Err())
		}
	}
	return nil
}

// withoutOptionsFile shows Pebble an empty OPTIONS file. That file holds no data, has no checksum, and is written
// again at each start, so its damage should not prevent one.
type withoutOptionsFile struct{ vfs.FS }

func (w withoutOptionsFile) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	if strings.HasPrefix(w.PathBase(name), optionsPrefix) {
		return vfs.NewMemFile(nil), nil
	}
	return w.FS.Open(name, options...)
}

// Unwrap returns the underlying file system, as vfs.Root requires.
func (w withoutOptionsFile) Unwrap() vfs.FS { return w.FS }
