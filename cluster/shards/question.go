package shards

import (
	"encoding/binary"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// This file encodes the requests and responses with which a member copies a shard's state from another
// node (see docs/formats/raft.md). Each request names the data that it wants, so a request that received
// no response can be repeated.
//
//	question = version(1) shard(2) session(8) asks(1) body
//	answer   = version(1) session(8) index(varint) term(varint) members(text) body
const transferVersion = 2

// The kinds of request in the state transfer protocol.
const (
	askRanges  = 1 // digests of the key ranges from a position on; the body is grain(varint) class(1) key
	askRecords = 2 // the records of the spans in the body
	askEnd     = 3 // ends the session
	askSize    = 4 // the estimated size of the state
)

// question is a request that a node sends while it copies a shard's snapshot from another node. For example, it asks
// for the hashes or the records of some key ranges.
type question struct {
	shard   ids.Shard
	session uint64 // 0 starts a new session
	asks    byte
	grain   int // approximate size of a range in bytes; 0 asks for whole classes, without digests
	from    place
	spans   []span
}

func (q *question) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint16(append(dst, transferVersion), uint16(q.shard))
	dst = binary.BigEndian.AppendUint64(dst, q.session)
	dst = append(dst, q.asks)
	switch q.asks {
	case askRanges:
		dst = append(binary.AppendUvarint(dst, uint64(q.grain)), byte(q.from.class))
		dst = append(dst, q.from.key...)
	case askRecords:
		for _, s := range q.spans {
			dst = appendText(appendText(append(dst, byte(s.class)), s.from), s.to)
		}
	}
	return dst
}

// errQuestion is returned for a state transfer request that is malformed or has an unknown version.
var errQuestion = fmt.Errorf("%w: a request for a state", ErrFrame)

func parseQuestion(b []byte) (q question, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	q = question{shard: ids.Shard(f.Uint16()), session: f.Uint64(), asks: f.Byte()}
	switch q.asks {
	case askRanges:
		q.grain = int(f.Uvarint() & (1<<31 - 1))
		q.from = place{wire.Class(f.Byte()), f.Rest()}
	case askRecords:
		for f.Len() > 0 && !f.CutOff() {
			q.spans = append(q.spans, span{wire.Class(f.Byte()), f.Bytes(), f.Bytes()})
		}
	case askEnd, askSize:
	default:
		f.Fail()
	}
	if f.Err() != nil || version != transferVersion {
		return question{}, errQuestion
	}
	return q, nil
}

func appendText(dst, text []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

// appendRanges encodes a list of key ranges and their hashes for a snapshot transfer, and appends it to dst. The
// argument next is the position at which the receiver should continue, or zero after the last range.
func appendRanges(dst []byte, list []digested, next place) []byte {
	// The body starts with the position at which to continue, as a length-prefixed class(1) and key. It is empty after
	// the last range.
	var on []byte
	if next.class != 0 {
		on = append([]byte{byte(next.class)}, next.key...)
	}
	dst = appendText(dst, on)
	// Each range is class(1) to(text) digest(16). It starts where the previous one ends, or at the start of its class.
	for i := range list {
		dst = append(appendText(append(dst, byte(list[i].class)), list[i].to), list[i].sum[:]...)
	}
	return dst
}

// parseRanges decodes the key ranges and hashes in a snapshot transfer response, and the position at which to continue.
// The first range starts at the given position. It returns ErrFrame if the ranges are malformed or cover records that
// are not replicated.
func parseRanges(b []byte, from place) (list []digested, next place, err error) {
	f := wire.NewFields(b)
	if on := f.Bytes(); len(on) > 0 {
		next = place{wire.Class(on[0]), on[1:]}
	}
	for f.Len() > 0 && !f.CutOff() {
		d := digested{span: span{class: wire.Class(f.Byte()), to: f.Bytes()}}
		copy(d.sum[:], f.Cut(len(d.sum)))
		if d.class == from.class {
			d.from = from.key
		}
		again := len(list) > 0 && d.class == from.class && len(from.key) == 0
		if again || len(d.to) > 0 && string(d.to) <= string(d.from) || !isReplicatedClass(d.class) {
			f.Fail()
		}
		from = place{d.class, d.to}
		list = append(list, d)
	}
	if f.Err() != nil {
		return nil, place{}, fmt.Errorf("%w: invalid key ranges in a shard snapshot", ErrFrame)
	}
	return list, next, nil
}

// isReplicatedClass reports whether records of class c belong to the replicated state. The other classes are
// private to a replica, and a state transfer must never change them. Unknown classes count as state,
// because a newer release may have added them.
func isReplicatedClass(c wire.Class) bool {
	switch c {
	case wire.ClassLog, wire.ClassRaft, wire.ClassStaged, wire.ClassNode:
		return false
	}
	return c != 0
}

// appendRecords encodes the records in b for a snapshot transfer response, and appends them to dst. The argument left
// lists the requested key ranges that did not fit, so that the receiver can ask for them again.
func appendRecords(dst []byte, left []span, b *wire.Batch) []byte {
	var from []byte
	if len(left) > 0 {
		from = left[0].from
	}
	// The body is the number of remaining spans (varint), the key at which the first continues (text), and the batch.
	dst = appendText(binary.AppendUvarint(dst, uint64(len(left))), from)
	return append(dst, b.Bytes()...)
}

// parseRecords decodes a snapshot transfer response that carries records. It returns the requested key ranges that have
// yet to be fetched, and the received records as an encoded batch.
func parseRecords(body []byte, asked []span) (left []span, part []byte, err error) {
	f := wire.NewFields(body)
	n := f.Uvarint()
	from := f.Bytes()
	part = f.Rest()
	if f.Err() != nil || n > uint64(len(asked)) {
		return nil, nil, fmt.Errorf("%w: invalid records in a shard snapshot", ErrFrame)
	}
	left = asked[uint64(len(asked))-n:]
	if n > 0 {
		left[0].from = from
	}
	if _, err := wire.ParseBatch(part); err != nil {
		return nil, nil, fmt.Errorf("cannot read the records of a shard snapshot: %w", err)
	}
	return left, part, nil
}
