package fleet

import (
	"context"
	"slices"
	"sync"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/words"
	"dormouse/node/internal/groupnames"
)

// LimitedViews stores the saved views of users who are limited to device groups.
type LimitedViews interface {
	// RewriteLimitedViews applies the function that rewriterFor returns for a user's groups to the device
	// filters of that user's views. It skips the user if that function is nil.
	RewriteLimitedViews(ctx context.Context, tenant string,
		rewriterFor func(access.DeviceScope) (func(filter string) string, error)) error
}

// SetLimitedViews sets the views that follow a renamed group only if their owner can see that group. Call it
// before the node starts serving requests.
func (f *Fleet) SetLimitedViews(views LimitedViews) { f.limitedViews = views }

// renameInLimitedViews updates the saved views of limited users after a group has been renamed. Each view is
// rewritten as if the tenant had only the groups of its owner, so the result reveals nothing about other groups.
func (f *Fleet) renameInLimitedViews(ctx context.Context, r groupnames.Rename) error {
	if f.limitedViews == nil {
		return nil
	}
	// A cached tree could still contain a group that has just been moved out of a scope.
	loadTree := sync.OnceValues(func() (groupTree, error) { return f.loadGroupTree(ctx) })
	return f.limitedViews.RewriteLimitedViews(ctx, f.whose.tenant, func(assigned access.DeviceScope) (func(string) string, error) {
		roots, err := f.existingGroups(assigned)
		if err != nil || len(roots) == 0 {
			return nil, err
		}
		tree, err := loadTree()
		if err != nil {
			return nil, err
		}
		visible := tree.matchGroups(&words.Value{}, roots)
		if !slices.Contains(visible, r.Group) {
			return nil, nil
		}
		inScope := r
		inScope.Names = make(map[ids.Object]string, len(visible))
		for _, id := range visible {
			inScope.Names[id] = tree[id].Name
		}
		return inScope.Finish, nil
	})
}
