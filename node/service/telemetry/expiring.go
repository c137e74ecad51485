package telemetry

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// The effort of a count is the number of items that it has examined, plus sourceEffort for each source. All shards
// together spend sampleEffort before they extrapolate what they have found, and searchEffort before they give up.
const (
	sampleEffort = 4_000_000
	searchEffort = 64_000_000
	sourceEffort = 200

	sourcesPerSample = 16
	shardsAtOnce     = 4
)

// Shortening is a planned change after which some of a tenant's data may be kept for a shorter time.
type Shortening struct {
	Before     Kept       `json:"before"`
	After      Kept       `json:"after"`
	Regrouping Regrouping `json:"regrouping"`
	// Intended has the periods that the change states itself, and is used with the groups that objects have joined, but not
	// yet left. An item that gets another period counts at any age. All other items count only if they expire at once, as
	// do all items if Intended is nil.
	Intended *Kept `json:"intended,omitempty"`
	// Kinds, From and To limit the search to the data that the change can affect. The times are Unix milliseconds.
	Kinds   Data         `json:"kinds"`
	From    int64        `json:"from"`
	To      int64        `json:"to"`
	Sources []ids.Object `json:"sources,omitempty"` // empty for all sources
}

// Expiring describes the stored data that is visible before a change, and expires earlier because of it.
type Expiring struct {
	Measurements int64 `json:"measurements,omitempty"`
	Events       int64 `json:"events,omitempty"`
	Alarms       int64 `json:"alarms,omitempty"`
	Operations   int64 `json:"operations,omitempty"`
	// Margin is the time, in milliseconds, that is left until the first item expires.
	Margin int64 `json:"margin,omitempty"`
	// AtOnce is the number of items that have expired as soon as the change is made.
	AtOnce int64 `json:"atOnce,omitempty"`
	// Oldest is the time of the oldest of those items, and Cutoff is the latest of their new cutoffs. Both are Unix
	// milliseconds.
	Oldest int64 `json:"oldest,omitempty"`
	Cutoff int64 `json:"cutoff,omitempty"`
	// IsSample is true if there was too much data to examine all of it. The numbers are then estimates.
	IsSample bool `json:"isSample,omitempty"`
}

// Total returns the number of all items.
func (e *Expiring) Total() int64 { return e.Measurements + e.Events + e.Alarms + e.Operations }

// Add adds the data that another count has found.
func (e *Expiring) Add(other Expiring) {
	if other.AtOnce > 0 && (e.AtOnce == 0 || other.Oldest < e.Oldest) {
		e.Oldest = other.Oldest
	}
	if other.Total() > 0 && (e.Total() == 0 || other.Margin < e.Margin) {
		e.Margin = other.Margin
	}
	e.AtOnce += other.AtOnce
	e.Measurements += other.Measurements
	e.Events += other.Events
	e.Alarms += other.Alarms
	e.Operations += other.Operations
	e.Cutoff = max(e.Cutoff, other.Cutoff)
	e.IsSample = e.IsSample || other.IsSample
}

// Cutoffs has the cutoffs of one item under a Shortening.
type Cutoffs struct{ Before, After, Intended int64 }

// Judge returns what a change does to an item with the given time. The argument one has a count of 1 for the item's kind. The result is
// empty if the item does not count.
func (c Cutoffs) Judge(one Expiring, at int64) Expiring {
	switch {
	case at < c.Before || c.After <= c.Before:
		return Expiring{}
	case at < c.After:
		one.AtOnce = 1
		one.Oldest = at
		one.Cutoff = c.After
	case c.After == c.Intended:
		return Expiring{}
	default:
		one.Margin = at - c.After
	}
	return one
}

type expiringArgs struct {
	In ids.Shard `json:"shard"`
	Shortening
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a expiringArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var countExpiring = owner.New("countExpiring", owner.Again, (*Service).countExpiring)

// CountExpiring counts the tenant's measurements, events and alarms that would expire through a change.
func (s *Service) CountExpiring(ctx context.Context, change Shortening) (total Expiring, err error) {
	var mu sync.Mutex
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(shardsAtOnce)
	for shard := range ids.Shard(s.Env.Shards) {
		a := expiringArgs{shard, change}
		a.Sources = slices.DeleteFunc(slices.Clone(a.Sources), func(id ids.Object) bool { return s.Env.Shards.OfObject(id) != shard })
		if len(a.Sources) == 0 && len(change.Sources) > 0 {
			continue
		}
		work.Go(func() error {
			found, err := countExpiring.Call(ctx, s, a)
			mu.Lock()
			defer mu.Unlock()
			total.Add(found)
			return err
		})
	}
	err = work.Wait()
	return total, err
}

// expiryCount holds the state of a count in one shard.
type expiryCount struct {
	Shortening
	all    history.Everyone
	found  Expiring
	effort int
}

func (s *Service) countExpiring(ctx context.Context, _ owner.Here, a *expiringArgs) (Expiring, error) {
	tenant, found, err := history.TenantOf(s.Env.State, a.In, s.tenant)
	if err != nil || !found {
		return Expiring{}, err
	}
	c := expiryCount{Shortening: a.Shortening, all: history.Everyone{State: s.Env.State, Shard: a.In, Tenant: tenant}}
	first, last, found, err := c.all.Span(timeClasses...)
	c.From = max(c.From, first.Start())
	c.To = min(c.To, last.End())
	if err != nil || !found || c.From >= c.To {
		return Expiring{}, err
	}
	c.Before.GroupsOf = s.GroupsAfter(Regrouping{})
	c.After.GroupsOf = s.GroupsAfter(a.Regrouping)
	if a.Intended != nil {
		c.Intended = new(*a.Intended) // the shards share the original
		c.Intended.GroupsOf = s.GroupsAfter(Regrouping{Joined: a.Regrouping.Joined})
	}
	if len(a.Sources) > 0 {
		err = c.examine(ctx, a.Sources)
	} else {
		err = c.sample(ctx, s.Env.Shards)
	}
	return c.found, err
}

// sample examines the sources in the order of their IDs, until it has seen all or has spent its effort. IDs are
// spread evenly, so the last ID tells which share of the sources it has seen.
func (c *expiryCount) sample(ctx context.Context, shards ids.Shards) error {
	for after := ids.Object(0); ; {
		sources, err := c.nextSources(after)
		if err != nil || len(sources) == 0 {
			return err
		}
		limit := searchEffort
		if c.found.Total() > 0 {
			limit = sampleEffort
		}
		if c.effort > limit/int(shards) {
			share := float64(sources[0])/math.MaxUint64*float64(shards) - float64(c.all.Shard)
			for _, n := range []*int64{&c.found.Measurements, &c.found.Events, &c.found.Alarms, &c.found.AtOnce} {
				*n = int64(float64(*n) / min(max(share, 1e-6), 1))
			}
			c.found.IsSample = true
			return nil
		}
		err = c.examine(ctx, sources)
		if err != nil {
			return err
		}
		after = sources[len(sources)-1]
	}
}

// nextSources returns the next few sources that have data in the time range of the count.
func (c *expiryCount) nextSources(after ids.Object) (sources []ids.Object, err error) {
	var classes []wire.Class
	if c.Kinds&Measurements != 0 {
		classes = append(classes, wire.ClassMeasurement, wire.ClassChunk)
	}
	if c.Kinds&(Events|Alarms) != 0 {
		classes = append(classes, wire.ClassReport)
	}
	for b := series.BucketOf(c.From); b.Start() < c.To; b++ {
		more, err := c.all.Sources(b, after, sourcesPerSample, classes...)
		if err != nil {
			return nil, err
		}
		sources = append(sources, more...)
	}
	slices.Sort(sources)
	sources = slices.Compact(sources)
	return sources[:min(len(sources), sourcesPerSample)], nil
}

func (c *expiryCount) examine(ctx context.Context, sources []ids.Object) (err error) {
	for _, source := range sources {
		c.effort += sourceEffort
		if c.Before.needsGroups() || c.After.needsGroups() { // a cutoff hides the failure of a lookup
			before, beforeErr := c.Before.GroupsOf(source)
			after, afterErr := c.After.GroupsOf(source)
			err = cmp.Or(beforeErr, afterErr, ctx.Err())
			if err == nil && slices.Equal(before, after) && c.keepsRules() {
				continue
			}
		}
		p := &history.Place{State: c.all.State, Shard: c.all.Shard, Tenant: c.all.Tenant, Device: source}
		if err == nil && c.Kinds&Measurements != 0 {
			err = c.examineMeasurements(p)
		}
		if err == nil && c.Kinds&(Events|Alarms) != 0 {
			err = c.examineReports(p)
		}
		err = cmp.Or(err, ctx.Err())
		if err != nil {
			return err
		}
	}
	return nil
}

// keepsRules reports whether the change concerns only the members of groups.
func (c *expiryCount) keepsRules() bool {
	a := &c.Before
	b := &c.After
	return a.Since == b.Since && a.Default == b.Default && a.Named == b.Named && slices.Equal(a.Rules, b.Rules)
}

func (c *expiryCount) examineMeasurements(p *history.Place) error {
	var shapes *history.ShapeTable
	for point, err := range p.Points(c.From, c.To, false, noValues) {
		if err == nil && shapes == nil {
			shapes, err = p.ShapeTable()
		}
		if err != nil {
			return err
		}
		shape, err := shapes.Of(&point.Row)
		if err != nil {
			return err
		}
		if shape != nil {
			c.note(Expiring{Measurements: 1}, point.Time, func(k *Kept) int64 { return k.measurementCutoff(p.Device, shape, point.Other) })
		}
	}
	return nil
}

func (c *expiryCount) examineReports(p *history.Place) error {
	for r, err := range p.Reports(c.From, c.To, false) {
		if err != nil {
			return err
		}
		one := Expiring{Events: 1}
		if r.Alarm != nil {
			one.Events = 0
			one.Alarms = 1
		}
		c.note(one, r.Key.Time, func(k *Kept) int64 { return k.cutoffOf(r) })
	}
	return nil
}

// note examines one item with the given time.
func (c *expiryCount) note(one Expiring, at int64, cutoffUnder func(*Kept) int64) {
	c.effort++
	cutoffs := Cutoffs{Before: cutoffUnder(&c.Before), After: cutoffUnder(&c.After)}
	cutoffs.Intended = cutoffs.After
	if c.Intended != nil {
		cutoffs.Intended = cutoffUnder(c.Intended)
	}
	c.found.Add(cutoffs.Judge(one, at))
}
