package shell

import (
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A shard's new leader has empty caches, so each message needs several random reads of the store, which cost more than
// handling the message. Reading the same records in key order is many times cheaper. After the first cache miss, the
// event loop therefore fills the caches sequentially, one shard after another. This warm-up runs in short steps between
// passes of the loop, and gets a limited share of its time.
//
// A device is called cold while its records are not cached and its shard is still warming up, and warm otherwise. An
// idle loop serves a cold device at once. An overloaded loop serves a tenant's warm devices first, because the cold
// ones will soon be cheaper to serve.

const (
	warmUpPause    = 5 * time.Millisecond // the minimum time between two slices of the warm-up
	maxWarmUpSlice = 50 * time.Millisecond
	// headStart is how long a new leader gives filling its caches priority over serving queued devices. That is enough
	// to cache all devices of a small fleet, and an initial supply of those of a large fleet.
	headStart = 3 * time.Second
)

// maxWarmUpSteps is the maximum number of cache warm-up steps in one time slice. It matters with a simulated clock,
// which does not advance while the loop works and so would never end the slice.
const maxWarmUpSteps = 256

// warmUp records which of a shard's caches need filling. The cache of contact records keeps its own state.
type warmUp struct {
	templatesMissed bool
	lookahead       lookahead

	missedSigns  []wire.Class // the classes of routing entries that have had a miss, in that order
	scannedSigns int          // how many classes in missedSigns have been read completely
	nextSign     []byte       // the key at which readSignsAhead continues

	hasCold bool // the overload queue may hold cold devices of the shard
}

// missSign records that a routing entry of the given class had to be read from the store.
func (w *warmUp) missSign(class wire.Class) {
	if !slices.Contains(w.missedSigns, class) {
		w.missedSigns = append(w.missedSigns, class)
	}
}

func (s *shard) needsSigns() bool { return s.warmUp.scannedSigns < len(s.warmUp.missedSigns) }

func (s *shard) needsTemplates() bool {
	return s.warmUp.templatesMissed && s.contacts.HasTemplatesAhead()
}

// needsDevices reports whether the warm-up still has to read contact records or templates of the shard.
func (s *shard) needsDevices() bool { return s.contacts.ShouldReadAhead() || s.needsTemplates() }

// warmUpShare returns the fraction of the event loop's time that may currently be spent on filling the caches. It is
// lowest while devices that are already cached are waiting to be served.
func (l *loop) warmUpShare() float64 {
	switch {
	case l.parked > 0 && l.clock < l.headStartEnd:
		return 7. / 8
	case l.lines.room.Devices() == 0:
		return 1. / 2
	case l.favoursWarmUp():
		return 7. / 8
	}
	return 1. / 5
}

// favoursWarmUp reports whether filling the caches has priority over serving queued devices. That is the case during
// headStart, and whenever no queued device is cached, because filling the caches first is then faster than reading each
// device's records individually.
func (l *loop) favoursWarmUp() bool { return !l.lines.room.HasWarm() || l.clock < l.headStartEnd }

// warmUp fills the caches of newly led shards for one time slice, unless the previous slice ended less than warmUpPause
// ago. The slice is sized so that the warm-up gets the fraction warmUpShare of the loop's time, up to maxWarmUpSlice.
func (l *loop) warmUp() {
	if l.closing || l.clock < l.nextWarmUp {
		return
	}
	began := time.Now()
	steps := 0
	share := l.warmUpShare()
	served := warmUpPause + time.Duration(l.clockOf(began)-l.nextWarmUp)
	slice := min(time.Duration(float64(served)*share/(1-share)), maxWarmUpSlice)
	for l.warming = l.warmUpStep(); l.warming; l.warming = l.warmUpStep() {
		steps++
		if steps == maxWarmUpSteps || time.Since(began) >= slice {
			break
		}
	}
	l.nextWarmUp = l.clockOf(time.Now().Add(warmUpPause)) // also without work, so that not every turn looks for some
	l.releaseWarmed()
}

// messageWeight returns how much one message counts towards maxTurn, the limit on the work in one pass of the event
// loop. The weight is higher while the cache warm-up has priority. Uncached devices take several times longer to serve,
// so a full pass of them would delay both the warm-up and all responses.
func (l *loop) messageWeight() int {
	if l.warming && l.favoursWarmUp() {
		return 16
	}
	return 1
}

// finishSigns completes the warm-up of a shard's cache of routing entries in one go. It is called before an entry is
// looked up under overload, when datagrams must be queued much faster than the store can look up single entries. The
// cache's size limits the delay to about a second for all shards together, once per leadership.
//
// On a slow disk it does nothing as long as there is room to park datagrams while their entries are prefetched.
func (l *loop) finishSigns(s *shard) {
	if l.options.ReadsAreSlow() && l.parked < 2*l.options.Inbox {
		return
	}
	for s.needsSigns() && l.guard(0, func() { l.readSignsAhead(s) }) {
	}
}

// warmUpStep loads the next batch of records into the caches of one shard. It returns false if no shard has a step
// ready, or if the step panics. The routing entries of all shards are loaded before any device records, because a
// datagram needs its routing entry even to be queued.
func (l *loop) warmUpStep() bool {
	l.startLookaheads()
	if s := l.firstReady((*shard).needsSigns); s != nil {
		s.warmUp.lookahead = notRead
		return l.guard(0, func() { l.readSignsAhead(s) })
	}
	if s := l.firstReady((*shard).needsDevices); s != nil {
		s.warmUp.lookahead = notRead
		return l.guard(0, s.readDevicesAhead)
	}
	return false
}

// firstReady returns the first of the loop's shards for which needs returns true and that has no prefetch in progress.
// It returns nil if there is no such shard.
func (l *loop) firstReady(needs func(*shard) bool) *shard {
	for _, s := range l.led {
		if s.warmUp.lookahead != beingRead && needs(s) {
			return s
		}
	}
	return nil
}

// readDevicesAhead runs one step of a shard's warm-up. If some devices have a cached contact record but no template
// yet, it builds their templates. Otherwise it reads the next contact records from the store.
func (s *shard) readDevicesAhead() {
	if s.needsTemplates() {
		s.contacts.ReadTemplatesAhead(s.ScanTemplates)
	} else {
		s.contacts.ReadAhead()
	}
}

// queuesCold reports whether the shard's caches are still being filled, so that an uncached device should wait behind
// cached devices in the overload queue. It also records a cache miss, which starts the warm-up at once. Waiting for a
// real miss would take too long, because thousands of devices may be queued before the first is served.
func (s *shard) queuesCold() bool {
	s.contacts.ExpectMiss()
	s.warmUp.templatesMissed = true
	isCold := s.needsDevices()
	s.warmUp.hasCold = s.warmUp.hasCold || isCold
	return isCold
}

// releaseWarmed restores the normal priority of devices in the overload queue that were held back because their records
// were not cached. It does so for each shard whose cache warm-up has finished.
func (l *loop) releaseWarmed() {
	for _, s := range l.led {
		if w := &s.warmUp; w.hasCold && !s.needsDevices() {
			w.hasCold = false
			l.lines.room.Warmed(func(handle uint32) bool { return l.options.Env.Shards.OfHandle(handle) == s.ID })
		}
	}
}

// signsAhead is the number of routing entries that one step of the cache warm-up reads.
const signsAhead = 2048

// readSignsAhead loads the shard's next signsAhead routing entries into the cache. A class of entries counts as
// finished when all have been read, or when the cache is three quarters full.
func (l *loop) readSignsAhead(s *shard) {
	var next []byte
	w := &s.warmUp
	left := signsAhead
	class := w.missedSigns[w.scannedSigns]
	// If the scan fails, the remaining entries are read one by one when they are needed.
	_ = l.options.Env.State.Scan(s.ID, class, w.nextSign, nil, false, func(key, value []byte) bool {
		left--
		if left < 0 {
			next = slices.Clone(key)
			return false
		}
		sign, err := wire.ParseSign(class, key)
		id, malformed := ids.ParseEndpoint(value)
		_, changing := s.posts[sign]
		hasClaim := class == wire.ClassAddress && s.newestClaim(sign) != 0 // its time would be overwritten
		if err == nil && malformed == nil && !changing && !hasClaim {
			s.hints.learn(hint{sign: sign, id: id})
		}
		return true
	})
	w.nextSign = next
	if next == nil || s.hints.taken >= s.hints.limit*3/4 {
		w.nextSign = nil
		w.scannedSigns++
	}
}
