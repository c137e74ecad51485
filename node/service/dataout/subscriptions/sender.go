package subscriptions

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// maxInFlightBytes limits the total size of the message data in all batches that a node is sending.
const maxInFlightBytes = 64 << 20

// minFilteredRead is the minimum number of messages to read from the log for a subscription that has a
// filter. Without it, small batches would make the sender read the same log row many times.
const minFilteredRead = 32

// budget shares the memory limit maxInFlightBytes among the senders of a node. It counts the senders
// and the bytes that they have in flight.
type budget struct{ senders, bytes atomic.Int64 }

// share returns the number of bytes that each sender may have in flight.
func (b *budget) share() int64 { return maxInFlightBytes / max(b.senders.Load(), 1) }

// batchBytes returns the maximum size of a sender's next batch, in bytes.
func (b *budget) batchBytes() int64 { return max(1, min(maxBatchBytes, b.share())) }

// admits reports whether the node's memory budget lets a subscription's sender start another batch. The
// argument own is the number of bytes that the sender has in flight, and batch is the size of the new batch
// in bytes. A sender with nothing in flight is always admitted, so that unresponsive targets cannot starve
// other subscriptions.
func (b *budget) admits(own, batch int64) bool {
	return own == 0 || own+batch <= b.share() && b.bytes.Load()+batch <= maxInFlightBytes
}

// sender delivers a subscription's messages from the shards that this node leads. It serves one revision of
// the subscription's definition. The sender performs the I/O, and its [schedule] decides what to send and
// when. There is one goroutine for each shard, and one for each delivery attempt.
type sender struct {
	*shared
	definition definition
	filter     feed.Filter
	selector   feed.Selector
	health     *health

	restart      context.CancelFunc // ends run, after which a new sender reloads the cursors
	changed      chan struct{}      // signals that an attempt may be due
	leadsChanged chan struct{}
	workers      sync.WaitGroup

	mu         sync.Mutex // guards the following fields and the lanes; never held during I/O
	schedule   schedule
	shards     map[ids.Shard]*ledShard // the shards that have a lane in the schedule
	bytes      int64                   // bytes of message data in flight
	generation uint64                  // highest generation of the log readers in these shards
	target     target.Target           // nil until the first shard has a lane
}

func newSender(s *shared, d definition, h *health, generation uint64) *sender {
	filter, _ := feed.ParseFilter(d.Record.Filter) // record.check has validated the filter
	return &sender{
		shared: s, definition: d, filter: filter, selector: d.Record.selector(), health: h, generation: generation,
		changed: make(chan struct{}, 1), leadsChanged: make(chan struct{}, 1),
		schedule: schedule{jitter: rand.Float64, width: d.Record.Target.Width()}, shards: map[ids.Shard]*ledShard{},
	}
}

// run delivers messages until ctx is done or the subscription is rewound. It returns the highest generation
// that it has seen in any shard. The generation is a counter of the subscription's log reader that increases
// with each rewind.
func (s *sender) run(ctx context.Context) (generation uint64) {
	ctx, s.restart = context.WithCancel(ctx)
	defer s.restart()
	s.budget.senders.Add(1)
	defer s.budget.senders.Add(-1)
	if !s.isRouted() {
		defer s.o.Log.WatchLed(s.definition.tenant, s.noteCommit)()
	}
	followed := map[ids.Shard]*ledShard{}
	s.followLeads(ctx, followed)
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for ctx.Err() == nil {
		if again := s.beginAttempts(); again.IsZero() {
			timer.Stop()
		} else {
			timer.Reset(time.Until(again))
		}
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-s.changed:
		case <-s.leadsChanged:
			s.followLeads(ctx, followed)
		}
	}
	s.workers.Wait()
	if s.target != nil {
		s.target.Close()
	}
	return s.generation
}

// followLeads starts delivery from each shard whose leadership this node has newly gained. It also sets
// this node's share of the rate limit, in proportion to the number of shards that the node leads.
func (s *sender) followLeads(ctx context.Context, followed map[ids.Shard]*ledShard) {
	leads := s.currentLeads()
	s.mu.Lock()
	s.schedule.setRate(time.Now(), float64(s.definition.Record.RateLimit)*float64(max(len(leads), 1))/float64(s.env.Shards))
	s.mu.Unlock()
	for shard, lead := range leads {
		if before := followed[shard]; before == nil || before.lead != lead {
			led := newLedShard(ctx, shard, lead)
			followed[shard] = led
			var ended chan struct{}
			if before != nil {
				ended = before.ended
			}
			s.workers.Go(func() { s.followShard(led, ended) })
		}
	}
}

// noteCommit wakes the sender because a shard has committed new rows to the change log. It is called on
// that shard's goroutine.
func (s *sender) noteCommit(shard ids.Shard) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if led := s.shards[shard]; led != nil && !led.lane.unread {
		led.lane.unread = true
		timing.Wake(s.changed)
	}
}

// beginAttempts starts all delivery attempts that are due. It returns the time at which to call it
// again, or the zero time if only an event can make another attempt due.
func (s *sender) beginAttempts() (again time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for now := time.Now(); ; {
		size := s.budget.batchBytes()
		if !s.budget.admits(s.bytes, size) {
			return now.Add(firstBackoff) // poll, because other senders do not signal when they free memory
		}
		a, again := s.schedule.begin(now)
		if a == nil {
			return again
		}
		s.addBytesLocked(size)
		led := s.shards[a.lane.shard]
		led.attempts.Go(func() { s.deliver(led, a, size) })
	}
}

func (s *sender) addBytesLocked(n int64) {
	s.bytes += n
	s.budget.bytes.Add(n)
}

// deliver performs one delivery attempt: it reads a batch from the log, sends it to the target and
// records the result. reserved is the number of bytes that the caller has reserved in the node's memory
// budget, and deliver releases them.
func (s *sender) deliver(led *ledShard, a *attempt, reserved int64) {
	n := 0
	reserved, readErr := s.readBatch(led, a, reserved)
	var sendErr error
	if readErr == nil && len(a.messages) > 0 {
		n, sendErr = s.target.Send(led.ctx, a.messages) // each target enforces its own timeouts
	}
	now := time.Now()
	s.health.addSent(now, a.messages[:n])

	s.mu.Lock()
	var v attemptOutcome
	if readErr != nil || led.ctx.Err() != nil {
		s.schedule.abandon(now, a, n)
	} else {
		v = s.schedule.finish(now, a, n, sendErr)
	}
	failing := s.schedule.looksFailing()
	s.addBytesLocked(-reserved)
	s.mu.Unlock()
	timing.Wake(s.changed)
	timing.Wake(led.moved)

	isStopped := errors.Is(readErr, api.ErrUnprocessable) // the status names the removed group
	if readErr != nil && !isStopped && led.ctx.Err() == nil && s.o.Door.Leads(led.shard) == nil {
		v.problem = "cannot read the change log: " + readErr.Error()
	}
	if s.health.addVerdict(now, v, failing, n > 0) {
		s.logState(&s.definition, failing, v.problem)
	}
	if v.gone {
		s.pauseForTarget(led.ctx, s.definition, v.problem)
	}
}

// readBatch reads and filters the messages for an attempt from the change log. It adjusts the attempt's
// reservation in the memory budget to their actual size, and returns the new reservation in bytes.
func (s *sender) readBatch(led *ledShard, a *attempt, reserved int64) (int64, error) {
	page, err := s.readPage(led, a, int(reserved))
	// Discard the page if the sender has been stopped, because it may contain changes that only a newer
	// definition selects.
	if err = errors.Join(err, led.ctx.Err()); err != nil {
		return reserved, err
	}
	messages := page.Messages
	size := int64(0)
	for i := range messages {
		size += int64(len(messages[i].Data))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addBytesLocked(size - reserved)
	if len(messages) > 0 {
		led.checkedTo = messages[len(messages)-1].Cursor
	}
	if s.schedule.load(a, messages, page.Next, page.More) {
		led.noteGap(spanOf(&a.messages[len(a.messages)-1]))
		timing.Wake(led.moved)
	}
	timing.Wake(s.changed)
	return size, nil
}

// readPage returns the subscription's next messages. It takes them from the router if it can, and otherwise reads the log.
func (s *sender) readPage(led *ledShard, a *attempt, maxBytes int) (feed.Page, error) {
	tenant := s.definition.tenant
	limits := feed.Limits{Messages: a.limit, Bytes: maxBytes, Since: led.place.Since}
	if !s.isRouted() {
		return s.o.Log.Read(led.ctx, tenant, led.shard, a.after, led.place.Kinds, limits)
	}
	s.mu.Lock()
	page, found := led.lane.routed.take(time.Now(), a.after, limits)
	s.mu.Unlock()
	if found && len(page.Messages) == 0 {
		return page, nil
	}
	if found {
		return page, s.o.Log.CheckGroups(led.ctx, tenant, &s.selector, page.Messages[len(page.Messages)-1].Cursor)
	}
	err := s.o.Log.CheckGroups(led.ctx, tenant, &s.selector, a.after) // spares a stopped subscription the read
	if err == nil {
		limits.Messages = max(a.limit, minFilteredRead)
		page, err = s.o.Log.Read(led.ctx, tenant, led.shard, a.after, led.place.Kinds, limits)
	}
	if err == nil {
		page.Messages, err = s.o.Log.Select(led.ctx, tenant, &s.selector, s.filter, page.Messages)
	}
	return page, err
}

func (s *shared) logState(d *definition, failing bool, problem string) {
	logger := s.logger.With("tenant", access.Named(d.tenant), "subscription", d.Name)
	if failing {
		logger.Warn("delivery to a subscription's target is failing", "error", problem)
	} else {
		logger.Info("delivery to a subscription's target has recovered")
	}
}

// openTargetLocked creates s.target, the client for the subscription's external server, without connecting
// yet. The client is specific to the sender's generation, which increases each time the subscription is
// rewound. The caller must hold s.mu.
func (s *sender) openTargetLocked() {
	c, err := s.openTarget(&s.definition)
	if err == nil {
		s.target, err = s.o.Open(c, target.Env{
			Guard: s.o.Guard, Node: s.o.Node, Subscription: strconv.FormatUint(s.definition.Record.ID, 36), Generation: s.generation,
		})
	}
	if err != nil {
		s.target = brokenTarget{err}
	}
}

// brokenTarget is a placeholder for a target that could not be opened. Every Send returns the error, so
// that the subscription's status shows the cause.
type brokenTarget struct{ err error }

func (t brokenTarget) Send(context.Context, []feed.Message) (int, error) { return 0, t.err }
func (brokenTarget) Close()                                              {}
