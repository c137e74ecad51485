package subscriptions

import (
	"cmp"
	"context"
	"math"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

const (
	// statusTimeout is how long a status request waits for a shard to respond. It is longer than a
	// leader failover takes.
	statusTimeout = 3 * time.Second
	minTrend      = 2 // seconds by which the lag must change to count as rising or falling
)

var statusMethod = owner.New("subscriptions.status", owner.Again, (*Service).readStatus)

// shardStatus is the delivery status of one subscription in one shard, as reported by the shard's
// leader.
type shardStatus struct {
	Lag         float64 `json:"lag,omitempty"`
	Delivered   uint64  `json:"delivered,omitempty"`
	DeadLetters int     `json:"deadLetters,omitempty"`
	Gaps        uint64  `json:"gaps,omitempty"`
	Failing     bool    `json:"failing,omitempty"` // changes are waiting because the target is failing
	Dropped     bool    `json:"dropped,omitempty"` // the log has dropped undelivered changes
	Warning     string  `json:"warning,omitempty"` // set only in the subscription's home shard

	// These fields cover all shards that the responding node leads.
	LastError  *Problem `json:"lastError,omitempty"`
	EarlierLag *float64 `json:"earlierLag,omitempty"` // the oldest lag sample; nil before the first sample
}

// add merges the status of the same subscription in another shard into s.
func (s *shardStatus) add(other shardStatus) {
	s.Lag = max(s.Lag, other.Lag)
	s.Failing = s.Failing || other.Failing
	s.Dropped = s.Dropped || other.Dropped
	s.Delivered += other.Delivered
	s.DeadLetters += other.DeadLetters
	s.Gaps += other.Gaps
	s.Warning = cmp.Or(s.Warning, other.Warning)
	if e := other.LastError; e != nil && (s.LastError == nil || e.Time.After(s.LastError.Time)) {
		s.LastError = e
	}
	if lag := other.EarlierLag; lag != nil && (s.EarlierLag == nil || *lag > *s.EarlierLag) {
		s.EarlierLag = lag
	}
}

// readStatus runs at a shard's leader, and returns the status in that shard of each of the tenant's
// subscriptions, keyed by subscription ID.
func (s *Service) readStatus(_ context.Context, at owner.Here, _ *owner.InShard) (map[uint64]shardStatus, error) {
	places, err := changelog.Log{State: s.env.State, Shard: at.Shard(), Tenant: s.tenant}.Readers()
	if err != nil {
		return nil, err
	}
	all := map[uint64]shardStatus{}
	for _, p := range places {
		if p.Reader.Service != changelog.Subscriptions {
			continue
		}
		status, _, err := s.measureProgress(at, p)
		if err == nil {
			err = scanLetters(s.env.State, at.Shard(), p.Reader, func(changelog.Cursor, []byte) { status.DeadLetters++ })
		}
		if err != nil {
			return nil, err
		}
		e := s.findEntry(p.Reader)
		if d := &e.definition; d.Record.Target.Commands && s.homeOf(d) == at.Shard() {
			session, err := s.loadSession(d, e.health)
			if err != nil {
				return nil, err
			}
			status.Warning = session.warning(time.Now())
		}
		e.health.describe(&status)
		all[p.Reader.ID] = status
	}
	return all, nil
}

// measureProgress returns a subscription's delivery lag and counters in one shard. The result gap is the next
// range of undelivered changes that the change log has already dropped, if any. While delivery is running,
// measureProgress uses the in-memory progress, which is up to one second ahead of the stored progress.
func (s *shared) measureProgress(at owner.Here, p feed.Place) (status shardStatus, gap span, err error) {
	e := s.findEntry(p.Reader)
	c, sendingTo, running, failing := currentProgress(&e, at.Shard(), p)
	status.Failing = failing
	if !running {
		if c.tally, err = s.loadTally(at.Shard(), p.Reader); err != nil {
			return status, gap, err
		}
	}
	lost, err := s.loadLosses(at.Shard(), p.Reader)
	if err != nil {
		return status, gap, err
	}
	if e.definition.Name != "" && !s.isMailing(&e) {
		p.Cursor = cmp.Or(sendingTo, c.cursor)
		next, err := s.o.Log.GapBehind(at, p)
		if err != nil {
			return status, gap, err
		}
		if next != nil {
			gap = spanOf(next)
			lost.add(p.Generation, gap) // include the gap before it is stored, because a full disk can prevent storing it
		}
	}
	status.Delivered = c.tally.delivered
	status.Gaps = lost.gaps
	status.Dropped = gap.Reason == changelog.Trimmed.String() && lost.last.Reason != rewound
	oldest, err := s.o.Log.OldestUnread(at, p.Reader.Tenant, c.cursor, p.Kinds)
	if oldest.IsZero() {
		status.Failing = false // the failed messages may be in a shard that another node has taken over
	} else {
		oldest = oldest.Add(s.plannedDelay(p.Reader))
		status.Lag = float64(max(time.Since(oldest).Round(time.Millisecond).Milliseconds(), 0)) / 1000
	}
	return status, gap, err
}

// isCaughtUp reports whether this node is delivering a subscription from a shard, and has nothing left to read there. The
// periodic checks need not read the log for such a subscription.
func (s *shared) isCaughtUp(shard ids.Shard, r feed.Reader) bool {
	sender := s.findEntry(r).sender
	if sender == nil {
		return false
	}
	sender.mu.Lock()
	defer sender.mu.Unlock()
	led := sender.shards[shard]
	return led != nil && !led.lane.unread && !led.lane.inFlight && led.lane.doubtSince.IsZero()
}

// currentProgress returns how far the delivery of a subscription has come in a shard. If no delivery is running,
// the result holds only the stored cursor of p. The result sendingTo is the end of the batch in flight, which is
// not lost even if the log drops its rows.
func currentProgress(e *entry, shard ids.Shard, p feed.Place) (c checkpoint, sendingTo changelog.Cursor, running, failing bool) {
	c.cursor = p.Cursor
	if sender := e.sender; sender != nil {
		sender.mu.Lock()
		if led := sender.shards[shard]; led != nil && led.place.Generation == p.Generation {
			c.cursor = led.lane.cursor
			c.tally = led.lane.tally
			sendingTo = led.lane.sendingTo
			running = true
			failing = led.lane.stalls > 0
			if led.lane.goBack || sender.schedule.holds > 0 && !led.lane.doubtSince.IsZero() {
				c.cursor = led.lane.beforeDoubt
			}
		}
		failing = failing || sender.schedule.looksFailing()
		sender.mu.Unlock()
	}
	return c, sendingTo, running, failing
}

// List returns a tenant's subscriptions sorted by name, each with its delivery status.
func (s *Service) List(ctx context.Context, tenant string) ([]Subscription, error) {
	list, err := s.definitionsOf(access.Stored(tenant))
	if err != nil || len(list) == 0 {
		return nil, err
	}
	return s.presentWithStatus(ctx, list), nil
}

// Get returns the named subscription of a tenant with its delivery status.
func (s *Service) Get(ctx context.Context, tenant, name string) (Subscription, error) {
	d, err := s.find(access.Stored(tenant), name)
	if err != nil {
		return Subscription{}, err
	}
	shown := s.presentWithStatus(ctx, []definition{d})[0]
	shown.SecretsVersion = api.SecretsVersion(d.Record.Sealed)
	return shown, nil
}

// Describe is like Get without the status. It returns the zero Subscription if it cannot find the named one.
func (s *Service) Describe(ctx context.Context, tenant, name string) Subscription {
	d, err := s.find(access.Stored(tenant), name)
	if err != nil {
		return Subscription{}
	}
	return d.present(s.use.In(ctx, d.tenant))
}

// presentWithStatus returns the API representation of some subscriptions of one tenant, with their
// status collected from all shards. Shards that do not respond are left out of the status and counted
// as unreachable.
func (s *Service) presentWithStatus(ctx context.Context, list []definition) (shown []Subscription) {
	binder := s.use.In(ctx, list[0].tenant)
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	var (
		tenant      = list[0].tenant
		reach       = s.o.Log.Retention.Unread
		asking      sync.WaitGroup
		mu          sync.Mutex
		sums        = make([]shardStatus, len(list))
		unreachable int
	)
	asking.Go(func() {
		if usage, err := s.o.Log.Usage(ctx, tenant); err == nil {
			reach = usage.Reach
		}
	})
	_ = s.eachShard(func(in owner.InShard) error {
		answer, err := statusMethod.Call(ctx, s.In(tenant), in)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			unreachable++
		}
		for i := range list {
			sums[i].add(answer[list[i].Record.ID])
		}
		return nil
	})
	asking.Wait()
	for i := range list {
		one := list[i].present(binder)
		if stop := findStop(binder, &list[i].Record); stop != nil {
			sums[i].Failing = true
			sums[i].LastError = stop
		}
		one.Status = newStatus(&list[i].Record, &sums[i], s.o.Suspended()[tenant], reach)
		one.Status.UnreachableShards = unreachable
		shown = append(shown, one)
	}
	return shown
}

// estimateHoursLeft estimates the hours until the change log drops a subscription's oldest undelivered
// change. The argument reach is how long the log keeps unread changes. The result is rounded to tenths, or to
// thousandths below one hour. It is 0 only if changes have already been dropped.
func estimateHoursLeft(sum *shardStatus, reach time.Duration) float64 {
	hours := (reach.Seconds() - sum.Lag) / 3600
	switch {
	case sum.Dropped:
		return 0
	case hours < 1:
		return max(math.Round(hours*1000), 1) / 1000
	}
	return math.Round(hours*10) / 10
}

// newStatus builds a subscription's Status from sum, the merged status of all shards. The argument reach is
// how long the change log keeps an unread change.
func newStatus(r *record, sum *shardStatus, suspended bool, reach time.Duration) *Status {
	status := &Status{
		State: Active, PauseReason: r.PauseReason, PauseCode: string(r.PauseCode), Lag: sum.Lag, Trend: Steady, LastError: sum.LastError,
		Delivered: sum.Delivered, DeadLetters: sum.DeadLetters, Gaps: sum.Gaps,
		HoursLeft: estimateHoursLeft(sum, reach), Warning: sum.Warning,
	}
	switch {
	case r.PauseReason != "":
		status.State = Paused
	case suspended:
		status.State = Suspended
	case sum.Failing:
		status.State = Failing
	}
	switch earlier := sum.EarlierLag; {
	case earlier == nil:
	case sum.Lag >= *earlier+minTrend:
		status.Trend = Rising
	case sum.Lag <= *earlier-minTrend && sum.Lag >= minTrend:
		status.Trend = Falling
	}
	return status
}
