package shell

import (
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A new leader of a shard has empty caches, so each message needs several random reads of the store, which
// together cost more than the message itself. Reading the same records in key order is many times cheaper. After
// the first miss, the loop therefore fills the caches in short steps between its turns, one shard after another,
// and limits the share of its time that these steps take.
//
// A device whose shard is not warm yet is called cold. An idle loop serves a cold device at once. An overloaded
// loop serves a tenant's warm devices first, because the cold ones will soon be cheaper to serve.

const (
	warmUpPause    = 5 * time.Millisecond // the minimum time between two slices of the warm-up
	maxWarmUpSlice = 50 * time.Millisecond
	// headStart is how long a new leader favours the warm-up even if warm devices are queued. A small fleet is
	// completely warm after that time, and a large fleet has a reserve of warm devices.
	headStart = 3 * time.Second
)

// maxWarmUpSteps ends a slice on a simulated clock, which stands still while the loop works.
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

// warmUpShare returns the share of the loop's time that the warm-up may take now.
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

// favoursWarmUp reports whether the warm-up matters more than the next devices. That is the case while no warm
// device is queued, because warming and then serving the cold devices takes less time than serving them cold.
func (l *loop) favoursWarmUp() bool { return !l.lines.room.HasWarm() || l.clock < l.headStartEnd }

// warmUp runs one slice of the warm-up, if there is work to do and the devices have had their share of the time.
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

// messageWeight returns how many of a turn's messages the next message counts for. A cold device takes several
// times longer than a warm one, and a turn full of cold devices would delay the warm-up and all responses.
func (l *loop) messageWeight() int {
	if l.warming && l.favoursWarmUp() {
		return 16
	}
	return 1
}

// finishSigns caches the remaining routing entries of a shard at once. The overload queue calls it before it
// looks up an entry, because it must take in datagrams much faster than the store can look up single entries. The
// size of the cache limits the delay to about a second for all shards together, and once per leadership. On a
// slow disk, the datagrams are parked instead, as long as there is room for them.
func (l *loop) finishSigns(s *shard) {
	if l.options.ReadsAreSlow() && l.parked < 2*l.options.Inbox {
		return
	}
	for s.needsSigns() && l.guard(0, func() { l.readSignsAhead(s) }) {
	}
}

// warmUpStep runs the most valuable step that is due. It returns false if no step is due, or if the step panics.
// The routing entries of all shards come first, because every datagram needs one, even if it is only queued.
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

// firstReady returns the first shard that needs a step and is not waiting for the disk, or nil.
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

// queuesCold reports whether a device without a cached template should enter the overload queue as cold. The call
// counts as a miss, because thousands of devices may be queued before the first one is served.
func (s *shard) queuesCold() bool {
	s.contacts.ExpectMiss()
	s.warmUp.templatesMissed = true
	isCold := s.needsDevices()
	s.warmUp.hasCold = s.warmUp.hasCold || isCold
	return isCold
}

// releaseWarmed gives the queued cold devices their usual positions, in each shard that has become warm.
func (l *loop) releaseWarmed() {
	for _, s := range l.led {
		if w := &s.warmUp; w.hasCold && !s.needsDevices() {
			w.hasCold = false
			l.lines.room.Warmed(func(handle uint32) bool { return l.options.Env.Shards.OfHandle(handle) == s.ID })
		}
	}
}

// signsAhead is the number of routing entries that one step reads.
const signsAhead = 2048

// readSignsAhead caches the next routing entries of a shard, while the cache has room.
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
