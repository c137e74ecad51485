package overload

import "time"

// Shares is a FairQueue with bounded room. A line may grow as long as it is shorter than the
// room that is free (Choudhury and Hahne, "Dynamic queue length thresholds"). So one line
// alone takes half of the room, n long lines take 1/(n+1) each, and a short line always finds
// a place.
type Shares[K comparable, V any] struct {
	Room int // for all lines together

	queue   FairQueue[K, V]
	waiting int
}

// Len is how many wait in all lines.
func (s *Shares[K, V]) Len() int { return s.waiting }

// LenOf is how many wait in one line.
func (s *Shares[K, V]) LenOf(key K) int { return s.queue.Len(key) }

// Offer adds to the end of a line. It returns false if the line has used up its share.
func (s *Shares[K, V]) Offer(key K, v V) bool {
	if s.LenOf(key) >= s.Room-s.waiting {
		return false
	}
	s.Push(key, v)
	return true
}

// Push adds to the end of a line whatever its share. The caller must bound that line.
func (s *Shares[K, V]) Push(key K, v V) {
	s.queue.Push(key, v)
	s.waiting++
}

// Pop takes the head of the line whose turn it is.
func (s *Shares[K, V]) Pop() (v V, found bool) {
	if v, found = s.queue.Pop(func(K, V) bool { return true }); found {
		s.waiting--
	}
	return v, found
}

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
