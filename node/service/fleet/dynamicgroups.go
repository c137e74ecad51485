package fleet

import (
	"cmp"
	"context"
	"net/url"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

// A dynamic group has a query instead of members, so it is not part of the tree of groups. Listing the dynamic groups reads all
// objects that are not devices, which is why a search does so only for a name that the tree lacks.

// DynamicGroups returns the tenant's dynamic groups. A user who is limited to groups sees none.
func (f *Fleet) DynamicGroups(ctx context.Context) ([]platform.ManagedObject, error) {
	s, err := filter.Language{}.Selection(url.Values{"query": {"has(c8y_IsDynamicGroup) or type eq 'c8y_DynamicGroup'"}})
	if err != nil || f.scope != nil {
		return nil, err
	}
	return f.request().listNonDeviceObjects(ctx, s)
}

// loadDynamicGroups returns the IDs of the dynamic groups, and a tree that has them beside the other groups.
func (f *Fleet) loadDynamicGroups(ctx context.Context) (dynamic []ids.Object, whole groupTree, err error) {
	objects, err := f.DynamicGroups(ctx)
	if err != nil || len(objects) == 0 {
		return nil, nil, err
	}
	whole, err = f.loadGroupTree(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, m := range objects {
		if whole.lacks(m.ID) {
			dynamic = append(dynamic, m.ID)
			whole[m.ID] = groupNode{Name: m.Name, Parents: parentGroupIDs(&m)}
		}
	}
	return dynamic, whole, nil
}

// RejectDynamicGroups returns api.ErrUnprocessable if one of the values, which match no ordinary group, is the name, the path or
// the ID of a dynamic group. Without values, it reads nothing.
func (f *Fleet) RejectDynamicGroups(ctx context.Context, missing ...search.Value) error {
	if len(missing) == 0 {
		return nil
	}
	dynamic, whole, err := f.loadDynamicGroups(ctx)
	for _, v := range missing {
		named := groups.Tree(whole).Match(&v)
		for _, id := range dynamic {
			if slices.Contains(named, id) || v.Text == id.String() {
				return api.Refuse(api.ErrUnprocessable, "%.100q is a dynamic group, which cannot be used here. Use a search filter that "+
					"selects the same devices, or assign them to an ordinary group.", whole[id].Name)
			}
		}
	}
	return err
}

// noGroup returns the error for an ID that the tree of groups lacks.
func (f *Fleet) noGroup(ctx context.Context, id ids.Object) error {
	return cmp.Or(f.RejectDynamicGroups(ctx, search.GroupByID(id)), groups.NoGroup(id.String()))
}

// dynamicGroupRows returns the rows of the dynamic groups below a parent, or of all if the parent is 0, sorted by path.
func (f *Fleet) dynamicGroupRows(ctx context.Context, parent ids.Object) (rows []groups.TableRow, err error) {
	dynamic, whole, err := f.loadDynamicGroups(ctx)
	tree := whole.arranged()
	for _, id := range dynamic {
		if parent == 0 || slices.Contains(whole.withAncestors([]ids.Object{id}), parent) {
			rows = append(rows, groups.TableRow{Location: tree.Locate(id), IsDynamic: true})
		}
	}
	slices.SortStableFunc(rows, func(a, b groups.TableRow) int { return search.CompareTexts(a.Path, b.Path) })
	return rows, err
}
