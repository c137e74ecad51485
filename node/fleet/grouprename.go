package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/internal/groupnames"
	"dormouse/node/internal/services"
)

// OnGroupRename sets the function that updates the group names in a tenant's stored search filters when a
// device group is renamed. Call it before the node starts serving requests.
func (f *Fleet) OnGroupRename(rewrite services.FilterRewriter) { f.rewriteFilters = rewrite }

// plannedRename returns the old and the new name if the change c would rename the device group with the given
// ID. It returns nil if the object is not a group or keeps its name.
func (f *Fleet) plannedRename(ctx context.Context, id ids.Object, c platform.ObjectChange) (*groupnames.Rename, error) {
	if c.Name == nil || f.rewriteFilters == nil {
		return nil, nil
	}
	m, found, err := f.request().other(id)
	if err != nil || !found || !m.Has(isGroup) || m.Name == *c.Name {
		return nil, err
	}
	names, err := f.GroupNames(ctx)
	if errors.Is(err, backend.ErrUnprocessable) { // with too many groups, no filter can name one
		return nil, nil
	}
	return &groupnames.Rename{Group: id, Old: m.Name, New: *c.Name, Names: names, Level: f.env.FormatLevel()}, err
}

// renameGroup renames a device group and updates the stored search filters that refer to it by name. It adds
// the new name to the filters, applies the change c to the group, and then removes the old name from the
// filters (see package groupnames). If the change's outcome is unknown, or the node stops midway, the filters
// keep both names and still match the group.
func (f *Fleet) renameGroup(ctx context.Context, r *groupnames.Rename, c platform.ObjectChange) (m platform.ManagedObject, err error) {
	originals := map[string]string{} // by prepared filter
	err = f.rewriteFilters(ctx, f.whose.tenant, func(filter string) string {
		prepared := r.Prepare(filter)
		if prepared != filter {
			originals[prepared] = filter
		}
		return prepared
	})
	lastStep := func(filter string) string { return cmp.Or(originals[filter], filter) }
	if err != nil {
		err = fmt.Errorf("%w (%v)", backend.Refuse(backend.ErrBusy, "The group was not renamed, because the filters that name it could not be updated. Try again."), err)
	} else if m, err = updateObject.Call(ctx, f, objectArgs{ID: r.Group, Change: c}); err == nil {
		lastStep = r.Finish
		if err := f.renameInLimitedViews(context.WithoutCancel(ctx), *r); err != nil {
			f.logger.Warn("some saved views of limited users still contain the old name of a renamed group", "group", r.Group, "error", err)
		}
	} else if verdict, _ := backend.Judge(err); verdict.Status >= http.StatusInternalServerError {
		return m, err
	}
	if err := f.rewriteFilters(context.WithoutCancel(ctx), f.whose.tenant, lastStep); err != nil {
		f.logger.Warn("some search filters still contain both the old and the new name of a renamed group", "group", r.Group, "error", err)
	}
	return m, err
}

// FollowRename updates the tenant's stored search filters after a group was renamed by a node that does not
// update them. The argument v is a value of the term "group:", and selected holds groups that it no longer
// selects (see groupnames.FindRenamed). FollowRename does nothing unless a rename explains the change.
func (f *Fleet) FollowRename(ctx context.Context, v words.Value, selected []ids.Object) error {
	tree, err := f.loadGroupTree(ctx)
	if err != nil || f.rewriteFilters == nil {
		return err
	}
	names := tree.names()
	group := groupnames.FindRenamed(&v, selected, names, func(id ids.Object) []ids.Object { return tree[id].Parents })
	if group == 0 {
		return nil
	}
	r := groupnames.Rename{Group: group, Old: v.Text, New: names[group], Names: names, Level: f.env.FormatLevel()}
	return errors.Join(f.rewriteFilters(ctx, f.whose.tenant, r.Finish), f.renameInLimitedViews(ctx, r))
}
