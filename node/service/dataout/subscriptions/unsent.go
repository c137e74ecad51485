package subscriptions

import (
	"context"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

const (
	// unsentTimeout is how long the removal of a subscription waits for the shards to count its unsent changes.
	unsentTimeout = 3 * time.Second
	// unsentShardTime is how long one shard counts. It then reports the changes that it has found so far.
	unsentShardTime = 500 * time.Millisecond
)

// unsent counts the messages that a subscription's target will never receive if the subscription is removed.
// Its JSON fields appear in the audit entry of the removal.
type unsent struct {
	Changes     int `json:"unsentChanges"`
	DeadLetters int `json:"deadLetters,omitempty"`
	// Incomplete is true if there may be more, because a shard has not counted all of its changes.
	Incomplete bool `json:"countIsIncomplete,omitempty"`
}

var unsentMethod = owner.New("subscriptions.unsent", owner.Again, (*Service).countUnsentInShard)

// countUnsent counts a subscription's unsent messages in all shards. It never fails, because a shard that does
// not respond must not prevent the removal.
func (s *Service) countUnsent(ctx context.Context, d *definition) (sum unsent) {
	ctx, cancel := context.WithTimeout(ctx, unsentTimeout)
	defer cancel()
	var mu sync.Mutex // guards sum
	_ = s.eachShard(func(in owner.InShard) error {
		n, err := unsentMethod.Call(ctx, s.In(d.tenant), unsentArgs{readerArgs{in, d.Record.ID}, d.Record.Filter})
		mu.Lock()
		defer mu.Unlock()
		sum = unsent{sum.Changes + n.Changes, sum.DeadLetters + n.DeadLetters, sum.Incomplete || n.Incomplete || err != nil}
		return nil
	})
	return sum
}

type unsentArgs struct {
	readerArgs
	Filter string `json:"filter,omitempty"`
}

// countUnsentInShard runs at a shard's leader. It counts the subscription's dead letters, and the changes that
// pass its filter and that its target has not confirmed.
func (s *Service) countUnsentInShard(ctx context.Context, at owner.Here, a *unsentArgs) (n unsent, err error) {
	filter, err := feed.ParseFilter(a.Filter)
	if err != nil {
		return n, err
	}
	reader := s.readerOf(&a.readerArgs)
	place, err := s.o.Log.Place(ctx, reader, at.Shard())
	if err == nil {
		err = scanLetters(s.env.State, at.Shard(), reader, func(changelog.Cursor, []byte) { n.DeadLetters++ })
	}
	if err != nil {
		return n, err
	}
	e := s.findEntry(reader)
	selector := e.definition.Record.selector()
	progress, _, _, _ := currentProgress(&e, at.Shard(), place)
	page := feed.Page{Next: progress.cursor, More: true}
	for began := time.Now(); page.More && time.Since(began) < unsentShardTime; {
		if page, err = s.o.Log.Read(ctx, s.tenant, at.Shard(), page.Next, place.Kinds, feed.Limits{Since: place.Since}); err != nil {
			return n, err
		}
		selected, err := s.o.Log.Select(ctx, s.tenant, &selector, filter, page.Messages)
		if err != nil {
			return n, err
		}
		for i := range selected {
			if selected[i].Type == feed.TypeGap {
				n.Incomplete = true
			} else {
				n.Changes++
			}
		}
	}
	n.Incomplete = n.Incomplete || page.More
	return n, nil
}
