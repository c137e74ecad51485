package store

import (
	"errors"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestABufferedTableIsWholeWhenSyncedOrClosed(t *testing.T) {
	for name, end := range map[string]func(vfs.File) error{
		"Sync": vfs.File.Sync, "SyncData": vfs.File.SyncData, "Close": vfs.File.Close,
		"SyncTo": func(f vfs.File) error { _, err := f.SyncTo(5); return err },
	} {
		for _, room := range []int64{100, 2} {
			fs := newTinyDisk(vfs.NewMem(), room)
			size := func() int64 {
				info, err := fs.Stat("1.sst")
				if err != nil {
					t.Fatal(err)
				}
				return info.Size()
			}
			f, err := buffered{fs}.Create("1.sst", vfs.WriteCategoryUnspecified)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := f.Write([]byte("block")); err != nil || size() != 0 {
				t.Errorf("%s: %d bytes went to the disk at once: %v", name, size(), err)
			}
			err = end(f)
			if room >= 5 && (err != nil || size() != 5) || room < 5 && !errors.Is(err, syscall.ENOSPC) {
				t.Errorf("%s with room for %d bytes: %d are written: %v", name, room, size(), err)
			}
		}
	}
}
