package observe

import "hash/crc32"

// A BlockDigest identifies the first block of a long notification. It holds the block's length, and 21 bits of its CRC.
// The zero value stands for an unknown block.
type BlockDigest uint32

const lengthMask = 1<<11 - 1

// DigestOf returns the digest of a block. Only the first 2047 bytes count.
func DigestOf(block []byte) BlockDigest {
	block = block[:min(len(block), lengthMask)]
	return BlockDigest(crc32.ChecksumIEEE(block)&^lengthMask | uint32(len(block)))
}

// Begins reports whether body begins with the block. An unknown block begins every body.
func (d BlockDigest) Begins(body []byte) bool {
	length := int(d & lengthMask)
	return len(body) >= length && DigestOf(body[:length]) == d
}
