package store

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"
)

// ErrNoData says that a directory is missing, or has no file of a store.
var ErrNoData = errors.New("store: the directory has no data")

// Verify reads all data of a store that no process has open, and writes nothing. If the data is
// whole, it calls read, which may only Get and Scan. free is the room on the disk in bytes, -1 if
// that is not known. Errors: ErrNoData, ErrLocked, ErrVersion, ErrDamaged; those of read and of
// the file system.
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
	if s.db, err = s.openReadOnly(o, s.stamps.load()); err != nil {
		return free, explainDamage(err)
	}
	if err = s.db.CheckLevels(nil); err == nil {
		err = read(s)
	}
	if info := pebble.ExtractDataCorruptionInfo(err); info != nil {
		err = damagedFile(info.Path)
	}
	return free, errors.Join(explainDamage(err), s.db.Close())
}

func isDataFile(e fs.DirEntry) bool {
	return e.Name() == stampFile || strings.HasPrefix(e.Name(), "MANIFEST-") || filepath.Ext(e.Name()) == ".sst"
}

// isLocked reports that another process has the store open.
func isLocked(dir string) bool {
	f, err := os.Open(filepath.Join(dir, "LOCK"))
	if err != nil {
		return false // Pebble makes the file before it locks it
	}
	defer f.Close()
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	return unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

// lockless takes no lock, because that would rewrite the lock's file and keep a node from starting.
type lockless struct{ vfs.FS }

func (lockless) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }
