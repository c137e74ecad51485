package outbound

import "time"

// BreakerThreshold is the number of consecutive failed calls after which a Breaker opens.
const BreakerThreshold = 5

// Breaker is a circuit breaker for the calls to one server. While it is open, the caller should send
// only one request at a time and pause after each, so that queued messages do not use up their retries.
// The zero Breaker is closed. A Breaker is not safe for concurrent use.
type Breaker struct {
	failures    int // consecutive failed calls
	pausedUntil time.Time
}

// IsOpen reports whether the last BreakerThreshold calls have all failed.
func (b *Breaker) IsOpen() bool { return b.failures >= BreakerThreshold }

// PausedUntil returns the earliest time at which the server may be called again. That time may be in
// the past.
func (b *Breaker) PausedUntil() time.Time { return b.pausedUntil }

// RecordFailure counts a failed call, and starts a pause if the breaker is open. The failure that opens
// the breaker pauses for pauses[0], and each further failure uses the next duration in pauses. The last
// duration repeats.
func (b *Breaker) RecordFailure(now time.Time, pauses []time.Duration) {
	b.failures++
	if b.IsOpen() {
		b.pausedUntil = now.Add(pauses[min(b.failures-BreakerThreshold, len(pauses)-1)])
	}
}

// RecordSuccess records a successful call, which closes the breaker. It does not shorten a pause that
// has already started.
func (b *Breaker) RecordSuccess() { b.failures = 0 }
