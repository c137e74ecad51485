package store

import (
	"bufio"
	"errors"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// Pebble reads a table in blocks of a few kilobytes. A network disk takes almost as long for one block as for a hundred,
// and limits the number of reads. So when a read was slow, the next read in the same extent of the file fetches the
// whole extent, and keeps it for a few seconds. Scattered reads stay small, and a fast disk never uses the extents.
const (
	extentSize = 256 << 10
	maxExtents = 96
	// slowRead lies between the times of a local SSD and of a network disk.
	slowRead = 300 * time.Microsecond
	// forgetSlowReads is the time without a slow read after which the extents are freed.
	forgetSlowReads = 10 * time.Second
	// logBuffer is the size of the reads with which a start replays the logs and the manifest.
	logBuffer = 4 << 20
)

// Each slow read adds slowWeight to a score, and each fast read subtracts 1. The thread of a single read may just have
// been preempted, so reads count as slow only above slowWeight.
const (
	slowWeight = 16
	maxScore   = 16 * slowWeight
)

// readAhead holds the extents of all tables of a store.
type readAhead struct {
	score atomic.Int32 // changed only while mu is held

	mu       sync.Mutex
	lastSlow time.Time
	extents  *simplelru.LRU[extentKey, *extent] // nil while no extent is worth reading
}

type extentKey struct {
	file   *aheadTable
	number int64
}

// extent is a part of a table that is worth reading as a whole.
type extent struct {
	extentKey
	isRead chan struct{} // nil until a read begins, and closed when data is set
	data   []byte        // empty if the read has failed
}

// ReadsAreSlow reports whether reads have recently had to wait for a slow disk.
func (s *Store) ReadsAreSlow() bool { return s.ahead.isSlow() }

func (r *readAhead) isSlow() bool { return r.score.Load() > slowWeight }

// noteRead records the duration of a read. If it was slow, the given extent becomes worth reading.
func (r *readAhead) noteRead(took time.Duration, next extentKey) {
	if took < slowRead && r.score.Load() == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if took < slowRead {
		r.score.Store(max(r.score.Load()-1, 0))
		return
	}
	r.score.Store(min(r.score.Load()+slowWeight, maxScore))
	r.lastSlow = time.Now()
	r.add(next)
}

// add makes an extent worth reading. The caller holds r.mu.
func (r *readAhead) add(key extentKey) {
	if r.extents == nil {
		r.extents, _ = simplelru.NewLRU[extentKey, *extent](maxExtents, nil) // the size is valid
	}
	if !r.extents.Contains(key) {
		r.extents.Add(key, &extent{extentKey: key})
	}
}

// find returns the data of an extent, and reads it first if necessary. It returns nil if the extent is not worth reading.
func (r *readAhead) find(key extentKey) []byte {
	r.mu.Lock()
	var e *extent
	if r.extents != nil {
		e, _ = r.extents.Get(key)
	}
	if e == nil {
		r.mu.Unlock()
		return nil
	}
	isFirst := e.isRead == nil
	if isFirst {
		e.isRead = make(chan struct{})
	}
	r.mu.Unlock()
	if isFirst {
		e.read()
	}
	<-e.isRead
	return e.data
}

// read fetches the data. After an error, each block is read separately, so that a bad sector fails only its own block.
func (e *extent) read() {
	defer close(e.isRead)
	offset := e.number * extentSize
	data := make([]byte, max(min(extentSize, e.file.size-offset), 0))
	n, err := e.file.File.ReadAt(data, offset)
	if err == nil || errors.Is(err, io.EOF) {
		e.data = data[:n]
	}
}

// expire frees the extents if no read has been slow for a while.
func (r *readAhead) expire(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.lastSlow) >= forgetSlowReads {
		r.score.Store(0)
		r.extents = nil
	}
}

// readingAhead is a file system that reads tables through a readAhead, and logs through a large buffer.
type readingAhead struct {
	vfs.FS
	ahead *readAhead
}

// Unwrap returns the underlying file system, as vfs.Root requires.
func (r readingAhead) Unwrap() vfs.FS { return r.FS }

func (r readingAhead) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := r.FS.Open(name, options...)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	if !strings.HasSuffix(name, ".sst") {
		content := io.LimitReader(f, info.Size()) // Pebble reads repeatedly at the end
		return aheadLog{f, bufio.NewReaderSize(content, int(min(info.Size(), logBuffer)))}, nil
	}
	table := &aheadTable{f, r.ahead, info.Size()}
	if r.ahead.isSlow() { // Pebble is about to read several blocks at the end
		r.ahead.mu.Lock()
		r.ahead.add(table.extentAt(table.size - 1))
		r.ahead.mu.Unlock()
	}
	return table, nil
}

type aheadLog struct {
	vfs.File
	buffer *bufio.Reader
}

func (f aheadLog) Read(p []byte) (int, error) { return f.buffer.Read(p) }

type aheadTable struct {
	vfs.File
	ahead *readAhead
	size  int64
}

func (f *aheadTable) extentAt(offset int64) extentKey { return extentKey{f, offset / extentSize} }

func (f *aheadTable) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) && f.ahead.isSlow() {
		at := offset + int64(n)
		data := f.ahead.find(f.extentAt(at))
		if at%extentSize >= int64(len(data)) {
			break
		}
		n += copy(p[n:], data[at%extentSize:])
	}
	if n == len(p) {
		return n, nil
	}
	began := time.Now()
	rest, err := f.File.ReadAt(p[n:], offset+int64(n))
	f.ahead.noteRead(time.Since(began), f.extentAt(offset+int64(len(p))-1))
	return n + rest, err
}
