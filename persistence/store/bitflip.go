package store

import (
	"encoding/binary"
	"hash/crc32"
	"math/bits"
)

// maxCorrected is the length up to which a flipped bit is corrected. Other damage is mistaken for a flipped bit
// once in 2^29 cases for each byte, which is once in 130,000 cases for a usual block.
const maxCorrected = 128 << 10

// correctBit makes data match its stored checksum by flipping one bit in either, and reports whether it could.
func correctBit(data, stored []byte) bool {
	have := checksum(data)
	want := binary.LittleEndian.Uint32(stored)
	if bits.OnesCount32(have^want) == 1 {
		binary.LittleEndian.PutUint32(stored, have)
		return true
	}
	if len(data) > maxCorrected {
		return false
	}
	// A CRC is linear, so the change that a bit causes depends only on its distance from the end.
	difference := bits.RotateLeft32((have-checksumMask)^(want-checksumMask), 15)
	change := uint32(1)
	for bit := 8*len(data) - 1; bit >= 0; bit-- {
		change = change>>1 ^ crc32.Castagnoli*(change&1)
		if change == difference {
			data[bit/8] ^= 1 << (bit % 8)
			return true
		}
	}
	return false
}

// correctChunk tries to correct one flipped bit in the chunk at an offset, and reports whether it could.
func (f recordFile) correctChunk(offset int) bool {
	b := f.restOfBlock(offset)
	for bit := range 8 * min(len(b), syncedHeader) { // the checksum does not cover the length
		b[bit/8] ^= 1 << (bit % 8)
		if _, isValid := f.chunkAt(offset); isValid || f.fillerAt(offset) > 0 {
			return true
		}
		b[bit/8] ^= 1 << (bit % 8)
	}
	_, size := measureChunk(b)
	return size > 0 && correctBit(b[6:size], b[:4])
}
