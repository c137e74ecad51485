package feed

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"math"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// Position is a position in a tenant's change logs, with one cursor per shard. A single timestamp would not
// be sufficient, because each shard numbers its log rows by its own leader's clock. A reader would then skip
// the new rows of a shard whose clock is slow.
type Position []changelog.Cursor

// MaxTextShards is the largest number of shards for which a Position can be encoded as text. With more
// shards, the text would not fit into an HTTP header, and readers can resume only from stored cursors.
const MaxTextShards = 256

const positionVersion = 1

// Text encodes the position as a string for use in a Last-Event-ID header or a URL. The string is valid
// only for the given tenant, and has at most 14 characters per shard plus 7. Text returns "" if there
// are more than MaxTextShards shards.
func (p Position) Text(tenant string) string {
	if len(p) > MaxTextShards {
		return ""
	}
	b := []byte{positionVersion}
	previous := uint64(0)
	for _, c := range p {
		b = binary.AppendVarint(b, int64(c.Number-previous))
		b = binary.AppendUvarint(b, uint64(c.Place+1)) // the Place that marks the end of a row wraps to 0
		previous = c.Number
	}
	return base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(b, positionSum(tenant, b)))
}

// positionSum returns the checksum of an encoded Position and its tenant. The checksum only detects
// mistakes. It does not need to resist forgery, because a position merely selects where to read in the
// authenticated tenant's own log.
func positionSum(tenant string, b []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(wire.AppendText(nil, tenant)), crc32.IEEETable, b)
}

// ParsePosition decodes a string that Position.Text returned for the same tenant and number of shards.
// For any other text, it returns api.ErrBadRequest.
func ParsePosition(text, tenant string, shards ids.Shards) (Position, error) {
	if shards > MaxTextShards {
		return nil, api.Refuse(api.ErrBadRequest, "Resuming a stream from a position is not supported in a cluster with more than %d shards.", MaxTextShards)
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	f := wire.NewFields(b)
	f.Byte() // skip the version
	p := make(Position, shards)
	previous := uint64(0)
	for i := range p {
		previous += uint64(f.Varint())
		p[i] = changelog.Cursor{Number: previous, Place: uint16(f.Uvarint()) - 1}
		if previous > math.MaxInt64 {
			f.Fail()
		}
	}
	if err != nil || f.CutOff() || p.Text(tenant) != text { // re-encoding also verifies the version and the checksum
		return nil, api.Refuse(api.ErrBadRequest, "The stream position is malformed, or belongs to another tenant or cluster.")
	}
	return p, nil
}
