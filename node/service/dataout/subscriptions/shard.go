package subscriptions

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/service/dataout/feed"
)

const (
	saveEvery      = time.Second
	sendersPerSave = 40                   // each such number of senders on a node adds saveEvery to the pause between a lane's checkpoints
	saveSkipsEvery = 30 * time.Second     // pause between the checkpoints of a lane that has nothing to send
	firstLoadRetry = 5 * time.Millisecond // first pause while a shard has no log reader yet; doubles up to one second
	maxUncounted   = 64                   // unrecorded gaps per lane; further gaps are merged into the last one
)

// ledShard holds the state for delivering one subscription's messages from one shard. It lasts for one period
// in which this node leads that shard.
type ledShard struct {
	shard    ids.Shard
	lead     context.Context // ends when this node loses the shard's leadership
	ctx      context.Context // ends when either the leadership or the sender ends
	release  func()          // cancels ctx and releases its resources
	moved    chan struct{}   // signals that the lane may have progress to save
	skipped  chan struct{}   // signals that the router has moved the lane past the changes of others
	ended    chan struct{}   // closed after the final checkpoint
	attempts sync.WaitGroup

	// These fields are set before the first delivery attempt.
	place feed.Place
	lane  *lane

	gaps []span // gaps that have been read but not recorded yet; guarded by sender.mu
	// checkedTo is the last message before which the groups of the selection are known to have existed. It is guarded by sender.mu.
	checkedTo changelog.Cursor
}

// noteGap remembers a gap, a range of changes that the change log dropped before the subscription delivered
// them. The gap is recorded when the delivery progress is next saved.
func (led *ledShard) noteGap(gap span) {
	if n := len(led.gaps); n >= maxUncounted || n > 0 && gap.isSameGap(led.gaps[n-1]) {
		led.gaps[n-1] = led.gaps[n-1].join(gap)
	} else {
		led.gaps = append(led.gaps, gap)
	}
}

func newLedShard(sending context.Context, shard ids.Shard, lead context.Context) *ledShard {
	// Derive the context from the sender's context, so that stopping the sender takes effect
	// immediately.
	ctx, cancel := context.WithCancel(sending)
	unlink := context.AfterFunc(lead, cancel)
	return &ledShard{
		shard: shard, lead: lead, ctx: ctx, release: func() { unlink(); cancel() },
		moved: make(chan struct{}, 1), skipped: make(chan struct{}, 1), ended: make(chan struct{}),
	}
}

// followShard has the subscription's sender deliver one shard's messages, and saves the delivery progress
// regularly. It returns when this node stops leading the shard or the sender stops.
//
// If the channel before is not nil, followShard first waits for it to be closed. It is closed when the work
// from this node's previous period of leadership has finished.
func (s *sender) followShard(led *ledShard, before chan struct{}) {
	defer close(led.ended)
	defer timing.Wake(s.leadsChanged)
	defer led.release()
	if before != nil {
		<-before
	}
	for pause := firstLoadRetry; s.loadLane(led) != nil; pause = min(2*pause, time.Second) {
		if !timing.Sleep(led.ctx, pause) {
			return
		}
	}
	if !s.addLane(led) {
		return
	}
	if s.isRouted() {
		defer s.joinRouter(led)()
	}
	s.keepSaving(led)
	s.mu.Lock()
	s.schedule.removeLane(led.lane)
	s.mu.Unlock()
	led.attempts.Wait()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(led.ctx), saveEvery)
	defer cancel()
	s.saveLane(ctx, led) // avoids duplicates, but fails if the leadership has been lost
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.shards, led.shard)
}

// keepSaving saves the progress of a lane until its delivery ends.
func (s *sender) keepSaving(led *ledShard) {
	skipped := led.skipped
	var skipsDue <-chan time.Time
	for led.ctx.Err() == nil {
		select {
		case <-led.ctx.Done():
		case <-skipped:
			skipped = nil
			skipsDue = time.After(saveSkipsEvery)
		case <-skipsDue:
			skipped = led.skipped
			s.saveLane(led.ctx, led)
		case <-led.moved:
			if timing.Sleep(led.ctx, saveEvery*time.Duration(1+s.budget.senders.Load()/sendersPerSave)) {
				s.saveLane(led.ctx, led)
			}
		}
	}
}

// loadLane creates a subscription's delivery queue (lane) for a shard from what the previous leader saved:
// the position in the change log, the delivery counters and the dead letters.
func (s *sender) loadLane(led *ledShard) (err error) {
	r := s.definition.reader()
	if led.place, err = s.o.Log.Place(led.ctx, r, led.shard); err != nil {
		return err
	}
	if led.place.Kinds != s.definition.Record.Kinds {
		return errors.New("the shard's change log reader does not match the current revision of the subscription")
	}
	saved := checkpoint{cursor: led.place.Cursor}
	if saved.tally, err = s.loadTally(led.shard, r); err != nil {
		return err
	}
	var letters []changelog.Cursor
	err = scanLetters(s.env.State, led.shard, r, func(at changelog.Cursor, _ []byte) {
		if at.Compare(saved.cursor) > 0 {
			letters = append(letters, at)
		}
	})
	led.lane = newLane(led.shard, saved, letters)
	led.lane.unread = !s.isRouted() || saved.cursor.HasSkipped() // the router tells a lane whether it has to read
	led.checkedTo = saved.cursor
	return err
}

func (s *shared) loadTally(shard ids.Shard, r feed.Reader) (tally, error) {
	value, found, err := s.env.State.Get(shard, wire.ClassDeadLetter, r.Key(), nil)
	if err != nil || !found {
		return tally{}, err
	}
	return parseTally(value)
}

// addLane starts a subscription's delivery from a shard by adding the shard's delivery queue (lane) to the
// sender's schedule. It reports whether it added the lane.
//
// If the subscription has been rewound to replay messages since its target was opened, addLane restarts the
// sender instead. The restart reopens the target with the new generation number, without which a server that
// discards duplicates would discard the replayed messages.
func (s *sender) addLane(led *ledShard) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	rewound := led.place.Generation > s.generation
	s.generation = max(s.generation, led.place.Generation)
	if s.target == nil {
		s.openTargetLocked()
	} else if rewound {
		s.restart()
		return false
	}
	s.shards[led.shard] = led
	s.schedule.addLane(led.lane)
	timing.Wake(s.changed)
	return true
}

// saveLane saves a subscription's delivery progress in one shard. It also records any gaps, which are changes
// that the change log dropped before they were delivered. A step that fails is retried after one second.
// Delivery continues in the meantime, because it must also work while the store is full.
func (s *sender) saveLane(ctx context.Context, led *ledShard) {
	select {
	case <-led.moved: // this checkpoint covers the pending signal
	default:
	}
	s.mu.Lock()
	c, changed := led.lane.takeCheckpoint(time.Now())
	gaps := led.gaps
	again := !led.lane.doubtSince.IsZero()
	led.gaps = nil
	checkedTo := led.checkedTo
	if checkedTo.Compare(led.lane.saved.cursor) < 0 {
		checkedTo = led.lane.saved.cursor
	}
	saved := led.lane.saved
	s.mu.Unlock()

	// What the router has skipped since the removal of a group must be judged again once the selection has been repaired.
	if c.cursor.Compare(checkedTo) > 0 && s.o.Log.CheckGroups(ctx, s.definition.tenant, &s.selector, c.cursor) != nil {
		c.cursor = checkedTo
		changed = c.differsFrom(saved)
	}
	for len(gaps) > 0 && s.reportGap(ctx, &s.definition, led.shard, led.place.Generation, gaps[0]) == nil {
		gaps = gaps[1:]
	}
	var err error
	if changed {
		err = s.commitCheckpoint(ctx, led, c)
	}
	if errors.Is(err, api.ErrConflict) || errors.Is(err, api.ErrNotFound) {
		s.restart() // the log reader was rewound or removed
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	led.gaps = append(gaps, led.gaps...)
	if changed && err == nil {
		led.lane.markSaved(c)
		timing.Wake(s.changed)
	}
	if again || err != nil || len(gaps) > 0 {
		timing.Wake(led.moved)
	}
}

// commitCheckpoint saves a subscription's delivery progress in one shard in one atomic write: the position in
// the change log, the counters and the changes to dead letters.
func (s *sender) commitCheckpoint(ctx context.Context, led *ledShard, c checkpoint) error {
	r := s.definition.reader()
	writes, discarded, err := s.planDeadLetterWrites(led.shard, r, c.edits)
	if err == nil && discarded.To != 0 { // recorded first, so that a crash cannot hide the loss
		err = s.noteDiscarded(ctx, led.shard, r, discarded)
	}
	if err != nil {
		return err
	}
	return s.o.Log.SaveCursor(ctx, r, led.shard, led.place.Generation, c.cursor, func(b *wire.Batch) {
		b.Put(wire.ClassDeadLetter, r.Key(), c.tally.append(nil))
		for at, value := range writes {
			if value == nil {
				b.Delete(wire.ClassDeadLetter, letterKey(r, at))
			} else {
				b.Put(wire.ClassDeadLetter, letterKey(r, at), value)
			}
		}
	})
}

// planDeadLetterWrites computes the writes that apply the given edits to a subscription's dead letters (rejected
// messages) in one shard. The result maps a message's position in the change log to the record to store, or
// to nil for a deletion. It also deletes the oldest dead letters if there would be more than maxLetters or
// maxLettersBytes, and returns their time range as discarded.
func (s *shared) planDeadLetterWrites(shard ids.Shard, r feed.Reader, edits []letterEdit) (writes map[changelog.Cursor][]byte, discarded span, err error) {
	if len(edits) == 0 {
		return nil, span{}, nil
	}
	writes = map[changelog.Cursor][]byte{}
	sizes := map[changelog.Cursor]int{}
	err = scanLetters(s.env.State, shard, r, func(at changelog.Cursor, value []byte) { sizes[at] = len(value) })
	for _, e := range edits {
		isGone := e.letter == nil
		if !isGone && err == nil {
			isGone, err = s.isErased(shard, r.Tenant, e.letter)
		}
		if isGone {
			writes[e.at] = nil
			delete(sizes, e.at)
		} else {
			writes[e.at] = e.letter.append(nil)
			sizes[e.at] = len(writes[e.at])
		}
	}
	bytes := 0
	for newer, at := range slices.SortedFunc(maps.Keys(sizes), func(a, b changelog.Cursor) int { return b.Compare(a) }) {
		bytes += sizes[at]
		if newer >= maxLetters || bytes > maxLettersBytes {
			writes[at] = nil
			discarded = discarded.join(span{at.Number, at.Number, "too many dead letters"})
		}
	}
	return writes, discarded, err
}
