package subscriptions

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/changelog"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/owner"
)

const (
	repairEvery = time.Minute
	repairRetry = 5 * time.Second // after a failure
	// createTime is how long a Create may take. A reader that is missing after that begins with a gap.
	createTime   = time.Minute
	shardsAtOnce = 32 // that one request asks
	revisionPoll = 2 * time.Millisecond
)

var (
	syncMethod     = owner.NewVoid("subscriptions.sync", owner.Again, (*Service).syncShard)
	revisionMethod = owner.New("subscriptions.revision", owner.Again, (*Service).readRevision)
)

// inShard begins the arguments of each method.
type inShard struct {
	In ids.Shard `json:"shard"`
}

// Shard implements owner.Args.
func (a inShard) Shard(*endpoint.Env) ids.Shard { return a.In }

// eachShard calls f for all shards, also if some fail. It returns the first error.
func (s *shared) eachShard(f func(inShard) error) error {
	var calls errgroup.Group
	calls.SetLimit(shardsAtOnce)
	for shard := range ids.Shard(s.env.Shards) {
		calls.Go(func() error { return f(inShard{shard}) })
	}
	return calls.Wait()
}

type syncArgs struct {
	inShard
	Revision uint64 `json:"revision,string"`
}

// syncShards returns when the leader of every shard obeys a revision of a tenant's definitions.
func (s *Service) syncShards(ctx context.Context, tenant string, revision uint64) error {
	return s.eachShard(func(in inShard) error { return syncMethod.Do(ctx, s.In(tenant), syncArgs{in, revision}) })
}

// notifyShards is syncShards for a change that loses nothing if a leader learns of it by itself.
func (s *Service) notifyShards(ctx context.Context, tenant string, revision uint64) {
	ctx, cancel := context.WithTimeout(ctx, stopPatience)
	defer cancel()
	_ = s.syncShards(ctx, tenant, revision)
}

// syncShard stops the senders of older definitions, which would pass over changes that the new ones
// want, and repairs the shard's readers.
func (s *Service) syncShard(ctx context.Context, at owner.Here, a *syncArgs) error {
	if err := s.awaitRevision(ctx, s.tenant, a.Revision); err != nil {
		return err
	}
	if err := s.refresh(); err != nil {
		return err
	}
	defer s.awaitCommands(ctx, at.Shard(), s.tenant, a.Revision)
	return s.repairTenant(ctx, at, s.tenant)
}

// localRevision is the ID of the newest entry that this node has of a tenant's audit. No definition
// of the tenant has a higher revision here.
func (s *shared) localRevision(tenant string) (uint64, error) {
	newest, _, err := s.o.Group.Edge(access.Named(tenant), true)
	return uint64(newest.ID), err
}

func (s *Service) readRevision(ctx context.Context, at owner.Here, _ *inShard) (uint64, error) {
	if err := s.o.Door.Barrier(ctx, at.Shard()); err != nil {
		return 0, err
	}
	return s.localRevision(s.tenant)
}

// awaitRevision waits until this node's copy of the system group has a revision.
func (s *shared) awaitRevision(ctx context.Context, tenant string, revision uint64) error {
	ctx, cancel := context.WithTimeout(ctx, owner.Patience)
	defer cancel()
	for {
		if have, err := s.localRevision(tenant); err != nil || have >= revision {
			return err
		}
		if !timing.Sleep(ctx, revisionPoll) {
			return backend.Refuse(backend.ErrBusy, "A node is behind with the definitions: try again.")
		}
	}
}

// catchUp waits until this node has all definitions of a tenant that are committed now.
func (s *Service) catchUp(ctx context.Context, tenant string) error {
	revision, err := revisionMethod.Call(ctx, s.In(tenant), inShard{ids.System})
	if err != nil {
		return err
	}
	return s.awaitRevision(ctx, tenant, revision)
}

// repairShard is the job that repairs what a crash in the middle of a change has left. It runs when
// a lead begins, when subscriptions change, and each minute.
func (s *Service) repairShard(ctx context.Context, at owner.Here) (next time.Time, err error) {
	if s.env.FormatLevel() < format.Third {
		return time.Now().Add(repairEvery), nil
	}
	places, err := s.o.Log.Readers(at)
	if err != nil {
		return time.Now().Add(repairRetry), err
	}
	wanted := map[feed.Reader]changelog.Kinds{}
	for _, e := range s.listEntries() {
		wanted[e.definition.reader()] = e.definition.Record.Kinds
	}
	missing, orphans := compareReaders(wanted, places)
	tenants := map[string]bool{}
	for _, r := range slices.Concat(missing, orphans) {
		tenants[r.Tenant] = true
	}
	for tenant := range tenants {
		// A node that is behind would take the reader of a new subscription for an orphan.
		tenantErr := s.catchUp(ctx, tenant)
		if tenantErr == nil {
			tenantErr = s.repairTenant(ctx, at, tenant)
		}
		err = errors.Join(err, tenantErr)
	}
	if err != nil {
		return time.Now().Add(repairRetry), err
	}
	return time.Now().Add(repairEvery), nil
}

// compareReaders returns the wanted readers that a shard lacks or has with other kinds, and the
// readers of subscriptions that are not wanted.
func compareReaders(wanted map[feed.Reader]changelog.Kinds, places []feed.Place) (missing, orphans []feed.Reader) {
	left := maps.Clone(wanted)
	for _, p := range places {
		if kinds, found := wanted[p.Reader]; kinds == p.Kinds {
			delete(left, p.Reader)
		} else if !found && p.Reader.Service == changelog.Subscriptions {
			orphans = append(orphans, p.Reader)
		}
	}
	return slices.Collect(maps.Keys(left)), orphans
}

// repairTenant makes a tenant's readers in a shard agree with its definitions at this node.
func (s *Service) repairTenant(ctx context.Context, at owner.Here, tenant string) error {
	s.repairs[at.Shard()].Lock()
	defer s.repairs[at.Shard()].Unlock()
	list, err := s.definitionsOf(tenant)
	if err != nil {
		return err
	}
	places, err := changelog.Log{State: s.env.State, Shard: at.Shard(), Tenant: tenant}.Readers()
	if err != nil {
		return err
	}
	wanted := map[feed.Reader]changelog.Kinds{}
	for _, d := range list {
		wanted[d.reader()] = d.Record.Kinds
	}
	missing, orphans := compareReaders(wanted, places)
	for _, d := range list {
		if slices.Contains(missing, d.reader()) && err == nil {
			var from time.Time
			if time.Since(d.Record.Created) > createTime {
				from = d.Record.Created
			}
			err = s.o.Log.RegisterAt(ctx, at, d.reader(), d.Record.Kinds, from)
		}
	}
	for _, r := range orphans {
		err = errors.Join(err, s.o.Log.UnregisterAt(ctx, at, r))
	}
	if err != nil {
		return err
	}
	return s.o.Door.Leads(at.Shard()) // else the readers that agreed may be old ones
}
