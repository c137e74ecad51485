package shell

// These constants control how devices that rarely send are evicted from memory early, which saves garbage collection
// work. They apply to devices that had been silent for longer than Options.Idle.
const (
	// crowded is the number of devices in an event loop's memory at which early eviction begins. A device that rarely
	// sends is then evicted right after its first datagram. Most send only one, and eviction is cheapest right after
	// use.
	crowded = 4096
	// visitShare shortens the idle timeout to Options.Idle/visitShare for such a device that sends more datagrams.
	visitShare = 20
)

// agesOf returns the eviction list for a device that has just been loaded into memory. When many devices are loaded, a
// device that rarely sends gets the list with the short idle timeout. All others get the list with the normal timeout.
func (l *loop) agesOf(c *cell) *ages {
	if l.awake() < crowded {
		return &l.regulars
	}
	if silent := l.now.Sub(c.state.LastHeard()); silent > l.options.Idle || silent < l.visitors.idle { // a visit begins or continues
		return &l.visitors
	}
	return &l.regulars
}

// beginsVisit reports whether a device that is marked for early eviction has been silent for longer than Options.Idle.
// It must be called before the device's new datagram is handled, because that ends the silence.
func (l *loop) beginsVisit(c *cell) bool {
	return c.ages == &l.visitors && l.now.Sub(c.state.LastHeard()) > l.options.Idle
}

func (l *loop) awake() int { return l.regulars.awake + l.visitors.awake }

// bedtime returns the time at which the device's idle timeout expires, so that it can be evicted from memory. The time
// is in nanoseconds on the event loop's clock.
func (c *cell) bedtime() int64 { return c.last + int64(c.ages.idle) }

// nextToSleep returns the in-memory device whose idle timeout expires first, or nil if no device is in memory.
func (l *loop) nextToSleep() *cell {
	regular := l.regulars.oldest
	visitor := l.visitors.oldest
	if visitor == nil || regular != nil && regular.bedtime() <= visitor.bedtime() {
		return regular
	}
	return visitor
}

// canUnload reports whether the device's state can be evicted from memory, which requires that it has no pending work.
// Waiting for a message from the device also prevents eviction, unless the caller passes true to abandon that wait.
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

// SetMaxAwake sets the maximum number of devices in memory to n, which must be at least 1. It may be called at any
// time. Excess devices are evicted gradually, as they become idle or others are loaded.
func (s *Shell) SetMaxAwake(n int) { s.maxAwake.Store(int64(n)) }

// passivate evicts a device's state from memory. If the state is still in use, it restarts the idle timeout instead.
// Passing true also evicts a state that is only waiting for a message from its device.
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
	// Caching the ID of the template (state shared by similar devices) makes reloading cheap.
	if c.state != nil {
		l.guard(c.id, func() { c.shard.contacts.SetTemplate(c.id, c.state.Template()) })
	}
	l.retire(c)
	l.drop(c)
}
