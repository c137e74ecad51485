package overload

import "time"

// LimitSends is a backlog from which a tenant may be held to its Allowance.
//
// Deprecated: A node lets Sends wait.
const LimitSends = 4096

// A message costs its payload and messageCost, in bytes. Each tenant may spend
// allowancePerSecond in a shard: about 200 small Sends, or 30 of a kilobyte.
const (
	messageCost        = 128
	allowancePerSecond = 32 << 10
)

// Allowance gives all tenants the same share of a shard. The zero value is ready.
//
// Deprecated: A node lets Sends wait.
type Allowance struct {
	second int64
	spent  map[string]int
}

// Spend reports that the tenant may have a message with so many bytes of payload.
func (a *Allowance) Spend(now time.Time, tenant string, payload int) bool {
	if a.spent == nil || a.second != now.Unix() {
		a.second, a.spent = now.Unix(), map[string]int{}
	}
	if a.spent[tenant] >= allowancePerSecond {
		return false
	}
	a.spent[tenant] += messageCost + payload
	return true
}

// Shares is a FairQueue with bounded room. A line may grow as long as it is shorter than the
// room that is free (Choudhury and Hahne, "Dynamic queue length thresholds"). So one line
// alone takes half of the room, n long lines take 1/(n+1) each, and a short line always finds
// a place.
//
// Deprecated: The shell has a waiting room, which is bounded in bytes.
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
