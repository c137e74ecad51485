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

// warmUp tracks the progress of filling a shard's caches after this node has become its leader.
type warmUp struct {
	// The cache of contact records tracks its own progress.
	templatesMissed bool
	lookahead       lookahead

	missedSigns  []wire.Class // the classes of routing entries that have had a miss, in that order
	scannedSigns int          // how many classes in missedSigns have been read completely
	nextSign     []byte       // the key at which readSignsAhead continues

	hasCold bool // the overload queue may hold cold devices of the shard
}

// missSign records a cache miss for a routing entry, so that the other entries of the same class will be preloaded.
func (w *warmUp) missSign(class wire.Class) {
	if !slices.Contains(w.missedSigns, class) {
		w.missedSigns = append(w.missedSigns, class)
	}
}

func (s *shard) needsSigns() bool { return s.warmUp.scannedSigns < len(s.warmUp.missedSigns) }

func (s *shard) needsTemplates() bool {
	return s.warmUp.templatesMissed && s.contacts.HasTemplatesAhead()
}

// needsDevices reports whether the shard still has device records to preload into its caches.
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

// favoursWarmUp reports whether filling the caches has priority over serving queued devices. It has priority for a new
// leader's first few seconds. It also has priority while no queued device is cached, because one scan is faster than
// reading each device separately.
func (l *loop) favoursWarmUp() bool { return !l.lines.room.HasWarm() || l.clock < l.headStartEnd }

// warmUp spends one short time slice on filling the caches of shards that this node has just begun to lead. It does
// nothing if the previous slice ended less than warmUpPause ago.
func (l *loop) warmUp() {
	if l.closing || l.clock < l.nextWarmUp {
		return
	}
	began := time.Now()
	steps := 0
	share := l.warmUpShare()
	served := warmUpPause + time.Duration(l.clockOf(began)-l.nextWarmUp)
	// Size the slice so that the warm-up gets its share of the loop's time.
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

// messageWeight returns how much of the event loop's budget per iteration one message uses. The weight is normally 1.
// It is higher while filling the caches has priority, so that each iteration handles fewer messages.
func (l *loop) messageWeight() int {
	if l.warming && l.favoursWarmUp() {
		// Uncached devices take several times longer to serve, so a full pass of them would delay both the warm-up and
		// all responses.
		return 16
	}
	return 1
}

// finishSigns preloads the rest of a shard's routing entries into the cache, and blocks until that is done. It is used
// under overload, when looking up entries one by one would be too slow. On a slow disk it does nothing until too many
// messages are waiting for reads.
func (l *loop) finishSigns(s *shard) {
	if l.options.ReadsAreSlow() && l.parked < 2*l.options.Inbox {
		return
	}
	// The cache's size limits the delay to about a second for all shards together, once per leadership.
	for s.needsSigns() && l.guard(0, func() { l.readSignsAhead(s) }) {
	}
}

// warmUpStep preloads the next batch of records into the caches of one shard. It returns false if no shard has a batch
// ready, or if loading panics.
func (l *loop) warmUpStep() bool {
	l.startLookaheads()
	// The routing entries of all shards come first, because a datagram needs its routing entry even to be queued.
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

// firstReady returns the event loop's first shard that satisfies the predicate and is not waiting for a disk prefetch.
// It returns nil if there is none.
func (l *loop) firstReady(needs func(*shard) bool) *shard {
	for _, s := range l.led {
		if s.warmUp.lookahead != beingRead && needs(s) {
			return s
		}
	}
	return nil
}

// readDevicesAhead preloads the next batch of a shard's device records into its caches.
func (s *shard) readDevicesAhead() {
	// Build the templates of the devices whose contact records are cached before reading further contact records.
	if s.needsTemplates() {
		s.contacts.ReadTemplatesAhead(s.ScanTemplates)
	} else {
		s.contacts.ReadAhead()
	}
}

// queuesCold reports whether the shard's caches are still being filled, in which case uncached devices should be queued
// behind cached ones. As a side effect, it triggers the filling if that has not begun.
func (s *shard) queuesCold() bool {
	// Waiting for a real miss would take too long: thousands of devices may be queued before the first is served.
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

// readSignsAhead preloads the shard's next batch of routing entries into the cache.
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
	// A class is finished when all its entries have been read, or when the cache is three quarters full.
	if next == nil || s.hints.taken >= s.hints.limit*3/4 {
		w.nextSign = nil
		w.scannedSigns++
	}
}
