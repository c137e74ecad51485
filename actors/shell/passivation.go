package shell

// These constants control the early unloading of "visitors", devices that were silent for longer than
// Options.Idle. A visitor is unlikely to send again soon, and every device in memory adds work for the
// garbage collector.
//
// Early unloading begins when the number of devices that an event loop has in memory reaches the constant
// crowded. A visitor is then unloaded right after its first datagram, because most visitors send only one,
// and unloading is cheapest right after use. If it sends more, it stays in memory for only
// Options.Idle/visitShare.
const (
	crowded    = 4096
	visitShare = 20
)

// agesOf chooses the idle list for a device that has just been loaded into memory, which determines how soon
// it is unloaded again. If many devices are loaded and this device sends only rarely, it returns l.visitors,
// which has a short idle timeout. Otherwise it returns l.regulars.
func (l *loop) agesOf(c *cell) *ages {
	if l.awake() < crowded {
		return &l.regulars
	}
	if silent := l.now.Sub(c.state.LastHeard()); silent > l.options.Idle || silent < l.visitors.idle { // a visit begins or continues
		return &l.visitors
	}
	return &l.regulars
}

// beginsVisit reports whether a datagram is the first after a long silence (more than Options.Idle), from a
// device that is on the list for early unloading (l.visitors). It must be called before the device's cell c
// handles the datagram.
func (l *loop) beginsVisit(c *cell) bool {
	return c.ages == &l.visitors && l.now.Sub(c.state.LastHeard()) > l.options.Idle
}

func (l *loop) awake() int { return l.regulars.awake + l.visitors.awake }

// bedtime returns when the cell (a device's in-memory state) will have been idle long enough to be unloaded.
// The time is on the event loop's clock.
func (c *cell) bedtime() int64 { return c.last + int64(c.ages.idle) }

// nextToSleep returns the cell (a device's in-memory state) that is due to be unloaded first, or nil if no
// cell is loaded.
func (l *loop) nextToSleep() *cell {
	regular := l.regulars.oldest
	visitor := l.visitors.oldest
	if visitor == nil || regular != nil && regular.bedtime() <= visitor.bedtime() {
		return regular
	}
	return visitor
}

// canUnload reports whether the cell (a device's in-memory state) may be unloaded. A cell that has no work but
// is waiting for its device normally stays loaded. If the argument need is true, such a cell may be unloaded
// too, which abandons the wait.
func (c *cell) canUnload(need bool) bool {
	return c.lane.empty() && !c.state.Busy() && (need || !c.state.Waiting())
}

// sweep unloads from memory the devices that have been idle long enough, examining at most maxTurn devices
// per call. A device that cannot be unloaded yet is examined again after Options.Idle.
func (l *loop) sweep() {
	for range maxTurn {
		c := l.nextToSleep()
		if c == nil || l.clock < c.bedtime() {
			return
		}
		l.passivate(c, false)
	}
}

// makeRoom unloads the longest-idle devices from memory until the event loop is below its limit of loaded
// devices, and reports whether another device may be loaded. It gives up after examining 32 devices.
func (l *loop) makeRoom() bool {
	for range 32 {
		if l.awake() < l.quota() {
			return true
		}
		l.passivate(l.nextToSleep(), true)
	}
	return l.awake() < l.quota()
}

// quota returns how many devices this event loop may keep in memory, which is an equal share of the node's
// limit.
func (l *loop) quota() int { return max(1, int(l.shell.maxAwake.Load())/l.options.Loops) }

// SetMaxAwake changes Options.MaxAwake, the maximum number of endpoints in memory, to n, which must be
// at least 1. It may be called at any time. Excess endpoints are unloaded when other endpoints are
// loaded, or when they become idle.
func (s *Shell) SetMaxAwake(n int) { s.maxAwake.Store(int64(n)) }

// passivate unloads a device's in-memory state c. It caches the ID of the device's template (state shared by
// similar devices), which makes reloading cheap. If c cannot be unloaded yet (see [cell.canUnload]), it stays in
// memory and its idle time restarts with the normal timeout.
func (l *loop) passivate(c *cell, need bool) {
	if !c.canUnload(need) {
		c.ages.delist(c)
		c.ages = &l.regulars // a busy cell gets the full idle time
		c.ages.enlist(c, l.clock)
		if c.invoker == nil {
			_ = l.spawn(c) // fails only if the name is taken; the cell then runs without an actor
		}
		return
	}
	l.stats.passivated.Add(1)
	if state, ok := c.state.(interface{ Template() uint64 }); ok {
		l.guard(c.id, func() { c.shard.contacts.SetTemplate(c.id, state.Template()) })
	}
	l.drop(c)
}
