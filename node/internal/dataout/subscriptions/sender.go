package subscriptions

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/internal/timing"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/target"
)

// maxInFlightBytes bounds the data of the batches that a node has in flight.
const maxInFlightBytes = 64 << 20

// minFilteredRead is how many messages a filter gets at least, so that small batches do not make
// the sender read each row again and again.
const minFilteredRead = 32

// budget divides maxInFlightBytes among the senders of a node.
type budget struct{ senders, bytes atomic.Int64 }

// share is how many bytes a sender may have in flight.
func (b *budget) share() int64 { return maxInFlightBytes / max(b.senders.Load(), 1) }

// batchBytes is the size of the next batch.
func (b *budget) batchBytes() int64 { return max(1, min(maxBatchBytes, b.share())) }

// admits reports that a sender with so many bytes in flight may begin a batch. One with none always
// may, so that targets which hang starve nobody.
func (b *budget) admits(own, batch int64) bool {
	return own == 0 || own+batch <= b.share() && b.bytes.Load()+batch <= maxInFlightBytes
}

// sender delivers one revision of a subscription from the shards that this node leads. It carries
// out what its schedule decides. Each attempt has a goroutine, and so has each lane.
type sender struct {
	*shared
	definition definition
	filter     feed.Filter
	health     *health

	restart      context.CancelFunc // ends run, after which another sender reads the cursors anew
	changed      chan struct{}      // an attempt may be due
	leadsChanged chan struct{}
	workers      sync.WaitGroup

	mu         sync.Mutex // guards what follows, and the lanes; never held during I/O
	schedule   schedule
	shards     map[ids.Shard]*ledShard // those that have a lane
	bytes      int64                   // in flight
	generation uint64                  // the highest of the shards' readers
	target     target.Target           // nil until the first shard has a lane
}

func newSender(s *shared, d definition, h *health, generation uint64) *sender {
	filter, _ := feed.ParseFilter(d.Record.Filter) // record.check has read it
	return &sender{
		shared: s, definition: d, filter: filter, health: h, generation: generation,
		changed: make(chan struct{}, 1), leadsChanged: make(chan struct{}, 1),
		schedule: schedule{jitter: rand.Float64, width: d.Record.Target.Width()}, shards: map[ids.Shard]*ledShard{},
	}
}

// run delivers until ctx is done or the subscription was rewound. It returns the highest generation
// that it has seen.
func (s *sender) run(ctx context.Context) (generation uint64) {
	ctx, s.restart = context.WithCancel(ctx)
	defer s.restart()
	s.budget.senders.Add(1)
	defer s.budget.senders.Add(-1)
	defer s.o.Log.WatchLed(s.definition.tenant, s.noteCommit)()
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

// followLeads starts to follow the shards whose lead is new. Each node takes the part of the rate
// limit that its shards are of all.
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

// noteCommit is called on the goroutine of a shard that has committed rows.
func (s *sender) noteCommit(shard ids.Shard) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if led := s.shards[shard]; led != nil && !led.lane.unread {
		led.lane.unread = true
		timing.Wake(s.changed)
	}
}

// beginAttempts begins all attempts that are due. It returns when to call it again, or the zero time.
func (s *sender) beginAttempts() (again time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for now := time.Now(); ; {
		size := s.budget.batchBytes()
		if !s.budget.admits(s.bytes, size) {
			return now.Add(firstBackoff) // other senders do not tell when they free bytes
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

// deliver carries out one attempt, for which some bytes are reserved.
func (s *sender) deliver(led *ledShard, a *attempt, reserved int64) {
	n := 0
	reserved, readErr := s.readBatch(led, a, reserved)
	var sendErr error
	if readErr == nil && len(a.messages) > 0 {
		n, sendErr = s.target.Send(led.ctx, a.messages) // each target has its own deadlines
	}
	now := time.Now()
	s.health.addSent(now, a.messages[:n])

	s.mu.Lock()
	var v verdict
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

	if readErr != nil && led.ctx.Err() == nil && s.o.Door.Leads(led.shard) == nil {
		v.problem = "the log of changes cannot be read: " + readErr.Error()
	}
	if s.health.addVerdict(now, v, failing, n > 0) {
		s.logState(&s.definition, failing, v.problem)
	}
	if v.gone {
		s.pauseForTarget(led.ctx, s.definition, v.problem)
	}
}

// readBatch loads an attempt from the log. It returns the bytes that are reserved from then on.
func (s *sender) readBatch(led *ledShard, a *attempt, reserved int64) (int64, error) {
	limits := feed.Limits{Messages: a.limit, Bytes: int(reserved), Since: led.place.Since}
	if !s.filter.PassesAll() {
		limits.Messages = max(a.limit, minFilteredRead)
	}
	page, err := s.o.Log.Read(led.ctx, s.definition.tenant, led.shard, a.after, led.place.Kinds, limits)
	// After the sender was stopped, the page may have changes that only a newer definition wants.
	if err = errors.Join(err, led.ctx.Err()); err != nil {
		return reserved, err
	}
	messages := slices.DeleteFunc(page.Messages, func(m feed.Message) bool { return !s.filter.Passes(&m) })
	size := int64(0)
	for i := range messages {
		size += int64(len(messages[i].Data))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addBytesLocked(size - reserved)
	if s.schedule.load(a, messages, page.Next, page.More) {
		led.noteGap(spanOf(&a.messages[len(a.messages)-1]))
		timing.Wake(led.moved)
	}
	timing.Wake(s.changed)
	return size, nil
}

func (s *shared) logState(d *definition, failing bool, problem string) {
	logger := s.logger.With("tenant", access.Named(d.tenant), "subscription", d.Name)
	if failing {
		logger.Warn("the target of a subscription fails", "error", problem)
	} else {
		logger.Info("the target of a subscription works again")
	}
}

// openTargetLocked opens the target for the sender's generation. It does not connect.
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

// brokenTarget stands for a target that cannot be opened, so that the status shows why.
type brokenTarget struct{ err error }

func (t brokenTarget) Send(context.Context, []feed.Message) (int, error) { return 0, t.err }
func (brokenTarget) Close()                                              {}
