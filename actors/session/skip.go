package session

import (
	"time"

	"dormouse/codec/dtlsrec"
)

const (
	// skipEpoch is 2025-01-01T00:00:00Z in Unix milliseconds.
	skipEpoch = 1735689600000
	// skipRate is how many DTLS sequence numbers per millisecond [Session.SkipAhead] assumes when it derives
	// a sequence number from the clock. No session can use numbers that fast, because each Block of numbers
	// costs a commit and a round trip. At this rate, the 48-bit numbers last until the year 2164.
	skipRate = Block
)

// SkipAhead advances the DTLS sequence number of a session that was restored from a backup, and that
// has sent an unknown number of records since the backup was made. The new number is derived from the
// time alone, so it exceeds every number used before, even if this or another backup was restored
// earlier. A fixed increment would repeat nonces in that case. Receivers accept any number above their
// replay window (RFC 6347 section 4.1.2.6).
//
// SkipAhead returns false if now does not yield a usable number. The session must then be dropped.
func (s *Session) SkipAhead(now time.Time) bool {
	elapsed := now.UnixMilli() - skipEpoch
	next := uint64(elapsed) * skipRate
	if elapsed <= 0 || next <= s.reserved || next > dtlsrec.MaxSequence {
		return false
	}
	s.next = next
	s.reserved = next
	s.dirty = true
	return true
}

// Skip leaves out n sequence numbers of a session that has not been stored yet. A caller that cannot tell whether an
// earlier copy of the session was stored uses it to keep the nonces of the two copies apart.
func (s *Session) Skip(n uint64) {
	s.next += n
	s.reserve()
}
