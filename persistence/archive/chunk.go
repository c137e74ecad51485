package archive

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"strings"
	"sync"

	"github.com/klauspost/compress/zstd"

	"dormouse/codec/wire"
	"dormouse/persistence/seal"
)

// ID names a chunk by its records. It is a keyed hash, so it tells nothing about them.
type ID [16]byte

// chunkPurpose sets hashes and sealed texts of chunks apart from other uses of the key.
const chunkPurpose = "backup chunk"

// IDOf is the ID of the chunk with these records.
func IDOf(ring *seal.Ring, records *wire.Batch) ID {
	return ID(ring.Sum(chunkPurpose, records.Bytes()))
}

func (id ID) String() string { return hex.EncodeToString(id[:]) }

// MarshalText implements encoding.TextMarshaler.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *ID) UnmarshalText(text []byte) error {
	raw, err := hex.DecodeString(string(text))
	if err != nil || len(raw) != len(id) {
		return fmt.Errorf("%.40q is no ID of a chunk", text)
	}
	*id = ID(raw)
	return nil
}

// path is where the chunk lies in a directory or a tar file.
func (id ID) path() string { return path.Join(chunksName, id.String()[:2], id.String()) }

// chunkAt is the chunk that lies at a path, if one does.
func chunkAt(name string) (id ID, ok bool) {
	err := id.UnmarshalText([]byte(path.Base(name)))
	return id, err == nil && name == id.path()
}

func (id ID) sealPlace() []byte { return append([]byte(chunkPurpose), id[:]...) }

// checksum covers the ID too, so that a chunk under another one's name is noticed.
func (id ID) checksum(sealed []byte) uint32 {
	return crc32.Update(crc32.Checksum(id[:], castagnoli), castagnoli, sealed)
}

// Both constructors fail only for invalid options.
var (
	compressor = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest),
			zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20))
		return e
	})
	decompressor = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxPart))
		return d
	})
)

// Pack makes the stored form of a chunk.
func Pack(ring *seal.Ring, id ID, records *wire.Batch) []byte {
	sealed := ring.Seal(nil, compressor().EncodeAll(records.Bytes(), nil), id.sealPlace())
	return binary.BigEndian.AppendUint32(sealed, id.checksum(sealed))
}

// checkChunk compares the checksum and returns what it covers.
func checkChunk(id ID, packed []byte) (sealed []byte, err error) {
	end := len(packed) - crc32.Size
	if end < 0 || id.checksum(packed[:end]) != binary.BigEndian.Uint32(packed[end:]) {
		return nil, fmt.Errorf("%w: %s has a wrong checksum", ErrDamaged, id.path())
	}
	return packed[:end], nil
}

func unpack(ring *seal.Ring, id ID, sealed []byte) (records *wire.Batch, err error) {
	text, err := unseal(ring, id.path(), sealed, id.sealPlace())
	if err != nil {
		return nil, err
	}
	if text, err = decompressor().DecodeAll(text, nil); err == nil {
		records, err = wire.ParseBatch(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrDamaged, id.path(), err)
	}
	return records, nil
}

// unseal opens a part whose checksum is right.
func unseal(ring *seal.Ring, part string, sealed, place []byte) ([]byte, error) {
	text, err := ring.Open(nil, sealed, place)
	switch {
	case errors.Is(err, seal.ErrKey):
		return nil, wrongKey(ring, seal.KeyOf(sealed))
	case err != nil:
		return nil, fmt.Errorf("%w: %s was changed after it was sealed", ErrDamaged, part)
	}
	return text, nil
}

func wrongKey(ring *seal.Ring, needed string) error {
	return fmt.Errorf("%w: it needs the key with fingerprint %s, and was given %s",
		ErrKey, needed, strings.Join(ring.Keys(), ", "))
}
