package fleet

import (
	"context"

	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

// LimitedViews stores the saved views of users who are limited to device groups.
type LimitedViews interface {
	// RewriteLimitedViews applies the function that rewriterFor returns for a user's groups to the device
	// filters of that user's views. It skips the user if that function is nil.
	RewriteLimitedViews(ctx context.Context, tenant string,
		rewriterFor func(access.DeviceScope) (func(filter string) string, error)) error
}

// renameInLimitedViews updates the saved views of limited users after a group has been renamed. Each view is
// rewritten as if the tenant had only the groups of its owner, so the result reveals nothing about other groups.
func (f *Fleet) renameInLimitedViews(ctx context.Context, r *groups.Rename) error {
	if f.limitedViews == nil {
		return nil
	}
	return f.limitedViews.RewriteLimitedViews(ctx, f.whose.tenant, func(assigned access.DeviceScope) (func(string) string, error) {
		roots, err := f.existingGroups(ctx, assigned)
		if err != nil || len(roots) == 0 {
			return nil, err
		}
		inScope := r.Within(roots)
		if inScope == nil {
			return nil, nil
		}
		return func(filter string) string { return inScope.Finish(inScope.PrepareView(filter)) }, nil
	})
}
