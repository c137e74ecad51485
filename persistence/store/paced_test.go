package store

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestOnlyTablesArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			name     string
			category vfs.DiskWriteCategory
			hurry    bool
			want     time.Duration // for 10 ms of work
		}{
			{"1.log", "pebble-wal", false, 10 * time.Millisecond},
			{"2.sst", "pebble-memtable-flush", false, 20 * time.Millisecond},
			{"3.sst", "pebble-compaction", false, 30 * time.Millisecond},
			{"4.sst", "pebble-compaction", true, 10 * time.Millisecond},
		} {
			f, err := paced{vfs.NewMem(), func() bool { return c.hurry }}.Create(c.name, c.category)
			began := time.Now()
			for i := 0; i < 100 && err == nil; i++ {
				<-time.After(100 * time.Microsecond)
				_, err = f.Write([]byte("block"))
			}
			if took := time.Since(began); err != nil || took != c.want {
				t.Errorf("%+v: %v, %v", c, took, err)
			}
		}
	})
}
