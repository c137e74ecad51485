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

// ID identifies a backup chunk by its contents. It is a keyed hash, so it reveals nothing about the
// records to anybody without the seal key.
type ID [16]byte

// chunkPurpose separates the hashes and ciphertexts of backup chunks from other uses of the seal key.
const chunkPurpose = "backup chunk"

// IDOf returns the ID of the chunk that holds the given records.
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
		return fmt.Errorf("%.40q is not a valid chunk ID", text)
	}
	*id = ID(raw)
	return nil
}

// path returns the chunk's relative path in a backup directory or tar file.
func (id ID) path() string { return path.Join(chunksName, id.String()[:2], id.String()) }

// chunkAt returns the ID of the chunk that is stored under a relative path. ok is false if name is not
// the path of a chunk.
func chunkAt(name string) (id ID, ok bool) {
	err := id.UnmarshalText([]byte(path.Base(name)))
	return id, err == nil && name == id.path()
}

func (id ID) sealPlace() []byte { return append([]byte(chunkPurpose), id[:]...) }

// checksum returns the CRC-32C of the ID and the encrypted chunk. Including the ID detects a chunk that
// is stored under the wrong name.
func (id ID) checksum(sealed []byte) uint32 {
	return crc32.Update(crc32.Checksum(id[:], castagnoli), castagnoli, sealed)
}

// The zstd encoder and decoder are created on first use. Their constructors fail only for invalid
// options, so the errors are ignored.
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

var compressed = sync.Pool{New: func() any { return new([]byte) }}

// Pack returns the stored form of a chunk: its records are compressed, encrypted and followed by a
// checksum.
func Pack(ring *seal.Ring, id ID, records *wire.Batch) []byte {
	buffer := compressed.Get().(*[]byte)
	defer compressed.Put(buffer)
	*buffer = compressor().EncodeAll(records.Bytes(), (*buffer)[:0])
	sealed := ring.Seal(make([]byte, 0, len(*buffer)+seal.Overhead+crc32.Size), *buffer, id.sealPlace())
	return binary.BigEndian.AppendUint32(sealed, id.checksum(sealed))
}

// checkChunk verifies the checksum at the end of a stored chunk, and returns the encrypted data without
// the checksum.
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
	text, err = decompressor().DecodeAll(text, nil)
	if err == nil {
		records, err = wire.ParseBatch(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: cannot read %s: %w", ErrDamaged, id.path(), err)
	}
	return records, nil
}

// unseal decrypts a chunk or manifest whose checksum has been verified. It returns ErrKey if the ring
// lacks the key, and ErrDamaged if authentication fails.
func unseal(ring *seal.Ring, part string, sealed, place []byte) ([]byte, error) {
	text, err := ring.Open(nil, sealed, place)
	switch {
	case errors.Is(err, seal.ErrKey):
		return nil, wrongKey(ring, seal.KeyOf(sealed))
	case err != nil:
		return nil, fmt.Errorf("%w: %s was modified after it was encrypted", ErrDamaged, part)
	}
	return text, nil
}

func wrongKey(ring *seal.Ring, needed string) error {
	return fmt.Errorf("%w: the key with fingerprint %s is required, but the specified keys are %s",
		ErrKey, needed, strings.Join(ring.Keys(), ", "))
}
