// Package binaries is the bytes of managed objects as a shard keeps them: a stream
// that is cut into parts, and a head that says which parts count.
//
//	Writer ── part 0, 1, 2 … (wire.ClassBytes, under the number of the upload)
//	       ── head (wire.ClassBinary): from now on the object has these bytes
//	Reader ── head ── part n ── bytes, from any offset
//
// It promises that what is read is what was written, whole or not at all: parts
// never change, and count from the moment that their head is committed. An upload
// that broke off has no head, and Abandoned finds it. Memory does not grow with the
// length: a Writer has one part, and the parts that were read last are in one Cache.
//
// It makes records and reads them. Who commits them, and where, is the caller's.
package binaries
