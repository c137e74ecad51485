package store

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

const manifestPrefix, optionsPrefix = "MANIFEST-", "OPTIONS-"

func logName(number uint64) string   { return fmt.Sprintf("%06d.log", number) }
func tableName(number uint64) string { return fmt.Sprintf("%06d.sst", number) }

// numberOf returns the number in the name of a log or a table, or 0 if the name has another form or extension.
func numberOf(name, extension string) uint64 {
	digits, found := strings.CutSuffix(name, extension)
	number, err := strconv.ParseUint(digits, 10, 64)
	if !found || err != nil {
		return 0
	}
	return number
}

// holdsRecords reports whether a file is a log or a table.
func holdsRecords(name string) bool {
	return numberOf(name, ".log") != 0 || numberOf(name, ".sst") != 0
}

// isStoreFile reports whether a file in the data directory belongs to the database or describes it.
func isStoreFile(name string) bool {
	prefixes := []string{manifestPrefix, "marker.", optionsPrefix, "temporary.", loadedPrefix, stampFile, syncedFile, damagedList}
	return holdsRecords(name) || slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

func (o *Options) path(name string) string { return o.FS.PathJoin(o.Dir, name) }

// readFile returns the content of a file in the data directory.
func (o *Options) readFile(name string) ([]byte, error) {
	f, err := o.FS.Open(o.path(name))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	data := make([]byte, info.Size())
	_, err = io.ReadFull(f, data)
	return data, err
}

// MoveFiles moves the files of a closed store into another directory on the same disk, and leaves all other files,
// such as keys, in place. A call that was interrupted can be repeated.
func MoveFiles(dir, to string) error {
	fs := vfs.Default
	lock, err := pebble.LockDirectory(dir, fs)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrLocked, err)
	}
	defer lock.Close()
	names, err := fs.List(dir)
	if err != nil {
		return err
	}
	err = makeDir(fs, to)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !isStoreFile(name) {
			continue
		}
		err = fs.Rename(fs.PathJoin(dir, name), fs.PathJoin(to, name))
		if err != nil {
			return err
		}
	}
	return errors.Join(syncDir(fs, to), syncDir(fs, dir))
}

func syncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

func writeFile(fs vfs.FS, path string, content []byte) error {
	f, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}
