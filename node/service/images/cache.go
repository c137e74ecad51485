package images

import (
	"context"
	"io"
	"strconv"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"dormouse/actors/firmware"
	"dormouse/node/service/binaries"
)

const (
	// pageSize is the size in bytes of the pages in the memory cache. It is a multiple of every CoAP
	// block size.
	pageSize     = 16 << 10
	pagesPerPart = binaries.PartSize / pageSize
	// maxPages is the maximum number of pages in the memory cache, which amounts to 32 MiB.
	maxPages = 2048
	// maxLoads is the maximum number of pages that are read concurrently from the disk cache or from a
	// shard.
	maxLoads = 32
)

// piece is the key of the firmware image caches. It identifies one section of an image: a page in the memory
// cache, or a larger chunk (a part) in the disk cache.
type piece struct {
	ref    string
	number int64
}

// Cache reads firmware images from memory if possible, then from the disk cache, and otherwise from the
// image's shard. Images never change, so cached data never becomes stale. A Cache is safe for
// concurrent use.
type Cache struct {
	pages   *lru.Cache[piece, []byte]
	disk    *disk
	source  func(image firmware.Image, part int64) ([]byte, error)
	loads   chan struct{}      // one slot for each running Load
	flights singleflight.Group // merges concurrent reads of the same part
}

func newCache(d *disk, source func(firmware.Image, int64) ([]byte, error)) *Cache {
	pages, _ := lru.New[piece, []byte](maxPages) // the size is valid
	return &Cache{pages: pages, disk: d, source: source, loads: make(chan struct{}, maxLoads)}
}

// Peek returns the bytes of a firmware image from offset to the end of that page, or nil if the page is
// not in memory. offset must lie within the image. Peek does not block, and the caller must not modify
// the result.
func (c *Cache) Peek(image firmware.Image, offset int64) []byte {
	page, found := c.pages.Get(piece{image.Ref, offset / pageSize})
	if !found {
		return nil
	}
	return page[offset%pageSize:]
}

// Load returns the bytes of a firmware image from offset to the end of that page, and reads the page if
// it is not in memory. A *firmware.ImageError means that the image is no longer stored.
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
	if b := c.Peek(image, offset); b != nil { // another transfer has loaded the page in the meantime
		return b, nil
	}
	page, err := c.readPage(image, offset/pageSize)
	if err != nil {
		return nil, err
	}
	c.pages.Add(piece{image.Ref, offset / pageSize}, page)
	return page[offset%pageSize:], nil
}

// readPage returns one page of a firmware image from the disk cache. On a cache miss, it reads the larger
// stored chunk (a part) that contains the page from the image's shard, and caches the whole chunk on disk.
// Concurrent readers of the same chunk share one read.
func (c *Cache) readPage(image firmware.Image, number int64) ([]byte, error) {
	page := make([]byte, min(pageSize, image.Size-number*pageSize))
	part := piece{image.Ref, number / pagesPerPart}
	pageInPart := number % pagesPerPart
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

// ReadAt fills p with the bytes of a firmware image, starting at offset. It implements firmware.Images,
// and ignores the tenant because Resolve has already checked access.
func (c *Cache) ReadAt(ctx context.Context, _ string, image firmware.Image, p []byte, offset int64) error {
	for len(p) > 0 {
		b, err := c.Load(ctx, image, offset)
		if err != nil {
			return err
		}
		n := copy(p, b)
		p = p[n:]
		offset += int64(n)
	}
	return nil
}
