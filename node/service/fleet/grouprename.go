package fleet

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/services"
	"dormouse/node/service/groups"
)

// OnGroupRename sets the function that updates the group names in a tenant's stored search filters when a
// device group is renamed. Call it before the node starts serving requests.
func (f *Fleet) OnGroupRename(rewrite services.FilterRewriter) { f.rewriteFilters = rewrite }

// renameGroup renames a device group and updates the stored search filters that refer to it by name. It adds
// the new name to the filters, applies the change c to the group, and then removes the old name from the
// filters (see groups.Rename). If the change's outcome is unknown, or the node stops midway, the filters
// keep both names and still match the group. The rename is rejected if it would change a filter's selection.
func (f *Fleet) renameGroup(ctx context.Context, id ids.Object, oldName string, c platform.ObjectChange) (m platform.ManagedObject, err error) {
	tree, err := f.GroupTree(ctx)
	if err != nil {
		return m, err
	}
	filters, err := f.protectedFilters(ctx)
	if err != nil {
		return m, err
	}
	r := groups.NewRename(tree, id, oldName, *c.Name)
	prepared := map[string]string{}  // by original filter
	originals := map[string]string{} // by prepared filter
	for _, filter := range filters {
		if err := r.Check(filter); err != nil {
			return m, err
		}
		text := r.Prepare(filter.Text)
		prepared[filter.Text] = text
		prepared[text] = text
	}
	err = f.rewriteFilters(ctx, f.whose.tenant, func(filter string) string {
		text, isProtected := prepared[filter]
		if !isProtected {
			text = r.PrepareView(filter)
		}
		if text != filter {
			originals[text] = filter
		}
		return text
	})
	for _, filter := range filters { // undoing the preparation must not alter a filter that already had such a text
		delete(originals, filter.Text)
	}
	lastStep := func(filter string) string { return cmp.Or(originals[filter], filter) }
	if err != nil {
		err = fmt.Errorf("%w (%v)", api.Refuse(api.ErrBusy, "The group was not renamed, because the filters that name it could not be updated. Try again."), err)
	} else {
		m, err = updateObject.Call(ctx, f, objectArgs{ID: id, Change: c})
		if err == nil {
			lastStep = r.Finish
			if err := f.renameInLimitedViews(context.WithoutCancel(ctx), r); err != nil {
				f.logger.Warn("some saved views of limited users still contain the old name of a renamed group", "group", id, "error", err)
			}
		} else if verdict, _ := api.Judge(err); verdict.Status >= http.StatusInternalServerError {
			return m, err
		}
	}
	if err := f.rewriteFilters(context.WithoutCancel(ctx), f.whose.tenant, lastStep); err != nil {
		f.logger.Warn("some search filters still contain both the old and the new name of a renamed group", "group", id, "error", err)
	}
	return m, err
}
