package store

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"
)

// ErrNoData indicates that a data directory does not exist or contains no files of a store.
var ErrNoData = errors.New("the directory has no data")

// Verify checks the integrity of a store that no process has open, by reading all of its data. It writes
// nothing. If the data is intact, Verify calls the function read, which may use only the store's Get and Scan
// methods.
//
// The result free is the available disk space in bytes, or -1 if it is unknown. The error is ErrNoData,
// ErrLocked, ErrVersion or ErrDamaged, or comes from the function read or from the file system.
func Verify(dir string, read func(*Store) error) (free int64, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !slices.ContainsFunc(entries, isDataFile) {
		return -1, ErrNoData
	}
	if err != nil {
		return -1, err
	}
	free = -1
	if usage, err := vfs.Default.GetDiskUsage(dir); err == nil {
		free = int64(min(usage.AvailBytes, 1<<62))
	}
	if isLocked(dir) {
		return free, ErrLocked
	}
	o := Options{Dir: dir, FS: lockless{vfs.Default}}.withDefaults()
	s := newStore(o)
	_, err = s.checkRecordFiles(o)
	if err != nil {
		return free, err
	}
	s.db, err = s.openReadOnly(o)
	if err != nil {
		return free, explainDamage(err)
	}
	err = s.verifyTables()
	if err == nil {
		err = read(s)
	}
	return free, errors.Join(explainDamage(err), s.db.Close())
}

// verifyTables returns ErrDamaged if a table is damaged, or if a repair is unfinished.
func (s *Store) verifyTables() error {
	i := s.newInspection()
	files := listedTables(s.db)
	for _, number := range slices.Sorted(maps.Keys(files)) {
		damage, err := i.inspect(files[number])
		if err != nil {
			return err
		}
		if len(damage) > 0 {
			return damage[0].Err()
		}
	}
	err := s.loadHoles(s.db)
	if err != nil {
		return err
	}
	if holes := s.Health().Holes; len(holes) > 0 {
		return holes[0].Err()
	}
	return s.db.CheckLevels(nil)
}

func isDataFile(e fs.DirEntry) bool {
	return e.Name() == stampFile || strings.HasPrefix(e.Name(), "MANIFEST-") || filepath.Ext(e.Name()) == ".sst"
}

// isLocked reports whether another process has the store in dir open.
func isLocked(dir string) bool {
	f, err := os.Open(filepath.Join(dir, "LOCK"))
	if err != nil {
		return false // Pebble creates the file before locking it, so no file means no lock
	}
	defer f.Close()
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	return unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

// lockless is a file system whose Lock method does nothing. Taking the real lock would rewrite the lock
// file and prevent a node from starting during the verification.
type lockless struct{ vfs.FS }

func (lockless) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }
