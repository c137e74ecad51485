package binaries

import (
	"errors"
	"fmt"
	"io"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// ErrGone says that the bytes were replaced or deleted while they were read.
var ErrGone = errors.New("the file was replaced or deleted while it was being read")

// Bytes are those of an object that a head names. They may be read by many at once,
// from any offset.
type Bytes struct {
	Head
	object ids.Object
	shard  ids.Shard
	state  wire.Reader
	cache  *Cache
}

// Open finds the bytes of an object; found is false where it has none.
func Open(state wire.Reader, cache *Cache, shard ids.Shard, o ids.Object) (b *Bytes, found bool, err error) {
	value, found, err := state.Get(shard, wire.ClassBinary, wire.ObjectKey(o), nil)
	if err != nil || !found {
		return nil, false, err
	}
	h, err := ParseHead(value)
	return &Bytes{h, o, shard, state, cache}, err == nil, err
}

// ReadAt implements io.ReaderAt.
func (b *Bytes) ReadAt(p []byte, offset int64) (n int, err error) {
	if offset < 0 {
		return 0, errors.New("the offset must not be negative")
	}
	for n < len(p) {
		if offset >= b.Length {
			return n, io.EOF
		}
		part, err := b.part(uint32(offset / b.Part))
		if err != nil {
			return n, err
		}
		k := copy(p[n:], part[offset%b.Part:])
		n, offset = n+k, offset+int64(k)
	}
	return n, nil
}

// part is one part, whole.
func (b *Bytes) part(number uint32) ([]byte, error) {
	key := PartKey(b.object, b.Upload, number)
	if part := b.cache.get(string(key)); part != nil {
		return part, nil
	}
	part, found, err := b.state.Get(b.shard, wire.ClassBytes, key, nil)
	if err != nil {
		return nil, fmt.Errorf("cannot read part %d of the file %s: %w", number, b.object, err)
	}
	if want := min(b.Part, b.Length-int64(number)*b.Part); !found || int64(len(part)) != want {
		return nil, ErrGone
	}
	b.cache.put(string(key), part)
	return part, nil
}
