package store

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"math/bits"

	"dormouse/codec/wire"
)

// Pebble's write-ahead logs and its manifest are record files. Such a file consists of blocks, which hold chunks,
// and one or more chunks form a record:
//
//	chunk of a manifest = checksum(4) length(2) type(1) payload
//	chunk of a log      = checksum(4) length(2) type(1) log number(4) [synced offset(8)] payload
//
// Pebble's own reader takes most invalid chunks for the end of the file, so the store reads these files itself first.
const (
	recordBlock = 32 << 10

	plainHeader    = 7
	numberedHeader = 11
	syncedHeader   = 19

	// Each of the three headers has four types: a whole record, and its first, a middle and its last part.
	typesPerHeader = 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const checksumMask = 0xa282ead8

// checksum returns the masked CRC that Pebble stores in chunks and after the blocks of tables.
func checksum(b []byte) uint32 {
	return bits.RotateLeft32(crc32.Checksum(b, castagnoli), -15) + checksumMask
}

// recordFile is the content of a log or a manifest.
type recordFile struct {
	data []byte
	log  uint64 // the number of a log, or 0 for a manifest
}

type chunk struct {
	payload         []byte
	end             int
	isFirst, isLast bool
	synced          uint64 // at least this many bytes of the log had been synced when the chunk was made
}

// chunkAt returns the chunk at an offset, and reports whether it is valid. A recycled log still has chunks with
// an earlier number, which are invalid.
func (f recordFile) chunkAt(offset int) (chunk, bool) {
	b := f.restOfBlock(offset)
	header, size := measureChunk(b)
	if size == 0 || (header == plainHeader) != (f.log == 0) {
		return chunk{}, false
	}
	if f.log != 0 && binary.LittleEndian.Uint32(b[plainHeader:]) != uint32(f.log) {
		return chunk{}, false
	}
	part := (b[6] - 1) % typesPerHeader
	c := chunk{payload: b[header:size], end: offset + size, isFirst: part <= 1, isLast: part == 0 || part == 3}
	if header == syncedHeader {
		c.synced = binary.LittleEndian.Uint64(b[numberedHeader:])
	}
	return c, binary.LittleEndian.Uint32(b) == checksum(b[6:size])
}

// measureChunk returns the lengths of the header and of the whole chunk at the start of b, or zeros.
func measureChunk(b []byte) (header, size int) {
	if len(b) < plainHeader || b[6] == 0 || b[6] > 3*typesPerHeader {
		return 0, 0
	}
	header = [...]int{plainHeader, numberedHeader, syncedHeader}[(b[6]-1)/typesPerHeader]
	size = header + int(binary.LittleEndian.Uint16(b[4:]))
	if size > len(b) {
		return 0, 0
	}
	return header, size
}

func (f recordFile) restOfBlock(offset int) []byte {
	return f.data[offset:min(len(f.data), offset-offset%recordBlock+recordBlock)]
}

// fillerAt returns the length of the padding of a block, or of the mark that ends a closed log, or 0.
func (f recordFile) fillerAt(offset int) int {
	b := f.restOfBlock(offset)
	room := recordBlock - offset%recordBlock
	if room < plainHeader || f.log != 0 && room < syncedHeader && bytes.Count(b, []byte{0}) == len(b) {
		return len(b)
	}
	endMark := [numberedHeader]byte{6: typesPerHeader + 1}
	binary.LittleEndian.PutUint32(endMark[plainHeader:], uint32(f.log+1))
	if f.log != 0 && bytes.HasPrefix(b, endMark[:]) {
		return len(endMark)
	}
	return 0
}

// readRecords passes each complete record from an offset on to visit, which must copy what it keeps. It returns
// the offset of the first invalid byte, or the length of the file.
func (f recordFile) readRecords(offset int, visit func(record []byte)) int {
	var record []byte
	hasBegun := false
	for offset < len(f.data) {
		if n := f.fillerAt(offset); n > 0 {
			offset += n
			continue
		}
		c, isValid := f.chunkAt(offset)
		if !isValid {
			break
		}
		if c.isFirst {
			record = record[:0]
			hasBegun = true
		}
		record = append(record, c.payload...)
		if c.isLast && hasBegun {
			visit(record)
			hasBegun = false
		}
		offset = c.end
	}
	return offset
}

// chunksFrom returns the valid chunks from an offset on, with their offsets, and skips everything else.
func (f recordFile) chunksFrom(offset int) iter.Seq2[int, chunk] {
	return func(yield func(int, chunk) bool) {
		for at := offset; at < len(f.data); {
			c, isValid := f.chunkAt(at)
			if !isValid {
				at = f.nextCandidate(at + 1)
				continue
			}
			if !yield(at, c) {
				return
			}
			at = c.end
		}
	}
}

// nextCandidate returns the first offset, from the given one on, at which a valid chunk could begin.
func (f recordFile) nextCandidate(offset int) int {
	if f.log == 0 {
		return offset
	}
	i := bytes.Index(f.data[min(offset+plainHeader, len(f.data)):], binary.LittleEndian.AppendUint32(nil, uint32(f.log)))
	if i < 0 {
		return len(f.data)
	}
	return offset + i
}

// provesSynced reports whether later chunks show that the byte at an offset had been synced. If that byte is
// invalid, the file is damaged. Otherwise a power cut may have interrupted a write there.
func (f recordFile) provesSynced(offset int) bool {
	syncedOffsets := map[uint64]bool{}
	for _, c := range f.chunksFrom(offset) {
		if f.log == 0 && c.isFirst { // each record of a manifest is synced before the next one is written
			return true
		}
		// Pebble's synced offset omits full blocks, so it lags ever further behind. It still changes only with a
		// sync, and the second sync that ends after a chunk was made has also begun after it.
		syncedOffsets[c.synced] = true
		if c.synced > uint64(offset) || len(syncedOffsets) > 2 {
			return true
		}
	}
	return false
}

// manifestSummary is what the checks need of a manifest.
type manifestSummary struct {
	firstLog     uint64 // the writes of all earlier logs are in tables
	lastSequence uint64 // no table has a write with a higher sequence number
}

// add reads the leading fields of one record. Pebble writes them before the lists of tables.
func (m *manifestSummary) add(record []byte) {
	const comparer, firstLog, nextFile, lastSequence, previousLog, newBacking, oldBacking = 1, 2, 3, 4, 9, 105, 106
	f := wire.NewFields(record)
	for f.Len() > 0 && !f.CutOff() {
		switch f.Uvarint() {
		case comparer:
			f.Bytes()
		case firstLog:
			m.firstLog = f.Uvarint()
		case lastSequence:
			m.lastSequence = f.Uvarint()
		case nextFile, previousLog, oldBacking:
			f.Uvarint()
		case newBacking:
			f.Uvarint()
			f.Uvarint()
		default:
			return
		}
	}
}
