package fleet

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// DescribeTargets returns those of the managed objects that exist, as the targets of a plan.
func (f *Fleet) DescribeTargets(ctx context.Context, objects []ids.Object) (targets []platform.Target, err error) {
	var mu sync.Mutex // guards targets
	err = f.changeAll(ctx, distinctIDs(objects), func(id ids.Object) error {
		object, found, err := f.request().describeForDeletion(id)
		if found {
			mu.Lock()
			defer mu.Unlock()
			targets = append(targets, object.Target())
		}
		return err
	})
	slices.SortFunc(targets, func(a, b platform.Target) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return targets, err
}

// MembersOf returns the devices and subgroups that are directly in a group.
func (f *Fleet) MembersOf(group ids.Object) ([]ids.Object, error) {
	return f.request().graph().Related(group, platform.ChildAssets)
}
