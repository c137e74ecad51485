package images

import (
	"context"
	"io"
	"strconv"

	"golang.org/x/sync/singleflight"

	"dormouse/actors/firmware"
	"dormouse/node/binaries"
)

const (
	// pageSize is the unit in memory. Every CoAP block size divides it.
	pageSize     = 16 << 10
	pagesPerPart = binaries.PartSize / pageSize
	// maxPages bounds the pages in memory: 32 MiB.
	maxPages = 2048
	// maxLoads bounds the pages that are read from disk or shard at a time.
	maxLoads = 32
)

// Cache reads images from memory, else from disk, else from their shard. Images never
// change, so nothing in it gets stale. It may be used concurrently.
type Cache struct {
	pages   *lru[[]byte]
	disk    *disk
	source  func(image firmware.Image, part int64) ([]byte, error)
	loads   chan struct{}      // one slot for each running Load
	flights singleflight.Group // by part
}

func newCache(d *disk, source func(firmware.Image, int64) ([]byte, error)) *Cache {
	return &Cache{pages: newLRU[[]byte](maxPages), disk: d, source: source, loads: make(chan struct{}, maxLoads)}
}

// Peek returns the bytes from an offset inside the image to the end of its page, or nil
// where they are not in memory. It does not block. The bytes must not be changed.
func (c *Cache) Peek(image firmware.Image, offset int64) []byte {
	page, found := c.pages.get(piece{image.Ref, offset / pageSize})
	if !found {
		return nil
	}
	return page[offset%pageSize:]
}

// Load is Peek that waits for the bytes. A *firmware.ImageError says that they are gone.
func (c *Cache) Load(ctx context.Context, image firmware.Image, offset int64) ([]byte, error) {
	if offset < 0 || offset >= image.Size {
		return nil, io.ErrUnexpectedEOF
	}
	if b := c.Peek(image, offset); b != nil {
		return b, nil
	}
	select {
	case c.loads <- struct{}{}:
		defer func() { <-c.loads }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if b := c.Peek(image, offset); b != nil { // another transfer was first
		return b, nil
	}
	page, err := c.readPage(image, offset/pageSize)
	if err != nil {
		return nil, err
	}
	c.pages.put(piece{image.Ref, offset / pageSize}, page)
	return page[offset%pageSize:], nil
}

// readPage reads a page from the disk cache, or else reads its whole part from the shard and
// caches that. Concurrent readers of a part share one read.
func (c *Cache) readPage(image firmware.Image, number int64) ([]byte, error) {
	page := make([]byte, min(pageSize, image.Size-number*pageSize))
	part, pageInPart := piece{image.Ref, number / pagesPerPart}, number%pagesPerPart
	if c.disk.read(part, pageInPart, page) {
		return page, nil
	}
	whole, err, _ := c.flights.Do(part.ref+strconv.FormatInt(part.number, 10), func() (any, error) {
		b, err := c.source(image, part.number)
		if err == nil {
			c.disk.write(part, b)
		}
		return b, err
	})
	if err != nil {
		return nil, err
	}
	copy(page, whole.([]byte)[pageInPart*pageSize:])
	return page, nil
}

// ReadAt implements firmware.Images. It ignores the tenant, because Resolve has checked it.
func (c *Cache) ReadAt(ctx context.Context, _ string, image firmware.Image, p []byte, offset int64) error {
	for len(p) > 0 {
		b, err := c.Load(ctx, image, offset)
		if err != nil {
			return err
		}
		n := copy(p, b)
		p, offset = p[n:], offset+int64(n)
	}
	return nil
}
