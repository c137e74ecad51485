package subscriptions

import (
	"context"
	"slices"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/service/dataout/feed"
)

const (
	// pausePerSender lengthens the pause between a router's rounds, from gatherTime up to maxRouterPause. With many
	// subscriptions, each of them would otherwise get its messages one by one.
	pausePerSender = 2 * time.Millisecond
	maxRouterPause = 500 * time.Millisecond
	// maxRouterReplay is how far before the end of the log a router starts for the sake of a lane, in microseconds. It is longer
	// than saveSkipsEvery, so that the lanes catch up together after a change of leader.
	maxRouterReplay = uint64(4 * saveSkipsEvery / time.Microsecond)
)

// router reads a tenant's change log in one shard for all subscriptions that want only a part of it. It renders each change and
// looks up its device once, and wakes only the lanes that have a message. A lane that falls behind reads for itself.
type router struct {
	*shared
	key    routerKey
	wake   chan struct{}
	stop   context.CancelFunc
	cursor changelog.Cursor // zero until the start has been found

	members []member // guarded by routers.mu
	roster  *roster  // guarded by routers.mu; nil if members has changed
}

type routerKey struct {
	tenant string
	shard  ids.Shard
	lead   context.Context
}

// routers holds the running routers of a node.
type routers struct {
	mu      sync.Mutex
	running map[routerKey]*router
}

type member struct {
	*sender
	led *ledShard
}

// roster is an index of a router's members.
type roster struct {
	members                   []member
	kinds                     changelog.Kinds
	needsOrigins, needsGroups bool
	byGroup                   map[ids.Object][]int // the members that select only devices in or below a group
	others                    []int
	stops                     feed.Selector // has only the stops of all members
}

func newRoster(members []member) *roster {
	r := &roster{members: slices.Clone(members), byGroup: map[ids.Object][]int{}}
	for i, m := range members {
		r.kinds |= m.led.place.Kinds
		r.needsOrigins = r.needsOrigins || m.selector.NeedsOrigins()
		r.needsGroups = r.needsGroups || m.selector.NeedsGroups()
		r.stops.Stops = append(r.stops.Stops, m.selector.Stops...)
		required := m.selector.RequiredGroups()
		for _, group := range required {
			r.byGroup[group] = append(r.byGroup[group], i)
		}
		if required == nil {
			r.others = append(r.others, i)
		}
	}
	return r
}

// mayBeGap reports whether a message is a gap, or may become one for some member.
func (r *roster) mayBeGap(m feed.Message) bool {
	return m.Kind == 0 || m.IsUndated && r.needsOrigins || r.stops.FindStop(&m) != nil
}

// distribute returns the messages of each member.
func (r *roster) distribute(messages []feed.Message, origins []feed.Origin) [][]feed.Message {
	shares := make([][]feed.Message, len(r.members))
	var candidates []int
	for i := range messages {
		candidates = append(candidates[:0], r.others...)
		for group := range origins[i].Groups {
			candidates = append(candidates, r.byGroup[group]...)
		}
		slices.Sort(candidates)
		for _, k := range slices.Compact(candidates) {
			m := r.members[k]
			if messages[i].Kind&m.led.place.Kinds == 0 {
				continue
			}
			one, isSelected := m.selector.Apply(&messages[i], &origins[i], m.filter)
			if isSelected {
				shares[k] = append(shares[k], one)
			}
		}
	}
	return shares
}

// isRouted reports whether the subscription gets its messages from routers.
func (s *sender) isRouted() bool { return !s.filter.PassesAll() || s.selector.NeedsOrigins() }

// joinRouter makes a lane a member of its shard's router, which runs for as long as it has members.
func (s *sender) joinRouter(led *ledShard) (leave func()) {
	key := routerKey{s.definition.tenant, led.shard, led.lead}
	s.routers.mu.Lock()
	defer s.routers.mu.Unlock()
	r := s.routers.running[key]
	if r == nil {
		ctx, stop := context.WithCancel(led.lead)
		r = &router{shared: s.shared, key: key, wake: make(chan struct{}, 1), stop: stop}
		s.routers.running[key] = r
		s.senders.Go(func() { r.run(ctx) })
	}
	r.members = append(r.members, member{s, led})
	r.roster = nil
	timing.Wake(r.wake)
	return func() {
		s.routers.mu.Lock()
		defer s.routers.mu.Unlock()
		r.members = slices.DeleteFunc(r.members, func(m member) bool { return m.led == led })
		r.roster = nil
		if len(r.members) == 0 {
			r.stop()
			delete(s.routers.running, key)
		}
	}
}

func (r *router) currentRoster() *roster {
	r.routers.mu.Lock()
	defer r.routers.mu.Unlock()
	if r.roster == nil {
		r.roster = newRoster(r.members)
	}
	return r.roster
}

func (r *router) pause() time.Duration {
	return min(max(gatherTime, pausePerSender*time.Duration(r.budget.senders.Load())), maxRouterPause)
}

func (r *router) run(ctx context.Context) {
	defer r.o.Log.WatchLed(r.key.tenant, func(shard ids.Shard) {
		if shard == r.key.shard {
			timing.Wake(r.wake)
		}
	})()
	if r.pause() > gatherTime { // the other lanes are still being loaded
		timing.Sleep(ctx, r.pause())
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
		}
		if r.routePage(ctx) {
			timing.Wake(r.wake)
			continue
		}
		// The routers of all shards wake at the same time, so that they share their lookups of groups.
		pause := r.pause()
		timing.Sleep(ctx, time.Until(time.Now().Truncate(pause).Add(pause)))
	}
}

// routePage offers the next page of the log to the members, and reports whether the log has more.
func (r *router) routePage(ctx context.Context) (more bool) {
	roster := r.currentRoster()
	page, origins, err := r.readPage(ctx, roster)
	if err != nil { // the lanes retry, and report the error
		r.cursor = changelog.Cursor{}
		for _, m := range roster.members {
			m.mu.Lock()
			m.led.lane.routed = routed{}
			m.mu.Unlock()
			m.noteCommit(r.key.shard)
		}
		return false
	}
	after := r.cursor
	if slices.ContainsFunc(page.Messages, roster.mayBeGap) { // each subscription has its own gaps, so the lanes must read this page
		after = page.Next
		page.Messages = nil
	}
	now := time.Now()
	for i, share := range roster.distribute(page.Messages, origins) {
		roster.members[i].offer(now, after, page.Next, share)
	}
	r.cursor = page.Next
	return page.More
}

func (r *router) readPage(ctx context.Context, roster *roster) (page feed.Page, origins []feed.Origin, err error) {
	if r.cursor == (changelog.Cursor{}) {
		r.cursor, err = r.findStart(roster)
	}
	if err == nil {
		page, err = r.o.Log.Read(ctx, r.key.tenant, r.key.shard, r.cursor, roster.kinds, feed.Limits{})
	}
	if err != nil || !roster.needsOrigins {
		return page, make([]feed.Origin, len(page.Messages)), err
	}
	origins, err = r.o.Log.FindOrigins(ctx, r.key.tenant, page.Messages, roster.needsGroups)
	return page, origins, err
}

// findStart returns the earliest cursor of the lanes that are near the end of the log, or else that end.
func (r *router) findStart(roster *roster) (changelog.Cursor, error) {
	last, err := changelog.Log{State: r.env.State, Shard: r.key.shard, Tenant: r.key.tenant}.Last()
	start := changelog.Behind(last.Number)
	for _, m := range roster.members {
		m.mu.Lock()
		cursor := m.led.lane.cursor
		m.mu.Unlock()
		if cursor.Compare(start) < 0 && cursor.Number+maxRouterReplay > last.Number {
			start = cursor
		}
	}
	return start, err
}

func (m member) offer(now time.Time, after, next changelog.Cursor, messages []feed.Message) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.led.ctx.Err() != nil: // the page may have changes that only a newer definition selects
	case m.led.lane.offer(now, after, next, messages):
		timing.Wake(m.led.skipped)
	case m.led.lane.unread:
		timing.Wake(m.changed)
	}
}
