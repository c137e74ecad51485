package binaries

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// PartSize is the length of all parts but the last, in bytes: one write of a shard
// each, small beside its other work.
const PartSize = 128 << 10

// MaxUpload is how long an upload may take. One that is twice as old and has no head
// has broken off.
const MaxUpload = time.Hour

// Upload numbers the bytes that came together. It has the time at which they began.
type Upload uint64

// NewUpload draws a number.
func NewUpload(now time.Time, random uint32) Upload {
	return Upload(now.UnixMilli())<<16 | Upload(random&0xffff)
}

// Began is when the upload was numbered.
func (u Upload) Began() time.Time { return time.UnixMilli(int64(u >> 16)) }

// Late reports that the upload has taken longer than it may.
func (u Upload) Late(now time.Time) bool { return now.Sub(u.Began()) > MaxUpload }

// Head says which bytes an object has (wire.ClassBinary, docs/formats/binary.md).
type Head struct {
	Upload Upload `json:"upload"`
	Part   int64  `json:"part"`   // length of a part, in bytes
	Length int64  `json:"length"` // of all, in bytes
	Tenant string `json:"tenant,omitempty"`
}

const headVersion = 1

// ErrRecord says that bytes are no head.
var ErrRecord = errors.New("malformed record")

// Append appends version upload(8) part length tenant.
func (h *Head) Append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, headVersion), uint64(h.Upload))
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(h.Part)), uint64(h.Length))
	return append(dst, h.Tenant...)
}

// ParseHead reads what Append wrote. ErrRecord is wrapped.
func ParseHead(b []byte) (h Head, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	h.Upload, h.Part, h.Length = Upload(f.Uint64()), int64(f.Uvarint()), int64(f.Uvarint())
	h.Tenant = string(f.Rest())
	if f.Err() != nil || version != headVersion || h.Part <= 0 || h.Length < 0 {
		return Head{}, fmt.Errorf("%w: the record of a file has the unsupported version %d", ErrRecord, version)
	}
	return h, nil
}

// Parts is how many parts there are.
func (h *Head) Parts() uint32 { return uint32((h.Length + h.Part - 1) / h.Part) }

// keyLength is the length of the key of a part: object(8) upload(8) number(4).
const keyLength = 20

// UploadKey begins the keys of an upload's parts (wire.ClassBytes).
func UploadKey(o ids.Object, u Upload) []byte {
	return binary.BigEndian.AppendUint64(o.Append(make([]byte, 0, keyLength)), uint64(u))
}

// PartKey is the key of a part, from 0.
func PartKey(o ids.Object, u Upload, number uint32) []byte {
	return binary.BigEndian.AppendUint32(UploadKey(o, u), number)
}

// Drop removes the parts of an upload.
func Drop(b *wire.Batch, o ids.Object, u Upload) {
	key := UploadKey(o, u)
	b.DeleteRange(wire.ClassBytes, key, wire.PrefixEnd(key))
}
