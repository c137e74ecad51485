package overload

import "time"

const (
	// commitPeriod is half the time after which a device repeats a request (RFC 7252 ACK_TIMEOUT).
	commitPeriod = time.Second
	leastCommits = 512
)

// CommitWindow limits the messages that wait for their commit to those that the disk takes in
// a second. Commits keep their order, so a longer queue there would make the answers of all
// tenants late. The zero value is ready.
type CommitWindow struct {
	period        time.Duration // the number of the current one
	last, current int           // commits of the period before it, and of this one
}

// Committed counts a message. now is the time since any fixed instant.
func (w *CommitWindow) Committed(now time.Duration) {
	w.advance(now)
	w.current++
}

// Size is how many messages may wait for their commit.
func (w *CommitWindow) Size(now time.Duration) int {
	w.advance(now)
	return max(leastCommits, w.last, w.current)
}

func (w *CommitWindow) advance(now time.Duration) {
	switch period := now / commitPeriod; period {
	case w.period:
	case w.period + 1:
		*w = CommitWindow{period: period, last: w.current}
	default:
		*w = CommitWindow{period: period}
	}
}
