package overload

import (
	"encoding/binary"
	"fmt"
	"syscall"

	"dormouse/internal/util/hugepages"
)

// The overload queue's memory is divided into fixed-size cells, which are linked into lists to store byte
// strings. Each cell holds the 4-byte index of the next cell, followed by data.
const (
	cellSize    = 64
	cellPayload = cellSize - 4
)

// keptBytes is the amount of memory that stays resident while the queue is empty, so that short periods
// of overload need no system call.
const keptBytes = 1 << 20

// cells is an allocator of fixed-size cells in memory that is mapped outside the Go heap. On the heap,
// the garbage collector would need the same amount of memory again.
type cells struct {
	memory []byte
	used   int
	fresh  uint32 // the index of the first cell that has never been used
	spare  uint32 // the head of the list of freed cells, if there are any
}

// chain is a byte string stored in a linked list of cells. The zero value is the empty string.
type chain struct{ first, last, size uint32 }

func cellsFor(bytes int) int { return (bytes + cellPayload - 1) / cellPayload }

func newCells(bytes int) (cells, error) {
	if bytes < cellSize {
		return cells{}, nil
	}
	memory, err := syscall.Mmap(-1, 0, bytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON|syscall.MAP_NORESERVE)
	if err != nil {
		return cells{}, fmt.Errorf("cannot reserve %d bytes for the overload queue: %w", bytes, err)
	}
	hugepages.Advise(memory[min(keptBytes, bytes):]) // a growing backlog would otherwise cause a page fault every 64 cells
	return cells{memory: memory}, nil
}

func (c *cells) close() {
	_ = syscall.Munmap(c.memory) // fails only if nothing is mapped
	*c = cells{}
}

// reset returns all but keptBytes of the memory to the operating system. It must be called only when no
// cell is in use.
func (c *cells) reset() {
	if int(c.fresh)*cellSize > keptBytes {
		_ = syscall.Madvise(c.memory[keptBytes:], syscall.MADV_DONTNEED) // on failure, the memory stays resident and is reused
	}
	c.fresh = 0
}

func (c *cells) cell(n uint32) []byte { return c.memory[int(n)*cellSize:][:cellSize] }

func (c *cells) next(n uint32) uint32 { return binary.LittleEndian.Uint32(c.cell(n)) }

func (c *cells) link(n, next uint32) { binary.LittleEndian.PutUint32(c.cell(n), next) }

func (c *cells) allocate() (n uint32) {
	c.used++
	if c.used > int(c.fresh) {
		c.fresh++
		return c.fresh - 1
	}
	n = c.spare
	c.spare = c.next(c.spare)
	return n
}

// append adds b to the end of a chain. The caller must ensure that enough cells are free.
func (c *cells) append(to *chain, b []byte) {
	for len(b) > 0 {
		offset := to.size % cellPayload
		if offset == 0 {
			n := c.allocate()
			if to.size == 0 {
				to.first = n
			} else {
				c.link(to.last, n)
			}
			to.last = n
		}
		copied := copy(c.cell(to.last)[4+offset:], b)
		b = b[copied:]
		to.size += uint32(copied)
	}
}

func (c *cells) read(dst []byte, from chain) []byte {
	for n, left := from.first, int(from.size); left > 0; n, left = c.next(n), left-cellPayload {
		dst = append(dst, c.cell(n)[4:][:min(left, cellPayload)]...)
	}
	return dst
}

func (c *cells) free(all chain) {
	c.link(all.last, c.spare)
	c.spare = all.first
	c.used -= cellsFor(int(all.size))
}
