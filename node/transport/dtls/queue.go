package dtls

import (
	"bytes"
	"net/netip"
	"time"

	"dormouse/actors/overload"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// queue holds ClientHello messages with a valid cookie until their handshakes may start. DTLS has no
// "try again later" response: an ignored client doubles its retransmission timeout, so a fleet would
// return in waves with idle time in between. Source address prefixes are served in rotation, so that a
// connection storm in one network does not delay the devices in another. A queue is not safe for
// concurrent use.
type queue struct {
	limit, bytes int
	byPath       map[wire.ReturnPath]*queued
	byPrefix     overload.FairQueue[netip.Prefix, *queued]
}

// queued is a ClientHello that waits in the queue. It stores the raw message, because many parsed
// hellos would put a high load on the garbage collector.
type queued struct {
	path         wire.ReturnPath
	message      []byte
	record       uint64
	since, heard time.Time
	suspect      bool // a later hello without a cookie suggests that the client has restarted
}

func (w *queued) hello() *clientHello {
	c, _ := parseHello(dtlsrec.Header{Sequence: w.record}, w.message) // cannot fail: the message was parsed before
	return &c
}

// queuedBytes is the memory overhead that is counted for each queue entry in addition to its message,
// in bytes.
const queuedBytes = 512

// maxInitialRetransmitTimeout is the longest initial retransmission timeout that clients are expected to use for their
// hello; RFC 7925 section 11 recommends 9 s. Each later timeout is twice the previous one.
const maxInitialRetransmitTimeout = 10 * time.Second

// abandoned reports whether the client seems to have given up, because it would otherwise have
// retransmitted its hello by now.
func (w *queued) abandoned(now time.Time) bool {
	return now.Sub(w.heard) > w.heard.Sub(w.since)+maxInitialRetransmitTimeout
}

// add queues a copy of a ClientHello, and returns false if the queue has no room for it. A peer that is
// already queued keeps its position. The last eighth of the capacity is reserved for source prefixes
// that have no queued hello.
func (q *queue) add(now time.Time, path wire.ReturnPath, c *clientHello) bool {
	if w := q.byPath[path]; w != nil {
		if string(w.message) != string(c.message) { // the client has restarted its handshake
			more := len(c.message) - len(w.message)
			if q.bytes+more > q.limit {
				return false
			}
			q.bytes += more
			w.message = bytes.Clone(c.message)
			w.record = c.record
			w.since = now
		}
		w.record = max(w.record, c.record)
		w.heard = now
		w.suspect = false
		return true
	}
	prefix := prefixOf(path.Peer.Addr())
	size := queuedBytes + len(c.message)
	room := q.limit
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

// next removes and returns the next queued ClientHello. It serves the clients' address prefixes round-robin,
// and takes the oldest hello of the prefix. It skips prefixes for which the callback full returns true, and
// returns nil if no hello is eligible.
func (q *queue) next(full func(netip.Prefix) bool) *queued {
	w, found := q.byPrefix.Pop(func(p netip.Prefix, _ *queued) bool { return !full(p) })
	if !found {
		return nil
	}
	delete(q.byPath, w.path)
	q.bytes -= queuedBytes + len(w.message)
	if q.bytes == 0 {
		*q = queue{limit: q.limit} // free the maps, because Go maps never shrink
	}
	return w
}
