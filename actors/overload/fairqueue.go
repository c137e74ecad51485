package overload

// FairQueue has a line for each key, and the lines take turns. The zero value is ready.
type FairQueue[K comparable, V any] struct {
	lines map[K][]V // oldest first; none is empty
	turns []K       // the keys of lines; the first is next
}

// Len is how many wait in the line of a key.
func (q *FairQueue[K, V]) Len(key K) int { return len(q.lines[key]) }

// Push adds to the end of a line.
func (q *FairQueue[K, V]) Push(key K, v V) {
	if q.lines == nil {
		q.lines = map[K][]V{}
	}
	if q.Len(key) == 0 {
		q.turns = append(q.turns, key)
	}
	q.lines[key] = append(q.lines[key], v)
}

// Pop takes the head of the next line for which wanted is true.
func (q *FairQueue[K, V]) Pop(wanted func(key K, head V) bool) (v V, found bool) {
	for i, key := range q.turns {
		line := q.lines[key]
		if !wanted(key, line[0]) {
			continue
		}
		copy(q.turns[1:], q.turns[:i]) // those that were passed over stay in front
		q.turns = q.turns[1:]
		v, line[0] = line[0], v
		if len(line) > 1 {
			q.lines[key], q.turns = line[1:], append(q.turns, key)
		} else {
			delete(q.lines, key)
		}
		return v, true
	}
	return v, false
}
