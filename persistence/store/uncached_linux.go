package store

import (
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"
)

// bypassPageCache makes reads of a file go to the disk, where the file system supports that. The buffers, offsets
// and lengths of these reads must be aligned to a page.
func bypassPageCache(f vfs.File) {
	if fd := f.Fd(); fd != vfs.InvalidFd {
		_, _ = unix.FcntlInt(fd, unix.F_SETFL, unix.O_DIRECT) // otherwise the reads use the cache
	}
}
