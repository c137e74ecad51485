package overload

// turns schedules queues round robin, with one datagram per turn. A queue from which several datagrams
// were taken at once skips a corresponding number of turns (deficit round robin). The zero value is
// ready to use.
type turns[Q queue] struct {
	order []Q // the scheduled queues; the first is served next
}

type queue interface {
	empty() bool
	state() *turn
}

// turn is the per-queue state of the round-robin scheduler [turns].
type turn struct {
	listed bool
	owed   int // the number of turns that the queue must skip
}

func (t *turn) state() *turn { return t }

// enlist adds q to the round-robin order, unless it is already scheduled.
func (t *turns[Q]) enlist(q Q) {
	if s := q.state(); !s.listed {
		s.listed = true
		t.order = append(t.order, q)
	}
}

// next returns the queue to serve next. found is false if all queues are empty.
func (t *turns[Q]) next() (q Q, found bool) {
	for len(t.order) > 0 {
		q = t.order[0]
		t.order = t.order[1:]
		s := q.state()
		if q.empty() {
			s.listed = false
			continue
		}
		t.order = append(t.order, q)
		if s.owed == 0 {
			return q, true
		}
		s.owed--
	}
	return q, false
}

// Each tenant has these five waiting lines in the overload queue, and each waiting device is in one of them.
// A device can move to a line that is listed later.
const (
	cold = iota // the slot is served only while the tenant has nothing else to serve; see WaitingEntry.Cold
	usual
	crowded // the slot is filling up, so the device would lose datagrams if it waited longer
	urgent
	held // the slot is not served until WaitingRoom.Advance releases it
)

// tenant holds one tenant's waiting lines in the overload queue. Scheduling has two levels: tenants are
// served round robin, and each tenant serves its own lines round robin.
type tenant struct {
	turn
	turns[*line]
	lines [held + 1]line
	index uint32
	bytes int
}

func (t *tenant) empty() bool {
	return t.lines[cold].empty() && t.lines[usual].empty() && t.lines[crowded].empty() && t.lines[urgent].empty()
}

// nextLine returns the line to serve next. The tenant must not be empty.
func (t *tenant) nextLine() *line {
	if l, found := t.next(); found {
		return l
	}
	return &t.lines[cold]
}

// line is a first-in, first-out list of the devices' queue slots.
type line struct {
	turn
	tickets []ticket
}

// ticket is an entry in a waiting line that refers to one device's queued datagrams. It becomes invalid once
// those datagrams have left the overload queue.
type ticket struct{ handle, serial uint32 }

func (l *line) empty() bool { return len(l.tickets) == 0 }

func (l *line) pop() (t ticket) {
	t = l.tickets[0]
	l.tickets = l.tickets[1:]
	return t
}
