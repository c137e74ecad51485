package overload

// FairQueue keeps a FIFO queue for each key and serves these queues in round-robin order. The zero
// value is ready to use.
type FairQueue[K comparable, V any] struct {
	lines map[K][]V // the queues, oldest item first; empty queues are deleted
	turns []K       // the keys of lines in the order in which they are served
}

// Len returns the number of items in the queue for key.
func (q *FairQueue[K, V]) Len(key K) int { return len(q.lines[key]) }

// Push appends v to the queue for key.
func (q *FairQueue[K, V]) Push(key K, v V) {
	if q.lines == nil {
		q.lines = map[K][]V{}
	}
	if q.Len(key) == 0 {
		q.turns = append(q.turns, key)
	}
	q.lines[key] = append(q.lines[key], v)
}

// Pop removes and returns the oldest item of the next queue, in round-robin order, for which wanted
// returns true. found is false if there is no such queue.
func (q *FairQueue[K, V]) Pop(wanted func(key K, head V) bool) (v V, found bool) {
	for i, key := range q.turns {
		line := q.lines[key]
		if !wanted(key, line[0]) {
			continue
		}
		copy(q.turns[1:], q.turns[:i]) // skipped queues keep their position at the front
		q.turns = q.turns[1:]
		v, line[0] = line[0], v
		if len(line) > 1 {
			q.lines[key] = line[1:]
			q.turns = append(q.turns, key)
		} else {
			delete(q.lines, key)
		}
		return v, true
	}
	return v, false
}
