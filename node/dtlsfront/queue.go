package dtlsfront

import (
	"bytes"
	"net/netip"
	"time"

	"dormouse/actors/overload"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// queue holds hellos with a good cookie until their handshake may begin. DTLS has no "try
// later": a client that is ignored doubles its pause, and a fleet then comes back in waves
// with idle time between them. Source prefixes take turns, so that a storm in one network
// does not hold up the devices of another. It has no lock of its own.
type queue struct {
	limit, bytes int
	byPath       map[wire.ReturnPath]*queued
	byPrefix     overload.FairQueue[netip.Prefix, *queued]
}

// queued has a hello as bytes: parsed ones would be much work for the garbage collector.
type queued struct {
	path         wire.ReturnPath
	message      []byte
	record       uint64
	since, heard time.Time
	suspect      bool // a hello of another attempt has come after it, without a cookie
}

func (w *queued) hello() *clientHello {
	c, _ := parseHello(dtlsrec.Header{Sequence: w.record}, w.message) // it was parsed before
	return &c
}

// queuedBytes is the memory of an entry beside its message.
const queuedBytes = 512

// firstPause is the longest time after which clients repeat their hello for the first
// time; RFC 7925 section 11 recommends 9 s. Each later pause is twice the one before it.
const firstPause = 10 * time.Second

// abandoned reports that the client would have repeated its hello by now.
func (w *queued) abandoned(now time.Time) bool {
	return now.Sub(w.heard) > w.heard.Sub(w.since)+firstPause
}

// add keeps a copy of the hello; false: there is no room. A peer that waits keeps its place.
// The last eighth of the room is for prefixes of which nobody waits.
func (q *queue) add(now time.Time, path wire.ReturnPath, c *clientHello) bool {
	if w := q.byPath[path]; w != nil {
		if string(w.message) != string(c.message) { // the client began anew
			more := len(c.message) - len(w.message)
			if q.bytes+more > q.limit {
				return false
			}
			q.bytes += more
			w.message, w.record, w.since = bytes.Clone(c.message), c.record, now
		}
		w.record, w.heard, w.suspect = max(w.record, c.record), now, false
		return true
	}
	prefix, size, room := prefixOf(path.Peer.Addr()), queuedBytes+len(c.message), q.limit
	if q.byPrefix.Len(prefix) > 0 {
		room -= room / 8
	}
	if q.bytes+size > room {
		return false
	}
	if q.byPath == nil {
		q.byPath = map[wire.ReturnPath]*queued{}
	}
	q.byPath[path] = &queued{path, bytes.Clone(c.message), c.record, now, now, false}
	q.byPrefix.Push(prefix, q.byPath[path])
	q.bytes += size
	return true
}

// next takes the oldest hello of the next prefix that is not full; nil: there is none.
func (q *queue) next(full func(netip.Prefix) bool) *queued {
	w, found := q.byPrefix.Pop(func(p netip.Prefix, _ *queued) bool { return !full(p) })
	if !found {
		return nil
	}
	delete(q.byPath, w.path)
	if q.bytes -= queuedBytes + len(w.message); q.bytes == 0 {
		*q = queue{limit: q.limit} // maps never shrink
	}
	return w
}
