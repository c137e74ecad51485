// Package binaries stores the files that belong to managed objects, such as firmware images, as records of a shard.
// A file is cut into parts, and a head record says which parts belong to it.
//
//	Writer ── part 0, 1, 2 … (wire.ClassBytes, under the number of the upload)
//	       ── head (wire.ClassBinary): from now on the object has these bytes
//	Reader ── head ── part n ── bytes, from any offset
//
// A file is read exactly as it was written, or not at all: parts never change, and become visible when their head
// is committed. An interrupted upload has no head, and [Abandoned] finds it. Memory use does not grow with the size
// of a file: a [Writer] holds one part, and the parts that were read last are in one [Cache].
//
// The package builds and reads the records. The caller commits them, and chooses the shard.
package binaries
