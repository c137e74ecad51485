package overload

import "time"

// LimitSends is the backlog at which a tenant's Send messages may be limited to the tenant's Allowance.
//
// Deprecated: A node queues Send messages instead of limiting them.
const LimitSends = 4096

// These constants define a tenant's [Allowance], in bytes. Each message is charged its payload size plus
// messageCost. A tenant may spend allowancePerSecond in each shard, which is about 200 small Sends or 30
// Sends of one kilobyte per second.
const (
	messageCost        = 128
	allowancePerSecond = 32 << 10
)

// Allowance is a rate limiter that gives every tenant the same share of a shard. The zero value is
// ready to use.
//
// Deprecated: A node queues Send messages instead of limiting them.
type Allowance struct {
	second int64
	spent  map[string]int
}

// Spend reports whether the tenant has any allowance left in the current second. If so, it charges the
// tenant for a message with the given payload size in bytes.
func (a *Allowance) Spend(now time.Time, tenant string, payload int) bool {
	if a.spent == nil || a.second != now.Unix() {
		a.second = now.Unix()
		a.spent = map[string]int{}
	}
	if a.spent[tenant] >= allowancePerSecond {
		return false
	}
	a.spent[tenant] += messageCost + payload
	return true
}

// Shares is a FairQueue with a limited total capacity. Each key's queue may grow while it is shorter
// than the remaining free capacity (Choudhury and Hahne, "Dynamic queue length thresholds"). A single
// queue can therefore use half of the capacity, n long queues use 1/(n+1) each, and a short queue
// always has room.
//
// Deprecated: The shell has its own overload queue (the waiting room), which is limited in bytes.
type Shares[K comparable, V any] struct {
	Room int // total capacity of all queues

	queue   FairQueue[K, V]
	waiting int
}

// Len returns the total number of items in all queues.
func (s *Shares[K, V]) Len() int { return s.waiting }

// LenOf returns the number of items in the queue for key.
func (s *Shares[K, V]) LenOf(key K) int { return s.queue.Len(key) }

// Offer appends v to the queue for key. If that queue has used up its share of the capacity, Offer adds
// nothing and returns false.
func (s *Shares[K, V]) Offer(key K, v V) bool {
	if s.LenOf(key) >= s.Room-s.waiting {
		return false
	}
	s.Push(key, v)
	return true
}

// Push appends v to the queue for key even if the queue has used up its share. The caller must limit
// the length of that queue.
func (s *Shares[K, V]) Push(key K, v V) {
	s.queue.Push(key, v)
	s.waiting++
}

// Pop removes and returns the oldest item of the next queue in round-robin order. found is false if all
// queues are empty.
func (s *Shares[K, V]) Pop() (v V, found bool) {
	v, found = s.queue.Pop(func(K, V) bool { return true })
	if found {
		s.waiting--
	}
	return v, found
}
