package fleet

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

func (n *node) manyDevices(count int) (devices []ids.Object) {
	for i := range count {
		devices = append(devices, n.device(fmt.Sprint("meter-", i), nil).Object())
	}
	return devices
}

// whilePaused runs the changes concurrently, and returns how many writes they submit before the first one is committed.
func (n *node) whilePaused(changes ...func()) (writes int) {
	resume := n.gate.Pause()
	var running sync.WaitGroup
	for _, change := range changes {
		running.Go(change)
	}
	synctest.Wait()
	writes = n.links.Len() + n.groupIndexes.places.Len()
	resume()
	running.Wait()
	return writes
}

func TestMembersOfOneGroupShareCommits(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		group, devices := n.mustEnsureGroup(t, "Pilot"), n.manyDevices(50)
		writes := n.whilePaused(func() { noFault(t, n.AddChildren(t.Context(), group, platform.ChildAssets, devices)) })
		if ends := n.count(wire.ClassRelation); writes != 50 || ends != 100 {
			t.Errorf("%d writes waited together, and %d ends of relations are stored", writes, ends)
		}
		removed, err := n.RemoveChildren(t.Context(), group, platform.ChildAssets, []ids.Object{devices[0], devices[1], devices[1], 7})
		if err != nil || len(removed) != 2 {
			t.Errorf("removed %v: %v", removed, err)
		}
		noFault(t, n.DeleteObject(t.Context(), group, api.Cascade{}))
		if ends := n.count(wire.ClassRelation); ends != 0 {
			t.Errorf("%d ends of relations are left", ends)
		}
	})
}

func TestGroupsAreCreatedConcurrentlyAndOnce(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.mustEnsureGroup(t, "North")
		var creations []func()
		for i := range 10 {
			for _, name := range []string{"North/House %d", "North/HOUSE %d"} {
				creations = append(creations, func() { n.mustEnsureGroup(t, fmt.Sprintf(name, i)) })
			}
		}
		if writes := n.whilePaused(creations...); writes != 10 || n.count(wire.ClassObject) != 11 {
			t.Errorf("%d writes waited together, and %d groups exist", writes, n.count(wire.ClassObject))
		}
	})
}

func TestACascadeDeletesAChildOfTwoDeletedGroups(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx := t.Context()
		shared := n.mustEnsureGroup(t, "Top/Left/Shared")
		noFault(t, n.AddChild(ctx, n.mustEnsureGroup(t, "Top/Right"), platform.ChildAssets, shared))
		top := n.mustEnsureGroup(t, "Top")
		n.whilePaused(func() { noFault(t, n.DeleteObject(ctx, top, api.Cascade{Children: true})) })
		if _, err := n.Object(ctx, shared); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("reading the shared subgroup gives %v", err)
		}
	})
}
