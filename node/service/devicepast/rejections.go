package devicepast

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/domain/diary"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Anybody who knows a device's name can cause rejections. They are therefore counted in memory, and written with limits
// for each device and for the node.
const (
	// storeEvery is the time between two rounds of writes, and the first pause between two writes for one device.
	storeEvery = time.Second
	// maxPause is the longest pause between two writes for one device. The pause doubles with each write.
	maxPause = 5 * time.Minute
	// forgetAfter is how long a device must not be rejected for its pause to start again at storeEvery.
	forgetAfter = time.Hour
	// maxPerRound is the number of devices whose counts one round writes.
	maxPerRound = 256
	// maxRejected is the number of devices for which a node holds counts.
	maxRejected = 1 << 15
	// storeTimeout limits the writes of a round.
	storeTimeout = 5 * time.Second
)

// Rejections counts the rejections of known devices on one node until they are stored. It is safe for concurrent use.
type Rejections struct {
	shards ids.Shards

	mu        sync.Mutex
	devices   map[rejectedDevice]*heldCounts
	uncounted map[ids.Shard]*heldPeriod // when rejections were dropped because devices was full
}

type rejectedDevice struct {
	Tenant string       `json:"tenant"`
	ID     ids.Endpoint `json:"id"`
}

type heldCounts struct {
	tallies diary.Tallies // not stored yet
	causes  []string      // that have been counted; the first rejection with another cause is stored at once
	pause   time.Duration
	due     time.Time // of the next write
}

type heldPeriod struct {
	period *diary.Period // not stored yet
	due    time.Time
}

// NewRejections returns an empty counter for a cluster with the given shards.
func NewRejections(shards ids.Shards) *Rejections {
	return &Rejections{shards: shards, devices: map[rejectedDevice]*heldCounts{}, uncounted: map[ids.Shard]*heldPeriod{}}
}

// Count counts a rejection of a tenant's device. The tenant has its stored name. Count does not block.
func (r *Rejections) Count(now time.Time, tenant string, id ids.Endpoint, cause string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := diary.Once(diary.Rejection, now)
	t.Cause = cause
	r.hold(rejectedDevice{tenant, id}, t)
}

// Miss notes a rejection of a device that cannot be counted, so that the timelines in its shard show a gap.
func (r *Rejections) Miss(now time.Time, id ids.Endpoint) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.holdUncounted(r.shards.Of(id), now, now)
}

// hold adds a tally to the counts of a device. r.mu must be held.
func (r *Rejections) hold(device rejectedDevice, t diary.Tally) {
	held := r.devices[device]
	if held == nil && len(r.devices) >= maxRejected {
		r.holdUncounted(r.shards.Of(device.ID), t.First, t.Last)
		return
	}
	if held == nil {
		held = &heldCounts{pause: storeEvery}
		r.devices[device] = held
	}
	if !slices.Contains(held.causes, t.Cause) {
		held.causes = append(held.causes, t.Cause)
		held.due = time.Time{}
	}
	held.tallies.Add(t)
}

// holdUncounted extends the period in which rejections of a shard's devices were dropped. r.mu must be held.
func (r *Rejections) holdUncounted(shard ids.Shard, begin, end time.Time) {
	held := r.uncounted[shard]
	if held == nil {
		held = new(heldPeriod)
		r.uncounted[shard] = held
	}
	if held.period != nil {
		begin = timing.Min(begin, held.period.Begin)
		end = timing.Max(end, held.period.End)
	}
	held.period = &diary.Period{Kind: diary.UncountedRejections, Begin: begin, End: end}
}

// takeDue removes the counts that are due to be stored, and returns them by shard.
func (r *Rejections) takeDue(now time.Time) map[ids.Shard]*rejectionsArgs {
	r.mu.Lock()
	defer r.mu.Unlock()
	due := map[ids.Shard]*rejectionsArgs{}
	of := func(shard ids.Shard) *rejectionsArgs {
		if due[shard] == nil {
			due[shard] = &rejectionsArgs{InShard: owner.In(shard)}
		}
		return due[shard]
	}
	isCrowded := len(r.devices) > maxRejected/2
	taken := 0
	for device, held := range r.devices {
		switch {
		case len(held.tallies) == 0 && (isCrowded || now.Sub(held.due) > forgetAfter):
			delete(r.devices, device)
		case len(held.tallies) > 0 && taken < maxPerRound && !now.Before(held.due):
			args := of(r.shards.Of(device.ID))
			args.Devices = append(args.Devices, deviceCounts{device, held.tallies})
			held.tallies = nil
			held.due = now.Add(held.pause)
			held.pause = min(2*held.pause, maxPause)
			taken++
		}
	}
	for shard, held := range r.uncounted {
		if held.period != nil && !now.Before(held.due) {
			of(shard).Uncounted = held.period
			*held = heldPeriod{due: now.Add(maxPause)}
		}
	}
	return due
}

// putBack holds counts again that could not be stored.
func (r *Rejections) putBack(args *rejectionsArgs) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, d := range args.Devices {
		for _, t := range d.Tallies {
			r.hold(d.rejectedDevice, t)
		}
	}
	if args.Uncounted != nil {
		r.holdUncounted(args.In, args.Uncounted.Begin, args.Uncounted.End)
	}
}

// storeRejections sends the counts that are due to the leaders of their shards, until ctx is done.
func (s *Service) storeRejections(ctx context.Context) {
	for range timing.Ticks(ctx.Done(), storeEvery) {
		due := s.rejections.takeDue(time.Now())
		if len(due) > 0 {
			s.storeRound(ctx, due)
		}
	}
}

func (s *Service) storeRound(ctx context.Context, due map[ids.Shard]*rejectionsArgs) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, args := range due {
		calls.Go(func() {
			// After a change of leader, counting a few rejections twice is better than losing the only one.
			left, err := countRejections.Call(ctx, s, *args)
			if err != nil {
				left = *args
			}
			s.rejections.putBack(&left)
		})
	}
	calls.Wait()
}

type deviceCounts struct {
	rejectedDevice
	Tallies diary.Tallies `json:"tallies"`
}

type rejectionsArgs struct {
	owner.InShard
	Devices   []deviceCounts `json:"devices,omitempty"`
	Uncounted *diary.Period  `json:"uncounted,omitempty"`
}

var countRejections = owner.New("countRejections", owner.Once, (*Service).countRejections)

// countRejections adds counts to the diaries of a shard's devices, and returns what it could not store. The events are posted
// together, so that they share a commit.
func (s *Service) countRejections(ctx context.Context, at owner.Here, a *rejectionsArgs) (left rejectionsArgs, err error) {
	left.InShard = a.InShard
	replies := make([]chan error, len(a.Devices))
	posted := make([]error, len(a.Devices))
	for i, d := range a.Devices {
		reply := make(chan error, 1)
		replies[i] = reply
		posted[i] = at.Post(d.ID, &endpoint.CountRejections{Tenant: d.Tenant, Tallies: d.Tallies, Reply: func(err error) { reply <- err }})
	}
	for i, d := range a.Devices {
		err := owner.Settled(ctx, replies[i], posted[i])
		if err != nil && !errors.Is(err, api.ErrNotFound) { // an end device makes no connections of its own
			left.Devices = append(left.Devices, d)
		}
	}
	if a.Uncounted != nil {
		_, err := s.changeShardDiary(ctx, at, func(d *diary.Shard) { d.Add(*a.Uncounted) })
		if err != nil {
			left.Uncounted = a.Uncounted
		}
	}
	return left, nil
}
