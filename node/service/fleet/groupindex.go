package fleet

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

// A tenant's groups are spread over all shards. One node, the tenant's group coordinator, creates and renames them.
// It keeps an index of them in memory, so that creating a group does not require reading all others.

// maxGroups is the number of groups above which a tenant cannot create another. A tenant that has more groups from
// an earlier release can still use and remove them.
const maxGroups = 10_000

// atCoordinator routes a method to the group coordinator, which is the leader of the shard of the tenant's
// connector device.
type atCoordinator struct {
	Home ids.Shard `json:"shard"`
}

func (a atCoordinator) Shard(*nodeenv.Base) ids.Shard { return a.Home }

func (f *Fleet) coordinator() atCoordinator { return atCoordinator{f.CoordinatorShard()} }

// CoordinatorShard returns the shard whose leader is the tenant's group coordinator.
func (f *Fleet) CoordinatorShard() ids.Shard {
	return f.env.Shards.OfObject(f.env.Key.Connector(f.whose.tenant))
}

// coordinated declares a method that runs at the group coordinator, and returns the function that calls it.
func coordinated[A owner.Args, R any](name string, tries owner.Tries,
	run func(*Fleet, context.Context, *A) (R, error)) func(context.Context, *Fleet, A) (R, error) {
	method := owner.New(name, tries, func(f *Fleet, ctx context.Context, _ owner.Here, a *A) (R, error) { return run(f, ctx, a) })
	return func(ctx context.Context, f *Fleet, a A) (R, error) { return method.Call(ctx, f, a) }
}

// groupIndexes holds the recently used indexes by tenant. The zero value is ready to use.
type groupIndexes struct {
	// turns has a lock for each tenant. Creations of groups share it, and everything else that uses the index takes it alone.
	turns owner.KeyLocks[string]
	// places holds a parent and a name while a group is looked for and created there.
	places owner.KeyLocks[tenantPlace]

	mu       sync.Mutex
	byTenant map[string]*groupIndex
}

// get returns a tenant's index, or nil if it has expired.
func (all *groupIndexes) get(tenant string) *groupIndex {
	all.mu.Lock()
	defer all.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(all.byTenant, func(_ string, x *groupIndex) bool { return !now.Before(x.until) })
	return all.byTenant[tenant]
}

// set replaces a tenant's index. A nil index is read again when it is needed.
func (all *groupIndexes) set(tenant string, x *groupIndex) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byTenant == nil {
		all.byTenant = map[string]*groupIndex{}
	}
	all.byTenant[tenant] = x
	if x == nil {
		delete(all.byTenant, tenant)
	}
}

// groupIndex finds a tenant's groups by parent and name. It expires, because a change of coordinator or a lost
// notice can make it miss a change.
type groupIndex struct {
	until time.Time

	mu       sync.Mutex // guards the following fields among the creations that share the tenant's lock
	groups   groupTree
	at       map[groupPlace][]ids.Object
	reserved int // the number of groups that are being created
}

type tenantPlace struct {
	tenant string
	groupPlace
}

// groupPlace is a parent, or 0 for the top of the tree, and the groups.NameKey of a name.
type groupPlace struct {
	parent ids.Object
	name   string
}

func placesOf(g groupNode) (places []groupPlace) {
	name := groups.NameKey(g.Name)
	for _, parent := range g.Parents {
		places = append(places, groupPlace{parent, name})
	}
	if len(places) == 0 {
		return []groupPlace{{0, name}}
	}
	return places
}

func (x *groupIndex) add(id ids.Object, g groupNode) {
	x.groups[id] = g
	for _, p := range placesOf(g) {
		x.at[p] = append(x.at[p], id)
	}
}

func (x *groupIndex) remove(id ids.Object) {
	for _, p := range placesOf(x.groups[id]) {
		x.at[p] = slices.DeleteFunc(x.at[p], func(other ids.Object) bool { return other == id })
	}
	delete(x.groups, id)
}

// find returns the group with a normalized name below a parent, or 0. If no group has exactly
// that name, it accepts a name in another letter case.
func (x *groupIndex) find(parent ids.Object, name string) ids.Object {
	x.mu.Lock()
	defer x.mu.Unlock()
	candidates := slices.Sorted(slices.Values(x.at[groupPlace{parent, groups.NameKey(name)}]))
	for _, id := range candidates {
		if provision.GroupName(x.groups[id].Name) == name {
			return id
		}
	}
	if len(candidates) > 0 {
		return candidates[0]
	}
	return 0
}

// checkRoom returns an error unless the tenant may create the given number of groups.
func (x *groupIndex) checkRoom(needed int) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.groups)+needed > maxGroups {
		return api.Refuse(api.ErrUnprocessable,
			"The group was not created, because the tenant would exceed its limit of %d groups. Remove a group first.", maxGroups)
	}
	return nil
}

// reserve sets room aside for new groups, and reports whether the tenant has that much room. A negative count returns room.
func (x *groupIndex) reserve(count int) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if count > 0 && len(x.groups)+x.reserved+count > maxGroups {
		return false
	}
	x.reserved += count
	return true
}

// lockForNewGroups returns the tenant's index for the creation of at most count groups. Such creations run concurrently
// while the tenant has room for all of them. Otherwise the caller is alone, so that groupIndex.checkRoom is exact.
func (f *Fleet) lockForNewGroups(ctx context.Context, count int) (x *groupIndex, unlock func(), err error) {
	for {
		_, unshare, err := f.groupIndexes.turns.Share(ctx, f.whose.tenant)
		if err != nil {
			return nil, nil, err
		}
		shared := f.groupIndexes.get(f.whose.tenant)
		if shared != nil && shared.reserve(count) {
			return shared, func() {
				shared.reserve(-count)
				unshare()
			}, nil
		}
		unshare()
		unlock = f.lockGroups(ctx)
		x, err = f.loadGroupIndex(ctx)
		if err == nil && x.checkRoom(count) != nil {
			return x, unlock, nil
		}
		unlock()
		if err != nil {
			return nil, nil, err
		}
	}
}

// lockGroups waits for the turn to change the tenant's groups. Further calls of unlock do nothing.
// It does not give up when ctx ends, because no unfinished write retains this lock, and a caller that has changed a
// group must update the index.
func (f *Fleet) lockGroups(ctx context.Context) (unlock func()) {
	_, unlock, _ = f.groupIndexes.turns.Lock(context.WithoutCancel(ctx), f.whose.tenant)
	return unlock
}

// loadGroupIndex returns the tenant's index. The caller must hold the lock of lockGroups.
func (f *Fleet) loadGroupIndex(ctx context.Context) (*groupIndex, error) {
	if x := f.groupIndexes.get(f.whose.tenant); x != nil {
		return x, ctx.Err()
	}
	tree, err := f.loadGroupTree(ctx)
	if err != nil {
		return nil, err
	}
	// The lifetime grows with the cost of reading the groups, so reading takes a constant share of an import's time.
	// It can be at least a second, because other nodes report their changes.
	life := time.Second + time.Duration(min(len(tree), maxGroups))*time.Millisecond
	x := &groupIndex{groups: groupTree{}, at: map[groupPlace][]ids.Object{}, until: time.Now().Add(life)}
	for id, g := range tree {
		x.add(id, g)
	}
	f.groupIndexes.set(f.whose.tenant, x)
	return x, nil
}

// reindexGroup reads one group again, which may have been deleted. The caller must hold the lock of lockGroups or
// lockForNewGroups.
func (f *Fleet) reindexGroup(x *groupIndex, id ids.Object) error {
	v := f.request()
	name, found, err := v.groupName(id)
	var parents []ids.Object
	if found {
		parents, err = v.graph().Related(id, platform.AssetParents)
	}
	if err != nil {
		f.groupIndexes.set(f.whose.tenant, nil)
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.remove(id)
	if found {
		x.add(id, groupNode{Name: name, Parents: parents})
	}
	return nil
}

type groupArgs struct {
	atCoordinator
	ID     ids.Object            `json:"id"`
	Change platform.ObjectChange `json:"change,omitzero"`
}

var noteGroup = coordinated("noteGroup", owner.Again, func(f *Fleet, ctx context.Context, a *groupArgs) (owner.Nothing, error) {
	defer f.lockGroups(ctx)()
	f.refreshIndex(a.ID)
	return owner.Nothing{}, nil
})

// refreshIndex updates one group in the tenant's index, if there is an index. The caller must hold the lock of
// lockGroups.
func (f *Fleet) refreshIndex(id ids.Object) {
	f.groupTrees.forget(f.whose.tenant)
	if x := f.groupIndexes.get(f.whose.tenant); x != nil {
		_ = f.reindexGroup(x, id) // a failure discards the index
	}
}

// reportGroup tells the coordinator that a group has been moved or deleted.
func (f *Fleet) reportGroup(ctx context.Context, id ids.Object) {
	if _, err := noteGroup(ctx, f, groupArgs{atCoordinator: f.coordinator(), ID: id}); err != nil {
		f.logger.Debug("cannot report a changed group; the index of groups is outdated until it expires", "group", id, "error", err)
	}
}

// CheckRoomForGroups returns an error if the given number of additional groups would exceed the tenant's limit.
func (f *Fleet) CheckRoomForGroups(ctx context.Context, added int) error {
	groups, err := f.loadGroupTree(ctx)
	if err != nil {
		return err
	}
	return (&groupIndex{groups: groups}).checkRoom(added)
}
