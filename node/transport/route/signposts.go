package route

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	coreowner "dormouse/node/core/owner"
)

// SweeperShell is the part of shell.Shell that removes routing entries.
type SweeperShell interface {
	WatchSigns(shard ids.Shard, signs map[wire.Sign]ids.Endpoint, done func(error)) error
	ClearWatchedSigns(shard ids.Shard, signs []wire.Sign) error
}

// Sweeper removes the stale routing entries of the shards that a node leads.
type Sweeper struct {
	door  *coreowner.Door
	shell SweeperShell
	tasks []*coreowner.Runner

	watching sync.Mutex // held from WatchSigns to ClearWatchedSigns, because a shard watches one set at a time
}

// NewSweeper returns a Sweeper, whose methods must be passed to owner.Door.Open.
func NewSweeper(door *coreowner.Door, shell SweeperShell) *Sweeper {
	s := &Sweeper{door: door, shell: shell}
	for name, class := range map[string]wire.Class{"address-sweep": wire.ClassAddress, "dtls-address-sweep": wire.ClassSecure, "connection-id-sweep": wire.ClassCID} {
		task := coreowner.Task{Name: name, Every: 7 * 24 * time.Hour, Delay: time.Hour}
		s.tasks = append(s.tasks, door.NewMaintenance(task, func(ctx context.Context, at coreowner.Here) error { return s.Sweep(ctx, at, class) }))
	}
	return s
}

// Run runs the sweeps until ctx is done.
func (s *Sweeper) Run(ctx context.Context) { coreowner.RunAll(ctx, s.tasks...) }

// Door implements owner.Service.
func (s *Sweeper) Door() (*coreowner.Door, string) { return s.door, "" }

// In implements owner.Service. Routing entries belong to no tenant.
func (s *Sweeper) In(string) *Sweeper { return s }

// entry is a routing entry, as it is sent to the shard of its device.
type entry struct {
	Class    wire.Class   `json:"class"`
	Key      []byte       `json:"key"`
	Endpoint ids.Endpoint `json:"endpoint"`
}

// signsOf returns the endpoint for the sign of each entry that is well formed.
func signsOf(entries []entry) map[wire.Sign]ids.Endpoint {
	signs := map[wire.Sign]ids.Endpoint{}
	for _, e := range entries {
		if sign, err := wire.ParseSign(e.Class, e.Key); err == nil {
			signs[sign] = e.Endpoint
		}
	}
	return signs
}

// Sweep makes one pass over a shard's routing entries of a class.
func (s *Sweeper) Sweep(ctx context.Context, at coreowner.Here, class wire.Class) error {
	return coreowner.Sweep(ctx, s.door.Env.State, at.Shard(), class, func(records []coreowner.ScannedRecord) error {
		var entries []entry
		for _, r := range records {
			if id, err := ids.ParseEndpoint(r.Value); err == nil {
				entries = append(entries, entry{class, r.Key, id})
			}
		}
		entries, err := s.findUnused(ctx, entries, false) // most steps end here, without a write
		if err != nil || len(entries) == 0 {
			return err
		}
		s.watching.Lock()
		defer s.watching.Unlock()
		done := make(chan error, 1)
		if err := coreowner.Settled(ctx, done, s.shell.WatchSigns(at.Shard(), signsOf(entries), func(err error) { done <- err })); err != nil {
			return err
		}
		if entries, err = s.findUnused(ctx, entries, true); err != nil {
			return err
		}
		return s.shell.ClearWatchedSigns(at.Shard(), slices.Collect(maps.Keys(signsOf(entries))))
	})
}

// findUnused asks the shards of the entries' devices which of the entries are unused.
func (s *Sweeper) findUnused(ctx context.Context, entries []entry, settle bool) ([]entry, error) {
	shards := s.door.Env.Shards
	byShard := map[ids.Shard][]entry{}
	for _, e := range entries {
		shard := shards.Of(e.Endpoint)
		byShard[shard] = append(byShard[shard], e)
	}
	parts, err := coreowner.AskShards(shards, func(shard ids.Shard) ([]entry, error) {
		if len(byShard[shard]) == 0 {
			return nil, nil
		}
		return findUnusedMethod.Call(ctx, s, findArgs{shard, byShard[shard], settle})
	})
	return slices.Concat(parts...), err
}

type findArgs struct {
	In      ids.Shard `json:"shard"`
	Entries []entry   `json:"entries"`
	Settle  bool      `json:"settle,omitempty"` // first wait for all writes that are under way
}

// Shard implements owner.Args.
func (a findArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var findUnusedMethod = coreowner.New("findUnusedSignposts", coreowner.Again, (*Sweeper).findUnusedHere)

func (s *Sweeper) findUnusedHere(ctx context.Context, at coreowner.Here, a *findArgs) (unused []entry, err error) {
	if !a.Settle {
		return s.filterUnused(a.Entries), nil
	}
	var b wire.Batch
	b.Delete(wire.ClassAddress, []byte{0}) // no such record exists, but the commit follows all earlier ones
	if err := at.Commit(ctx, &b); err != nil {
		return nil, err
	}
	// The records are read on the shard's loop, because a node that has lost the shard may be deleting its replica.
	return coreowner.Result(func(unused *[]entry) error {
		return at.Write(ctx, func(time.Time, *endpoint.Shard, *endpoint.Effects) error {
			*unused = s.filterUnused(a.Entries)
			return nil
		})
	})
}

func (s *Sweeper) filterUnused(entries []entry) (unused []entry) {
	for _, e := range entries {
		if sign, err := wire.ParseSign(e.Class, e.Key); err == nil && !client.MayUseSign(s.door.Env, e.Endpoint, sign) {
			unused = append(unused, e)
		}
	}
	return unused
}
