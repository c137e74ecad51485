package subscriptions

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

const (
	// unsentTimeout is how long a request waits for the shards to count a subscription's unsent changes.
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

	firstRows map[ids.Shard]uint64 // for each shard that may have unsent changes, the row number of the first
}

// unsentInShard is one shard's part of the count.
type unsentInShard struct {
	unsent
	FirstRow uint64 `json:"firstRow,string,omitempty"`
}

// DiscardMessages is the code of the consent to lose messages that a subscription's target has not received.
const DiscardMessages = "discard-messages"

// planDiscarding returns the plan of a request that discards n. In the message, %s stands for their description.
func (d *definition) planDiscarding(n unsent, message string) api.Plan {
	plan := api.Plan{Targets: []platform.Target{{Kind: "subscription", ID: strconv.FormatUint(d.Record.ID, 10), Name: d.Name}}}
	plan.Versions = map[string]string{"subscription/" + d.Name: strconv.FormatUint(d.Revision, 10)}
	var lost []string
	switch {
	case n.Changes > 0 && n.Incomplete:
		lost = append(lost, "at least "+human.Count(n.Changes, "undelivered message"))
	case n.Changes > 0:
		lost = append(lost, human.Count(n.Changes, "undelivered message"))
	case n.Incomplete:
		lost = append(lost, "an unknown number of undelivered messages")
	}
	if n.DeadLetters > 0 {
		lost = append(lost, human.Count(n.DeadLetters, "dead letter"))
	}
	if len(lost) > 0 {
		plan.Effects = []platform.Effect{{
			Code: DiscardMessages, Message: fmt.Sprintf(message, strings.Join(lost, " and ")),
			Counts: map[string]int64{"messages": int64(n.Changes), "deadLetters": int64(n.DeadLetters)},
		}}
	}
	return plan
}

var unsentMethod = owner.New("subscriptions.unsent", owner.Again, (*Service).countUnsentInShard)

// countUnsent counts a subscription's unsent messages in all shards. It never fails, because a shard that does
// not respond must not prevent the removal.
func (s *Service) countUnsent(ctx context.Context, d *definition, scope unsentScope) (sum unsent) {
	sum.firstRows = map[ids.Shard]uint64{}
	ctx, cancel := context.WithTimeout(ctx, unsentTimeout)
	defer cancel()
	var mu sync.Mutex // guards sum
	_ = s.eachShard(func(in owner.InShard) error {
		n, err := unsentMethod.Call(ctx, s.In(d.tenant), unsentArgs{readerArgs{in, d.Record.ID}, d.Record.Filter, scope})
		mu.Lock()
		defer mu.Unlock()
		isIncomplete := n.Incomplete || err != nil
		sum.Changes += n.Changes
		sum.DeadLetters += n.DeadLetters
		sum.Incomplete = sum.Incomplete || isIncomplete
		if n.Changes > 0 || isIncomplete {
			sum.firstRows[in.In] = max(n.FirstRow, 1)
		}
		return nil
	})
	return sum
}

type unsentArgs struct {
	readerArgs
	Filter string `json:"filter,omitempty"`
	unsentScope
}

// unsentScope limits a count. The zero value counts all changes.
type unsentScope struct {
	Before uint64     `json:"before,string,omitempty"` // only the changes in rows with lower numbers
	Unless *narrowing `json:"unless,omitempty"`        // only the changes that this leaves out
}

// countUnsentInShard runs at a shard's leader. It counts the subscription's dead letters, and the changes that
// pass its filter and that its target has not confirmed.
func (s *Service) countUnsentInShard(ctx context.Context, at owner.Here, a *unsentArgs) (n unsentInShard, err error) {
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
	end := cmp.Or(a.Before, math.MaxUint64)
	isBeyond := func(m feed.Message) bool { return m.Cursor.Number >= end }
	page := feed.Page{Next: progress.cursor, More: progress.cursor.Number < end}
	for began := time.Now(); page.More && time.Since(began) < unsentShardTime; {
		if page, err = s.o.Log.Read(ctx, s.tenant, at.Shard(), page.Next, place.Kinds, feed.Limits{Since: place.Since}); err != nil {
			return n, err
		}
		page.More = page.More && page.Next.Number < end
		selected, err := s.o.Log.Select(ctx, s.tenant, &selector, filter, slices.DeleteFunc(page.Messages, isBeyond))
		if err == nil && a.Unless != nil {
			selected, err = s.leftOut(ctx, a.Unless, selected)
		}
		if err != nil {
			return n, err
		}
		for i := range selected {
			m := &selected[i]
			if m.Type == feed.TypeGap && spanOf(m).Reason == changelog.Skipped.String() { // the user has already given these up
				continue
			}
			n.FirstRow = cmp.Or(n.FirstRow, m.Cursor.Number)
			if m.Type == feed.TypeGap {
				n.Incomplete = true
			} else {
				n.Changes++
			}
		}
	}
	n.Incomplete = n.Incomplete || page.More
	return n, nil
}
