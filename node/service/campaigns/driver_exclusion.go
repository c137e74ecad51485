package campaigns

import (
	"context"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

var countExclusion = owner.New("countCampaignExclusion", owner.Again, (*driver).countExclusion)

type countExclusionArgs struct {
	Address
	Filter   string           `json:"filter"`
	Bindings rollout.Bindings `json:"bindings"`
	After    ids.Object       `json:"after,omitempty"`
}

// exclusionChunk is the count of one chunk of a shard's devices.
type exclusionChunk struct {
	rollout.ExclusionCount
	Last ids.Object `json:"last,omitempty"` // the device after which the next chunk begins, or 0 at the end of the shard
}

// CountExclusion implements rollout.Service.
func (c Campaigns) CountExclusion(ctx context.Context, id int64, filter string) (sum rollout.ExclusionCount, err error) {
	j, err := c.read(c.s.State, id)
	if err == nil {
		err = c.s.checkFilters(filter)
	}
	if err != nil || j.Campaign.Started.IsZero() || j.Campaign.IsOver() {
		return sum, err
	}
	narrowed, err := c.s.binder(ctx).withExclusion(*j.Campaign, filter)
	if err != nil {
		return sum, err
	}
	var mu sync.Mutex // guards sum
	err = InParallel(j.Shards, CallsAtOnce, func(_ int, shard ids.Shard) error {
		a := countExclusionArgs{Address: AddressTo(shard, id), Filter: filter, Bindings: narrowed.Bindings}
		for {
			chunk, err := countExclusion.Call(ctx, c.s, a)
			mu.Lock()
			sum.Add(chunk.ExclusionCount)
			mu.Unlock()
			if err != nil || chunk.Last == 0 {
				return err
			}
			a.After = chunk.Last
		}
	})
	sum.IsIncomplete = err != nil || !j.Campaign.Selected // a shard that fails must not keep an operator from sparing devices
	return sum, nil
}

func (s *driver) countExclusion(ctx context.Context, at owner.Here, a *countExclusionArgs) (n exclusionChunk, err error) {
	err = s.withUpdatedTargets(ctx, at, a.Job, func(ctx context.Context, p campaignShard) error {
		var devices []ids.Object
		remaining := map[ids.Object]bool{}
		err := p.eachParticipant(a.After, func(t rollout.Target) bool {
			devices = append(devices, t.Device)
			if t.IsOpen() && !t.Excluded {
				remaining[t.Device] = true
			}
			if len(devices) == Chunk {
				n.Last = t.Device
			}
			return n.Last == 0
		})
		if err != nil {
			return err
		}
		matching, err := p.findExcluded(ctx, devices, &a.Bindings, a.Filter)
		n.Matching.Add(matching...)
		excluded := slices.DeleteFunc(matching, func(id ids.Object) bool { return !remaining[id] })
		n.Add(rollout.ExclusionCount{Excluded: int64(len(excluded)), Remaining: int64(len(remaining)), Examples: excluded})
		return err
	})
	return n, err
}

// findExcluded returns those of the devices that an exclusion with the given bindings matches.
func (p campaignShard) findExcluded(ctx context.Context, devices []ids.Object, b *rollout.Bindings, filter string) (matching []ids.Object, err error) {
	parsed := b.Selection(filter, search.Spare).Search()
	facts, err := p.campaignFleet().CampaignFacts(ctx, p.at, devices, []search.Search{parsed})
	if err != nil {
		return nil, err
	}
	for _, f := range facts {
		if f.Misses[0] == "" {
			matching = append(matching, f.ID)
		}
	}
	return matching, nil
}
