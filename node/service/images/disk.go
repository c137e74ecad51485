package images

import (
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"

	"dormouse/node/service/binaries"
)

// disk caches chunks of firmware images as files in a directory. The files are never synced, because the
// in-memory index has a checksum for each page, and a damaged or missing file is treated as a cache miss. The
// index is not stored on disk.
type disk struct {
	dir    string
	full   func() bool
	logger *slog.Logger
	parts  *lru.Cache[piece, [pagesPerPart]uint32] // nil if the cache has no room for a part
	warn   sync.Once
}

// newDisk returns an empty disk cache that holds up to size bytes in dir. It deletes the cache files
// that an earlier run has left there.
func newDisk(dir string, size int64, full func() bool, logger *slog.Logger) *disk {
	d := &disk{dir: dir, full: full, logger: logger}
	if size >= binaries.PartSize {
		remove := func(part piece, _ [pagesPerPart]uint32) { d.logOnce(os.Remove(d.path(part))) }
		d.parts, _ = lru.NewWithEvict(int(size/binaries.PartSize), remove) // the size is valid
	}
	left, _ := os.ReadDir(dir) // the directory does not exist until the first part is written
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

// read fills p with one page of a cached part. It reports whether the page was found and had the
// correct checksum.
func (d *disk) read(part piece, page int64, p []byte) bool {
	if d.parts == nil {
		return false
	}
	sums, found := d.parts.Get(part)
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

// write stores a part of an image in the disk cache, and evicts the least recently used part if
// necessary. It does nothing if the cache size is zero or the disk is full.
func (d *disk) write(part piece, bytes []byte) {
	if d.parts == nil || d.full() {
		return
	}
	err := os.MkdirAll(d.dir, 0o700)
	if err == nil {
		err = os.WriteFile(d.path(part), bytes, 0o600)
	}
	d.logOnce(err) // a partly written file is still indexed, so that it is eventually evicted
	var sums [pagesPerPart]uint32
	for at := 0; at < len(bytes); at += pageSize {
		sums[at/pageSize] = crc32.ChecksumIEEE(bytes[at:min(at+pageSize, len(bytes))])
	}
	d.parts.Add(part, sums)
}

// logOnce logs the first error of the disk cache, and ignores all later errors. It also ignores nil and
// errors about missing files.
func (d *disk) logOnce(err error) {
	if err != nil && !os.IsNotExist(err) {
		d.warn.Do(func() {
			d.logger.Warn("the firmware disk cache failed; firmware is read directly from its shard instead", "error", err)
		})
	}
}
