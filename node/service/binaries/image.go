package binaries

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Image is the stored record (wire.ClassImage) of an uploaded file that is used as firmware. It contains the
// digest of the file's content, and records whether firmware updates are using ("holding") the content. While
// they are, the content is kept even if a user replaces or deletes the file.
type Image struct {
	Object ids.Object `json:"object"`
	Head
	SHA256 []byte `json:"sha256"`
	// Held is the time at which a firmware update last requested the content. It is zero if no update
	// holds the content.
	Held time.Time `json:"held,omitzero"`
	// Detached is true if the file has been replaced or deleted. The content is then deleted when the
	// hold ends.
	Detached bool `json:"detached,omitempty"`
}

const (
	imageVersion  = 1
	imageDetached = 1 << 0
)

// Append appends the encoded record to dst: the version, the flags, Held, the 32-byte digest and the
// Head, in that order.
func (i *Image) Append(dst []byte) []byte {
	var flags byte
	if i.Detached {
		flags |= imageDetached
	}
	dst = wire.AppendTime(append(dst, imageVersion, flags), i.Held)
	return i.Head.Append(append(dst, i.SHA256...))
}

// ParseImage decodes a record that Image.Append encoded for the object o. The error for a malformed
// record wraps ErrRecord.
func ParseImage(o ids.Object, b []byte) (i Image, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	flags := f.Byte()
	i = Image{Object: o, Detached: flags&imageDetached != 0, Held: f.Time()}
	i.SHA256 = append(i.SHA256, f.Cut(sha256.Size)...)
	if f.CutOff() || version != imageVersion {
		return Image{}, fmt.Errorf("%w: the record of a firmware image has the unsupported version %d", ErrRecord, version)
	}
	i.Head, err = ParseHead(f.Rest())
	return i, err
}

// Put stores the image record by adding it to the write batch b.
func (i *Image) Put(b *wire.Batch) {
	b.Put(wire.ClassImage, UploadKey(i.Object, i.Upload), i.Append(nil))
}

// Release records that no firmware update needs the image any longer, by adding the necessary writes to the
// batch b. If the image's file has already been replaced or deleted, the content and the image record are
// deleted now.
func (i *Image) Release(b *wire.Batch) {
	if i.Detached {
		b.Delete(wire.ClassImage, UploadKey(i.Object, i.Upload))
		Drop(b, i.Object, i.Upload)
		return
	}
	i.Held = time.Time{}
	i.Put(b)
}

// detach updates the record of a firmware image whose file is being replaced or deleted. It reports whether
// firmware updates still need the content, in which case the caller must keep the content. If they do not, it
// deletes the image record.
func (i *Image) detach(b *wire.Batch) (held bool) {
	if i.Held.IsZero() {
		b.Delete(wire.ClassImage, UploadKey(i.Object, i.Upload))
		return false
	}
	i.Detached = true
	i.Put(b)
	return true
}

// FindImage reads the image record of an upload. found is false if the upload has no such record.
func FindImage(s wire.Reader, shard ids.Shard, o ids.Object, u Upload) (i Image, found bool, err error) {
	value, found, err := s.Get(shard, wire.ClassImage, UploadKey(o, u), nil)
	if err != nil || !found {
		return Image{}, false, err
	}
	i, err = ParseImage(o, value)
	return i, err == nil, err
}

// EachImage calls visit for the firmware images in the shard. The argument prefix is the storage key of the
// managed object whose images to visit, or nil for all images. The images of one object are visited oldest
// first.
func EachImage(s wire.Reader, shard ids.Shard, prefix []byte, visit func(Image)) error {
	return wire.EachRecord(s, shard, wire.ClassImage, prefix, func(key, value []byte) error {
		if len(key) != fileKeyLength {
			return fmt.Errorf("%w: the record of a firmware image has an invalid key", ErrRecord)
		}
		i, err := ParseImage(ids.Object(binary.BigEndian.Uint64(key)), value)
		if err == nil {
			visit(i)
		}
		return err
	})
}

// DropReplaced deletes the previous content of a file that has been replaced, by adding the deletion to the
// write batch b. The upload u identifies that content. The content is kept if firmware updates still need it.
func DropReplaced(s wire.Reader, shard ids.Shard, o ids.Object, u Upload, b *wire.Batch) error {
	i, found, err := FindImage(s, shard, o, u)
	if err == nil && (!found || !i.detach(b)) {
		Drop(b, o, u)
	}
	return err
}

// DropAll deletes the file attached to the managed object o, by adding the deletions to the write batch b. It
// deletes the file's metadata record (its Head), and all of the object's content that no firmware update
// still needs.
func DropAll(s wire.Reader, shard ids.Shard, o ids.Object, b *wire.Batch) error {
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
