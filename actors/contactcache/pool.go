package contactcache

import (
	"fmt"
	"sync/atomic"
	"syscall"
)

const pageSize = 8 << 10

// Pool is the memory of some caches, which have equal shares of it. It lies outside of Go's heap,
// where the garbage collector would need as much again. A page takes memory from its first use on.
type Pool struct {
	memory []byte
	fresh  uint32   // the first page that was never used
	free   []uint32 // pages that were given back
	users  int

	used, misses atomic.Int64
}

// NewPool reserves at most so many bytes. With none, its caches keep nothing.
func NewPool(bytes int) (*Pool, error) {
	if bytes < pageSize {
		return &Pool{}, nil
	}
	memory, err := syscall.Mmap(-1, 0, bytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON|syscall.MAP_NORESERVE)
	if err != nil {
		return nil, fmt.Errorf("reserving %d bytes for contact records: %w", bytes, err)
	}
	return &Pool{memory: memory}, nil
}

// Close frees the memory. No cache of the pool may be used after it.
func (p *Pool) Close() {
	_ = syscall.Munmap(p.memory) // it fails only if nothing is mapped
	p.memory = nil
}

// Stats returns the bytes in use, and how often the store was asked. Any goroutine may call it.
func (p *Pool) Stats() (bytes, misses int64) { return p.used.Load() * pageSize, p.misses.Load() }

// share is how many pages a cache may have.
func (p *Pool) share() int { return len(p.memory) / pageSize / p.users }

func (p *Pool) take() (page uint32, ok bool) {
	switch last := len(p.free) - 1; {
	case last >= 0:
		page, p.free = p.free[last], p.free[:last]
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
