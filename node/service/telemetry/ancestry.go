package telemetry

import (
	"errors"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/service/groups"
)

const (
	// parentsTTL is how long the parents of a group are used to decide which data is shown. A deletion reads them again.
	parentsTTL = 2 * time.Second
	// maxCachedGroups limits the memory of an ancestry.
	maxCachedGroups = 100_000
)

// GroupLookup returns the groups that contain a managed object, directly or through subgroups. The caller must not
// modify the result.
type GroupLookup func(source ids.Object) ([]ids.Object, error)

// Regrouping is a planned change of the members of groups.
type Regrouping struct {
	Joined  []Membership `json:"joined,omitempty"`
	Left    []Membership `json:"left,omitempty"`
	Removed []ids.Object `json:"removed,omitempty"` // groups that lose all of their members
}

// Membership says that a device or a group is directly in a group.
type Membership struct {
	Group  ids.Object `json:"group"`
	Member ids.Object `json:"member"`
}

// parentLookup returns the groups that directly contain a managed object.
type parentLookup func(ids.Object) ([]ids.Object, error)

// applyTo returns a lookup that sees the parents as they are after the change.
func (g *Regrouping) applyTo(parentsOf parentLookup) parentLookup {
	joined := map[ids.Object][]ids.Object{}
	for _, m := range g.Joined {
		joined[m.Member] = append(joined[m.Member], m.Group)
	}
	left := setOfAll(g.Left)
	removed := setOfAll(g.Removed)
	return func(id ids.Object) ([]ids.Object, error) {
		parents, err := parentsOf(id)
		isGone := func(group ids.Object) bool { return removed[group] || left[Membership{group, id}] }
		return slices.DeleteFunc(slices.Concat(parents, joined[id]), isGone), err
	}
}

func setOfAll[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, item := range list {
		set[item] = true
	}
	return set
}

// climb returns a lookup that follows the parents of an object to the top. It remembers its last result, because
// it is called for each measurement of a source. It is safe for concurrent use.
func climb(ofSource, ofGroup parentLookup) GroupLookup {
	var mu sync.Mutex
	var last ids.Object
	var groups []ids.Object
	var err error
	return func(source ids.Object) ([]ids.Object, error) {
		mu.Lock()
		defer mu.Unlock()
		if source == last {
			return groups, err
		}
		last = source
		groups, err = ofSource(source)
		for i := 0; i < len(groups) && err == nil; i++ {
			var parents []ids.Object
			parents, err = ofGroup(groups[i])
			for _, parent := range parents {
				if !slices.Contains(groups, parent) {
					groups = append(groups, parent)
				}
			}
		}
		return groups, err
	}
}

// ancestry caches the parents of groups, most of which lie in the shards of other nodes.
type ancestry struct {
	graph groups.Graph

	mu     sync.Mutex
	groups map[ids.Object]cachedParents
}

type cachedParents struct {
	parents   []ids.Object
	read      time.Time
	requested time.Time // when the last read in the background began
}

func (a *ancestry) readParents(id ids.Object) ([]ids.Object, error) {
	return a.graph.Related(id, platform.AssetParents)
}

// parentsSince returns a lookup of the parents of groups that uses nothing that was read before a time.
func (a *ancestry) parentsSince(since time.Time) parentLookup {
	return func(group ids.Object) ([]ids.Object, error) {
		a.mu.Lock()
		cached := a.groups[group]
		a.mu.Unlock()
		if cached.read.After(since) {
			return cached.parents, nil
		}
		return a.refresh(group)
	}
}

func (a *ancestry) refresh(group ids.Object) ([]ids.Object, error) {
	began := time.Now()
	parents, err := a.readParents(group)
	if err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.groups) >= maxCachedGroups {
		clear(a.groups)
	}
	a.groups[group] = cachedParents{parents: parents, read: began}
	return parents, nil
}

// knownParents never waits. It returns what the cache has, and renews an old entry in the background.
func (a *ancestry) knownParents(group ids.Object) ([]ids.Object, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	cached := a.groups[group]
	if time.Since(cached.read) > parentsTTL && time.Since(cached.requested) > parentsTTL {
		cached.requested = time.Now()
		a.groups[group] = cached
		go func() { _, _ = a.refresh(group) }() // after a failure, a later call tries again
	}
	return cached.parents, nil
}

// GroupsAfter returns a lookup of the groups that contain an object after a planned change, which may be empty.
func (s *Service) GroupsAfter(g Regrouping) GroupLookup {
	return climb(g.applyTo(s.ancestry.readParents), g.applyTo(s.ancestry.parentsSince(time.Now())))
}

var errGroupsUnread = errors.New("the groups of the source have not been read")

// keptFor reads the groups of a source whose expired data is about to be deleted. The function that it returns gives the
// current cutoffs of that source. That function waits for no other node, so the loop of a shard may call it.
func (s *Service) keptFor(source ids.Object) func() Kept {
	var groups []ids.Object
	err := errGroupsUnread
	kept := s.reloadKept()
	if kept.needsGroups() {
		groups, err = s.GroupsAfter(Regrouping{})(source)
	}
	return func() Kept {
		kept := s.kept()
		kept.GroupsOf = func(ids.Object) ([]ids.Object, error) { return groups, err }
		return kept
	}
}
