package store

import (
	"bytes"
	"math/rand/v2"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// timedFile takes simulated time for each read, and fails those that include the offset bad.
type timedFile struct {
	vfs.File
	latency time.Duration
	bad     int64
	reads   int
	bytes   int
}

func (f *timedFile) ReadAt(p []byte, offset int64) (int, error) {
	<-time.After(f.latency)
	f.reads++
	f.bytes += len(p)
	if f.bad > offset && f.bad < offset+int64(len(p)) {
		return 0, syscall.EIO
	}
	return f.File.ReadAt(p, offset)
}

func TestReadAhead(t *testing.T) {
	const block, blocks = 3000, 700
	content := make([]byte, block*blocks)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	for name, c := range map[string]struct {
		file                       timedFile
		stride                     int
		maxReads, maxBytes, failed int
	}{
		"a scan on a slow disk":          {timedFile{latency: time.Millisecond}, 1, 20, len(content) + 10*block, 0},
		"scattered reads on a slow disk": {timedFile{latency: time.Millisecond}, 100, 7, 7 * block, 0},
		"a fast disk":                    {timedFile{latency: 100 * time.Microsecond}, 2, blocks / 2, len(content) / 2, 0},
		"a bad sector":                   {timedFile{latency: time.Millisecond, bad: 100*block + 5}, 1, 110, 2 * len(content), 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			c.file.File = vfs.NewMemFile(content)
			table := &aheadTable{&c.file, new(readAhead), int64(len(content))}
			failed := 0
			for i := 0; i < blocks; i += c.stride {
				got := make([]byte, block)
				n, err := table.ReadAt(got, int64(i*block))
				if err != nil {
					failed++
				} else if !bytes.Equal(got[:n], content[i*block:][:block]) {
					t.Fatalf("%s: block %d differs", name, i)
				}
			}
			if c.file.reads > c.maxReads || c.file.bytes > c.maxBytes || failed != c.failed {
				t.Errorf("%s: %d reads of %d bytes, and %d failed blocks", name, c.file.reads, c.file.bytes, failed)
			}
			table.ahead.expire(time.Now().Add(forgetSlowReads))
			if table.ahead.isSlow() || table.ahead.extents != nil {
				t.Errorf("%s: the extents are kept for ever", name)
			}
		})
	}
}
