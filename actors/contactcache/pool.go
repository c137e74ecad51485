package contactcache

import (
	"fmt"
	"sync/atomic"
	"syscall"

	"dormouse/internal/util/hugepages"
)

const pageSize = 8 << 10

// smallPagesBytes is the part at the beginning of a pool that does not use huge pages, so that the cache of a
// small fleet stays small.
const smallPagesBytes = 4 << 20

// Pool provides memory pages to several caches, each of which gets an equal share. The memory is mapped
// outside the Go heap, where the garbage collector would double its cost. A page occupies physical
// memory only after its first use.
type Pool struct {
	memory []byte
	fresh  uint32   // the first page that was never used
	free   []uint32 // pages that caches have returned
	users  int

	scanned scannedRecords // buffer that Cache.ReadAhead reuses

	used, misses atomic.Int64
}

// NewPool returns a pool that reserves at most the given number of bytes. If that is less than one
// page, the pool's caches store nothing.
func NewPool(bytes int) (*Pool, error) {
	if bytes < pageSize {
		return &Pool{}, nil
	}
	memory, err := syscall.Mmap(-1, 0, bytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON|syscall.MAP_NORESERVE)
	if err != nil {
		return nil, fmt.Errorf("cannot reserve %d bytes for contact records: %w", bytes, err)
	}
	hugepages.Advise(memory[min(smallPagesBytes, bytes):])
	return &Pool{memory: memory}, nil
}

// Close releases the pool's memory. The pool's caches must not be used afterwards.
func (p *Pool) Close() {
	_ = syscall.Munmap(p.memory) // it fails only if nothing is mapped
	p.memory = nil
}

// Stats returns the number of bytes in use and the number of cache misses that had to read the store.
// It is safe to call from any goroutine.
func (p *Pool) Stats() (bytes, misses int64) { return p.used.Load() * pageSize, p.misses.Load() }

// share returns the maximum number of pages that each cache may use.
func (p *Pool) share() int { return len(p.memory) / pageSize / p.users }

// take allocates a page, preferring pages that have been used before. ok is false if the pool is
// exhausted.
func (p *Pool) take() (page uint32, ok bool) {
	switch last := len(p.free) - 1; {
	case last >= 0:
		page = p.free[last]
		p.free = p.free[:last]
	case int(p.fresh) < len(p.memory)/pageSize:
		page = p.fresh
		p.fresh++
	default:
		return 0, false
	}
	p.used.Add(1)
	return page, true
}

func (p *Pool) give(pages ...uint32) {
	p.free = append(p.free, pages...)
	p.used.Add(-int64(len(pages)))
}
