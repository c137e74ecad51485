package subscriptions

import (
	"context"
	"maps"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

// entry holds this node's runtime state for one subscription. Its fields are guarded by shared.mu.
type entry struct {
	definition definition
	health     *health // is kept when the sender is replaced

	stop    context.CancelFunc // stops the delivery; nil while no delivery is running
	stopped chan struct{}      // closed when the latest delivery has saved its cursors; nil before the first
	sender  *sender            // the sender that is running or stopping, or nil
}

// refresh starts and stops the goroutines that deliver messages, so that they match this node's copy of the
// subscription definitions. After refresh has returned, no new batch is sent under an outdated definition.
func (s *shared) refresh() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	mark, err := s.o.Group.DefinitionsMark()
	if err == nil && (s.entries == nil || mark != s.mark) {
		err = s.loadEntriesLocked()
		if err == nil {
			s.mark = mark
		}
	}
	suspended := s.o.Suspended()
	for _, e := range s.entries {
		if e.definition.Record.PauseReason != "" || suspended[e.definition.tenant] {
			e.stopDelivery()
		} else if e.stop == nil && s.running != nil {
			s.startDeliveryLocked(e)
		}
	}
	return err
}

// loadEntriesLocked reloads all subscription definitions, and stops the delivery of subscriptions that
// have been changed or removed. The caller must hold s.mu.
func (s *shared) loadEntriesLocked() error {
	all, err := s.allDefinitions()
	if err != nil {
		return err
	}
	old := s.entries
	changed := false
	s.entries = make(map[feed.Reader]*entry, len(all))
	for _, d := range all {
		e := old[d.reader()]
		if e == nil {
			e = &entry{health: new(health)}
		}
		if e.definition.Revision != d.Revision {
			e.stopDelivery()
			e.definition = d
			changed = true
		}
		s.entries[d.reader()] = e
		delete(old, d.reader())
	}
	for _, gone := range old {
		gone.stopDelivery()
	}
	if changed || len(old) > 0 {
		s.repairRunner.WakeAll()
	}
	return nil
}

func (e *entry) stopDelivery() {
	if e.stop != nil {
		e.stop()
		e.stop = nil
	}
}

// startDeliveryLocked starts a goroutine that delivers the messages of the subscription e. The goroutine
// first waits until the previous delivery has saved its cursors. It then runs a [sender], and starts a new
// sender whenever the current one exits. The caller must hold s.mu.
func (s *shared) startDeliveryLocked(e *entry) {
	ctx, stop := context.WithCancel(s.running)
	d := e.definition
	before := e.stopped
	stopped := make(chan struct{})
	e.stop = stop
	e.stopped = stopped
	s.senders.Go(func() {
		defer close(stopped)
		if before != nil {
			<-before
		}
		if d.Record.isMail() {
			s.runAtHome(ctx, &d, e.health, s.mailAlarms)
			return
		}
		if d.Record.Target.Commands {
			var receiving sync.WaitGroup
			receiving.Go(func() { s.runAtHome(ctx, &d, e.health, s.receiveCommands) })
			defer receiving.Wait()
		}
		for generation := uint64(0); ctx.Err() == nil; {
			next := newSender(s, d, e.health, generation)
			s.setSender(e, next)
			generation = next.run(ctx)
			s.setSender(e, nil)
		}
	})
}

func (s *shared) setSender(e *entry, to *sender) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e.sender = to
}

// listEntries returns a copy of this node's runtime state for every subscription.
func (s *shared) listEntries() []entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := make([]entry, 0, len(s.entries))
	for _, e := range s.entries {
		list = append(list, *e)
	}
	return list
}

// findEntry returns a copy of this node's runtime state for the subscription that owns the log reader
// r. If the node does not know the subscription yet, findEntry returns an empty entry.
func (s *shared) findEntry(r feed.Reader) entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.entries[r]; e != nil {
		return *e
	}
	return entry{health: new(health)}
}

// ForgetTenant discards the recent messages and errors that this node holds in memory for the
// subscriptions of a removed tenant.
func (s *Service) ForgetTenant(string) {
	_ = s.refresh() // Run retries the refresh and logs the error
}

// followLead tells the subscriptions' senders that this node has become the leader of a shard, so that they
// start delivering that shard's changes. It runs as an owner.Runner job, and its ctx ends when the node loses
// that leadership.
func (s *shared) followLead(ctx context.Context, at owner.Here) (next time.Time, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leads[at.Shard()] = ctx
	for _, e := range s.entries {
		if e.sender != nil {
			timing.Wake(e.sender.leadsChanged)
		}
	}
	return time.Now().Add(24 * time.Hour), nil
}

// currentLeads returns the shards that this node leads, each with a context that ends when the node
// loses the leadership.
func (s *shared) currentLeads() map[ids.Shard]context.Context {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.leads, func(_ ids.Shard, lead context.Context) bool { return lead.Err() != nil })
	return maps.Clone(s.leads)
}
