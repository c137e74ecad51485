package store

import (
	"crypto/rand"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestCacheGrowsWithDevicesButNotWithHistory(t *testing.T) {
	suite.Integration(t)
	for class, grows := range map[wire.Class]bool{wire.ClassChunk: false, wire.ClassContact: false, wire.ClassRegistration: true} {
		synctest.Test(t, func(t *testing.T) {
			s, err := Open(Options{
				Dir: "data", FS: vfs.NewMem(), LowSpace: -1, FullSpace: -1, BallastBytes: -1,
				CacheBytes: 64 << 20, LeastCacheBytes: 1 << 20, MemTableBytes: minMemTable,
			})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			b, value := new(wire.Batch), make([]byte, 1024)
			for n := range 8192 {
				rand.Read(value)
				b.Put(class, []byte{byte(n >> 8), byte(n)}, value)
			}
			err = errors.Join(s.Commit([]wire.ShardBatch{{Batch: b}}, true), s.db.Flush())
			<-time.After(resizeCacheEvery + time.Second)
			err = errors.Join(err, s.Scan(0, class, nil, nil, false, func(_, _ []byte) bool { return true }))
			if size := s.cache.Size(); err != nil || (size > 4<<20) != grows {
				t.Errorf("after reading 8 MiB of class %c, the cache has %d bytes: %v", class, size, err)
			}
		})
	}
}
