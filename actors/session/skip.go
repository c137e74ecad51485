package session

import (
	"time"

	"dormouse/codec/dtlsrec"
)

const (
	// skipEpoch is 2025-01-01T00:00:00Z in Unix milliseconds.
	skipEpoch = 1735689600000
	// skipRate is sequence numbers a millisecond: more than a session can use, since each
	// block costs a commit and a round trip. The 48 bits last until the year 2164.
	skipRate = Block
)

// SkipAhead is for a session out of a backup, which has sent an unknown number of records
// since. It goes on at a sequence number that follows from the time alone. That is above
// all that the session used before, even where this or another backup was restored
// earlier; a fixed step would repeat nonces then. Receivers take any number above their
// window (RFC 6347 section 4.1.2.6).
//
// It reports false where the clock gives no such number: the session must be dropped.
func (s *Session) SkipAhead(now time.Time) bool {
	elapsed := now.UnixMilli() - skipEpoch
	next := uint64(elapsed) * skipRate
	if elapsed <= 0 || next <= s.reserved || next > dtlsrec.MaxSequence {
		return false
	}
	s.next, s.reserved, s.dirty = next, next, true
	return true
}
