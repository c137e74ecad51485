package outbound

import "time"

// BreakerThreshold is how many calls in a row must fail before a Breaker opens.
const BreakerThreshold = 5

// Breaker is a circuit breaker for one server. While it is open, the caller sends one request
// at a time and pauses after each, so that waiting messages do not use up their attempts.
// The zero Breaker is closed. It is not safe for concurrent use.
type Breaker struct {
	failures    int // calls in a row
	pausedUntil time.Time
}

// IsOpen reports that the last BreakerThreshold calls have all failed.
func (b *Breaker) IsOpen() bool { return b.failures >= BreakerThreshold }

// PausedUntil returns the earliest time for the next call, which may be in the past.
func (b *Breaker) PausedUntil() time.Time { return b.pausedUntil }

// RecordFailure counts a failed call. The failure that opens the breaker starts the first of
// the pauses, and each further one the next. The last pause is repeated.
func (b *Breaker) RecordFailure(now time.Time, pauses []time.Duration) {
	if b.failures++; b.IsOpen() {
		b.pausedUntil = now.Add(pauses[min(b.failures-BreakerThreshold, len(pauses)-1)])
	}
}

// RecordSuccess closes the breaker. A pause that has begun still runs to its end.
func (b *Breaker) RecordSuccess() { b.failures = 0 }
