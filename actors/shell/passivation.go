package shell

// A device that was silent for longer than Options.Idle will hardly speak again within it,
// and each cell in memory is work for the garbage collector. So beyond crowded cells in a
// loop, such a visitor stays for one in visitShare of that time. After its first datagram it
// does not stay at all: most send only one, and it is cheapest to drop what was just used.
const (
	crowded    = 4096
	visitShare = 20
)

// agesOf is the list for a cell that was just loaded.
func (l *loop) agesOf(c *cell) *ages {
	if l.awake() < crowded {
		return &l.regulars
	}
	if silent := l.now.Sub(c.state.LastHeard()); silent > l.options.Idle || silent < l.visitors.idle { // it comes, or its visit goes on
		return &l.visitors
	}
	return &l.regulars
}

// beginsVisit is asked before a cell handles a datagram.
func (l *loop) beginsVisit(c *cell) bool {
	return c.ages == &l.visitors && l.now.Sub(c.state.LastHeard()) > l.options.Idle
}

func (l *loop) awake() int { return l.regulars.awake + l.visitors.awake }

// bedtime is when the cell has been idle for long enough, on the loop's clock.
func (c *cell) bedtime() int64 { return c.last + int64(c.ages.idle) }

// nextToSleep is the cell with the earliest bedtime, nil for none.
func (l *loop) nextToSleep() *cell {
	regular, visitor := l.regulars.oldest, l.visitors.oldest
	if visitor == nil || regular != nil && regular.bedtime() <= visitor.bedtime() {
		return regular
	}
	return visitor
}

// sleepy reports that the cell may be passivated, if need be at the cost of
// what it waits for.
func (c *cell) sleepy(need bool) bool {
	return c.lane.empty() && !c.state.Busy() && (need || !c.state.Waiting())
}

// sweep passivates cells that had no event for long, a few a turn. One that
// cannot sleep is asked again after Options.Idle.
func (l *loop) sweep() {
	for range maxTurn {
		c := l.nextToSleep()
		if c == nil || l.clock < c.bedtime() {
			return
		}
		l.passivate(c, false)
	}
}

// makeRoom keeps the cells below the bound, at the cost of the oldest. If those
// that it looks at are all busy, the answer is no.
func (l *loop) makeRoom() bool {
	for range 32 {
		if l.awake() < l.quota() {
			return true
		}
		l.passivate(l.nextToSleep(), true)
	}
	return l.awake() < l.quota()
}

// quota is the loop's part of the cells in memory.
func (l *loop) quota() int { return max(1, int(l.shell.maxAwake.Load())/l.options.Loops) }

// SetMaxAwake changes Options.MaxAwake, at least 1, at any time. What is more than
// that already goes with the next events of other endpoints, or of itself.
func (s *Shell) SetMaxAwake(n int) { s.maxAwake.Store(int64(n)) }

func (l *loop) passivate(c *cell, need bool) {
	if !c.sleepy(need) {
		c.ages.delist(c)
		c.ages = &l.regulars // it has more to do than a visitor
		c.ages.enlist(c, l.clock)
		if c.invoker == nil {
			_ = l.spawn(c) // it fails only if the name is taken, and the cell runs without an actor then
		}
		return
	}
	l.stats.passivated.Add(1)
	if state, ok := c.state.(interface{ Template() uint64 }); ok {
		l.guard(c.id, func() { c.shard.contacts.SetTemplate(c.id, state.Template()) })
	}
	l.drop(c)
}
