package binaries

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Image is the digest of an upload, and the hold that firmware updates have on its parts
// (wire.ClassImage). Held parts stay when their file is replaced or deleted.
type Image struct {
	Object ids.Object `json:"object"`
	Head
	SHA256 []byte `json:"sha256"`
	// Held is when an update last asked for the bytes; zero: no update holds them.
	Held time.Time `json:"held,omitzero"`
	// Detached says that no file has the bytes: they go when the hold ends.
	Detached bool `json:"detached,omitempty"`
}

const (
	imageVersion  = 1
	imageDetached = 1 << 0
)

// Append appends version flags held digest(32) head.
func (i *Image) Append(dst []byte) []byte {
	var flags byte
	if i.Detached {
		flags |= imageDetached
	}
	dst = wire.AppendTime(append(dst, imageVersion, flags), i.Held)
	return i.Head.Append(append(dst, i.SHA256...))
}

// ParseImage reads what Append wrote for an object. ErrRecord is wrapped.
func ParseImage(o ids.Object, b []byte) (i Image, err error) {
	f := wire.NewFields(b)
	version, flags := f.Byte(), f.Byte()
	i = Image{Object: o, Detached: flags&imageDetached != 0, Held: f.Time()}
	i.SHA256 = append(i.SHA256, f.Cut(sha256.Size)...)
	if f.CutOff() || version != imageVersion {
		return Image{}, fmt.Errorf("%w: image of version %d", ErrRecord, version)
	}
	i.Head, err = ParseHead(f.Rest())
	return i, err
}

// Put writes the record.
func (i *Image) Put(b *wire.Batch) {
	b.Put(wire.ClassImage, UploadKey(i.Object, i.Upload), i.Append(nil))
}

// Release ends the hold, and removes bytes that no file has.
func (i *Image) Release(b *wire.Batch) {
	if i.Detached {
		b.Delete(wire.ClassImage, UploadKey(i.Object, i.Upload))
		Drop(b, i.Object, i.Upload)
		return
	}
	i.Held = time.Time{}
	i.Put(b)
}

// detach takes the bytes from their file, and reports that they stay for updates.
func (i *Image) detach(b *wire.Batch) (held bool) {
	if i.Held.IsZero() {
		b.Delete(wire.ClassImage, UploadKey(i.Object, i.Upload))
		return false
	}
	i.Detached = true
	i.Put(b)
	return true
}

// FindImage reads the record of an upload.
func FindImage(s endpoint.State, shard ids.Shard, o ids.Object, u Upload) (i Image, found bool, err error) {
	value, found, err := s.Get(shard, wire.ClassImage, UploadKey(o, u), nil)
	if err != nil || !found {
		return Image{}, false, err
	}
	i, err = ParseImage(o, value)
	return i, err == nil, err
}

// EachImage visits the images of a shard whose keys have a prefix: the key of an object, or
// nil for all. Those of one object come oldest first.
func EachImage(s endpoint.State, shard ids.Shard, prefix []byte, visit func(Image)) error {
	var failed error
	err := s.Scan(shard, wire.ClassImage, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		if len(key) != fileKeyLength {
			failed = fmt.Errorf("%w: key of an image", ErrRecord)
			return false
		}
		var i Image
		if i, failed = ParseImage(ids.Object(binary.BigEndian.Uint64(key)), value); failed == nil {
			visit(i)
		}
		return failed == nil
	})
	return errors.Join(err, failed)
}

// DropReplaced removes the parts that a file had before, unless updates hold them.
func DropReplaced(s endpoint.State, shard ids.Shard, o ids.Object, u Upload, b *wire.Batch) error {
	i, found, err := FindImage(s, shard, o, u)
	if err == nil && (!found || !i.detach(b)) {
		Drop(b, o, u)
	}
	return err
}

// DropAll removes the head of a file, and all parts of its object that no update holds.
func DropAll(s endpoint.State, shard ids.Shard, o ids.Object, b *wire.Batch) error {
	key := wire.ObjectKey(o)
	b.Delete(wire.ClassBinary, key)
	from := key
	err := EachImage(s, shard, key, func(i Image) {
		if !i.detach(b) {
			return
		}
		held := UploadKey(o, i.Upload)
		if string(from) < string(held) {
			b.DeleteRange(wire.ClassBytes, from, held)
		}
		from = wire.PrefixEnd(held)
	})
	b.DeleteRange(wire.ClassBytes, from, wire.PrefixEnd(key))
	return err
}
