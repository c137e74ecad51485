package feed

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"math"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
)

// Position is a cursor for each shard. One time would not do: a leader with a slow clock gives out
// numbers that another shard has long passed.
type Position []changelog.Cursor

// MaxTextShards is the most shards whose Position has a text. With more it would not fit into a
// header, and a reader resumes only from stored cursors.
const MaxTextShards = 256

const positionVersion = 1

// Text returns the position as a word for Last-Event-ID or a URL, which is valid only for the
// tenant. It has at most 14 characters for each shard and 7 more. Above MaxTextShards it is empty.
func (p Position) Text(tenant string) string {
	if len(p) > MaxTextShards {
		return ""
	}
	b, previous := []byte{positionVersion}, uint64(0)
	for _, c := range p {
		b = binary.AppendVarint(b, int64(c.Number-previous))
		b, previous = binary.AppendUvarint(b, uint64(c.Place+1)), c.Number // the end of a row becomes 0
	}
	return base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(b, positionSum(tenant, b)))
}

// positionSum finds mistakes. It need not resist forgery: a position only says where to read in
// the log of the tenant who has logged in.
func positionSum(tenant string, b []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(wire.AppendText(nil, tenant)), crc32.IEEETable, b)
}

// ParsePosition reads what Text returned for the same tenant and number of shards. Any other text
// is a backend.ErrBadRequest.
func ParsePosition(text, tenant string, shards ids.Shards) (Position, error) {
	if shards > MaxTextShards {
		return nil, backend.Refuse(backend.ErrBadRequest, "A cluster of more than %d shards cannot resume from a position.", MaxTextShards)
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	f := wire.NewFields(b)
	f.Byte() // the version
	p, previous := make(Position, shards), uint64(0)
	for i := range p {
		previous += uint64(f.Varint())
		p[i] = changelog.Cursor{Number: previous, Place: uint16(f.Uvarint()) - 1}
		if previous > math.MaxInt64 {
			f.Fail()
		}
	}
	if err != nil || f.CutOff() || p.Text(tenant) != text { // which compares version and sum too
		return nil, backend.Refuse(backend.ErrBadRequest, "The position is damaged, or is of another tenant or cluster.")
	}
	return p, nil
}
