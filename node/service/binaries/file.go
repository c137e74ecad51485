package binaries

import (
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// File is the stored record (wire.ClassFile) of a file that is attached to an event. It contains the key of
// the event, and a Head that locates the file's content. The event refers to its file by upload ID. Deleting
// the event also deletes this record. If the event expires instead, the field Time is used to find the
// leftover record.
type File struct {
	Time int64 // Time and N form the key of the event, whose device is the file's object
	N    uint16
	Head
}

const fileVersion = 1

// Append appends the encoded record to dst: the version, Time, N and the Head, in that order.
func (f *File) Append(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, fileVersion), uint64(f.Time))
	return f.Head.Append(binary.AppendUvarint(dst, uint64(f.N)))
}

// ParseFile decodes a record that File.Append encoded. The error for a malformed record wraps
// ErrRecord.
func ParseFile(b []byte) (f File, err error) {
	r := wire.NewFields(b)
	version := r.Byte()
	f.Time = int64(r.Uvarint())
	f.N = uint16(r.Uvarint())
	if r.CutOff() || version != fileVersion || f.Time < 0 || f.Time > series.MaxTime {
		return File{}, fmt.Errorf("%w: the record of an event's file has the unsupported version %d", ErrRecord, version)
	}
	f.Head, err = ParseHead(r.Rest())
	return f, err
}

// Keep attaches an uploaded file to an event of the managed object o, by adding the file's record to the
// write batch b.
func (f *File) Keep(b *wire.Batch, o ids.Object) {
	b.Put(wire.ClassFile, UploadKey(o, f.Upload), f.Append(nil))
}

// DropFile deletes an event's attached file, both its record and its content, by adding the deletions to the
// write batch b.
func DropFile(b *wire.Batch, o ids.Object, u Upload) {
	b.Delete(wire.ClassFile, UploadKey(o, u))
	Drop(b, o, u)
}

// OpenFile opens the file that is attached to an event of the object o, by its upload ID. found is
// false if there is no such file.
func OpenFile(state wire.Reader, cache *Cache, shard ids.Shard, o ids.Object, u Upload) (b *Bytes, found bool, err error) {
	value, found, err := state.Get(shard, wire.ClassFile, UploadKey(o, u), nil)
	if err != nil || !found {
		return nil, false, err
	}
	f, err := ParseFile(value)
	return &Bytes{f.Head, o, shard, state, cache}, err == nil, err
}

// EachFile calls visit for every file that is attached to an event in the shard, until visit returns
// false.
func EachFile(s wire.Reader, shard ids.Shard, visit func(ids.Object, *File) bool) error {
	return EachFileOf(s, shard, nil, visit)
}

// EachFileOf calls visit for the event attachments in the shard that belong to one managed object or to one
// upload, until visit returns false. The argument prefix is the storage key of that object or upload.
func EachFileOf(s wire.Reader, shard ids.Shard, prefix []byte, visit func(ids.Object, *File) bool) error {
	return wire.Walk(s, shard, wire.ClassFile, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) (bool, error) {
		f, err := ParseFile(value)
		if err != nil || len(key) != fileKeyLength {
			return false, fmt.Errorf("cannot read the record of an event's file in shard %d: %w", shard, ErrRecord)
		}
		return visit(ids.Object(binary.BigEndian.Uint64(key)), &f), nil
	})
}

const fileKeyLength = 16

// Whole checks that the content of an upload is still stored. It returns api.ErrConflict if the
// upload took so long that its parts have been deleted or may be deleted soon.
func (h *Head) Whole(s wire.Reader, shard ids.Shard, o ids.Object, now time.Time) error {
	found := true
	var err error
	if n := h.Parts(); n > 0 {
		_, found, err = s.Get(shard, wire.ClassBytes, PartKey(o, h.Upload, n-1), nil)
	}
	if err == nil && (!found || h.Upload.Late(now)) {
		err = api.Refuse(api.ErrConflict, "The upload of the file took longer than the limit of %s.", MaxUpload)
	}
	return err
}
