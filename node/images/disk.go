package images

import (
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"dormouse/node/binaries"
)

// disk caches parts of images in the files of a directory. Its index is only in memory, with a
// checksum for each page. So no file needs a sync: a damaged or missing one counts as not cached.
type disk struct {
	dir    string
	full   func() bool
	logger *slog.Logger
	parts  *lru[[pagesPerPart]uint32]
	warn   sync.Once
}

// newDisk returns an empty cache of size bytes. It removes the files that an earlier run left.
func newDisk(dir string, size int64, full func() bool, logger *slog.Logger) *disk {
	d := &disk{dir: dir, full: full, logger: logger, parts: newLRU[[pagesPerPart]uint32](int(size / binaries.PartSize))}
	left, _ := os.ReadDir(dir) // there is no directory before the first part
	for _, file := range left {
		if filepath.Ext(file.Name()) == ".part" {
			d.logOnce(os.Remove(filepath.Join(dir, file.Name())))
		}
	}
	return d
}

func (d *disk) path(part piece) string {
	return filepath.Join(d.dir, fmt.Sprintf("%x-%d.part", part.ref, part.number))
}

// read fills p with a page of a part, and reports that it could.
func (d *disk) read(part piece, page int64, p []byte) bool {
	sums, found := d.parts.get(part)
	if !found {
		return false
	}
	f, err := os.Open(d.path(part))
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = f.ReadAt(p, page*pageSize)
	return err == nil && crc32.ChecksumIEEE(p) == sums[page]
}

// write caches a part, unless the cache has no size or the disk is full.
func (d *disk) write(part piece, bytes []byte) {
	if d.parts.most == 0 || d.full() {
		return
	}
	err := os.MkdirAll(d.dir, 0o700)
	if err == nil {
		err = os.WriteFile(d.path(part), bytes, 0o600)
	}
	d.logOnce(err) // a torn file is indexed all the same, so that it is removed in its turn
	var sums [pagesPerPart]uint32
	for at := 0; at < len(bytes); at += pageSize {
		sums[at/pageSize] = crc32.ChecksumIEEE(bytes[at:min(at+pageSize, len(bytes))])
	}
	if evicted, full := d.parts.put(part, sums); full {
		d.logOnce(os.Remove(d.path(evicted)))
	}
}

// logOnce logs the first failure.
func (d *disk) logOnce(err error) {
	if err != nil && !os.IsNotExist(err) {
		d.warn.Do(func() { d.logger.Warn("the firmware cache fails; bytes are read from their shard", "error", err) })
	}
}
