package subscriptions

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

const (
	repairEvery = time.Minute
	repairRetry = 5 * time.Second // pause after a failed repair
	// createTime is the longest time that creating a subscription is expected to take. If a shard still lacks
	// the subscription's log reader after this time, changes may have been missed. The reader that is then
	// added starts with a gap message, which reports the loss.
	createTime   = time.Minute
	shardsAtOnce = 32 // shards that one request calls concurrently
	revisionPoll = 2 * time.Millisecond
)

var (
	syncMethod     = owner.NewVoid("subscriptions.sync", owner.Again, (*Service).syncShard)
	revisionMethod = owner.New("subscriptions.revision", owner.Again, (*Service).readRevision)
)

// eachShard calls f concurrently for every shard, even if some calls fail. It returns the first error.
func (s *shared) eachShard(f func(owner.InShard) error) error {
	var calls errgroup.Group
	calls.SetLimit(shardsAtOnce)
	for shard := range ids.Shard(s.env.Shards) {
		calls.Go(func() error { return f(owner.In(shard)) })
	}
	return calls.Wait()
}

type syncArgs struct {
	owner.InShard
	Revision uint64 `json:"revision,string"`
}

// syncShards waits until the leader of every shard has applied the given revision of a tenant's
// subscription definitions.
func (s *Service) syncShards(ctx context.Context, tenant string, revision uint64) error {
	return s.eachShard(func(in owner.InShard) error { return syncMethod.Do(ctx, s.In(tenant), syncArgs{in, revision}) })
}

// notifyShards is a best-effort version of syncShards that waits at most stopPatience and ignores
// errors. It is for changes that lose no messages if a leader only discovers them later by itself.
func (s *Service) notifyShards(ctx context.Context, tenant string, revision uint64) {
	ctx, cancel := context.WithTimeout(ctx, stopPatience)
	defer cancel()
	_ = s.syncShards(ctx, tenant, revision)
}

// syncShard brings a shard's leader up to date with a revision of the tenant's subscription definitions. It
// first stops deliveries that use older definitions, because they would skip changes that the new definitions
// select. It then updates the shard's change log readers.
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

// localRevision returns an upper bound for the revisions of a tenant's subscription definitions on this node.
// That bound is the ID of the newest entry in this node's copy of the tenant's audit log.
func (s *shared) localRevision(tenant string) (uint64, error) {
	newest, _, err := s.o.Group.Edge(access.Named(tenant), true)
	return uint64(newest.ID), err
}

func (s *Service) readRevision(ctx context.Context, at owner.Here, _ *owner.InShard) (uint64, error) {
	if err := s.o.Door.Barrier(ctx, at.Shard()); err != nil {
		return 0, err
	}
	return s.localRevision(s.tenant)
}

// awaitRevision waits until this node's copy of the system group contains the given revision of a
// tenant's definitions. It returns api.ErrBusy if that takes longer than owner.Patience.
func (s *shared) awaitRevision(ctx context.Context, tenant string, revision uint64) error {
	ctx, cancel := context.WithTimeout(ctx, owner.Patience)
	defer cancel()
	for {
		if have, err := s.localRevision(tenant); err != nil || have >= revision {
			return err
		}
		if !timing.Sleep(ctx, revisionPoll) {
			return api.Refuse(api.ErrBusy, "A node has not received the latest subscription settings yet. Try again.")
		}
	}
}

// catchUp waits until this node has received all of a tenant's definitions that were committed before
// the call.
func (s *Service) catchUp(ctx context.Context, tenant string) error {
	revision, err := revisionMethod.Call(ctx, s.In(tenant), owner.In(ids.System))
	if err != nil {
		return err
	}
	return s.awaitRevision(ctx, tenant, revision)
}

// repairShard is an owner.Runner job that makes a shard's log readers match the subscription
// definitions, for example after a crash interrupted an update. It runs when this node becomes the
// shard's leader, when subscriptions change, and every minute.
func (s *Service) repairShard(ctx context.Context, at owner.Here) (next time.Time, err error) {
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
		// Catch up first. With outdated definitions, the reader of a new subscription would be mistaken
		// for an orphan.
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

// compareReaders compares the change log readers that a shard should have (wanted) with those that it has
// (places). The result missing lists the wanted readers that are absent or registered for other kinds of
// changes. The result orphans lists the readers of subscriptions that are not in wanted.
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

// repairTenant adds, updates and removes a tenant's log readers in a shard, so that they match this
// node's copy of the tenant's subscription definitions.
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
	return s.o.Door.Leads(at.Shard()) // if the leadership was lost, the readers that matched may have been outdated
}
