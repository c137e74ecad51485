package fleet

import (
	"context"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/groups/grouptable"
	"dormouse/node/service/searchindex"
)

var _ grouptable.Store = (*Fleet)(nil)

// GroupTable returns one page of the tenant's groups. If the query asks for counts, every node scans its in-memory
// device tables once, however many groups the page has. GroupTable implements grouptable.Source.
func (f *Fleet) GroupTable(ctx context.Context, q grouptable.Query) (grouptable.Table, error) {
	groups, err := f.loadGroupTree(ctx)
	if err != nil {
		return grouptable.Table{}, err
	}
	tree := groups.arranged()
	if q.Parent != 0 && !tree.Has(q.Parent) {
		return grouptable.Table{}, grouptable.NoGroup(q.Parent.String())
	}
	table, err := f.tableWithCounts(ctx, q, groups, tree)
	if err != nil || !q.WithDigest {
		return table, err
	}
	covered := slices.Sorted(maps.Keys(groups))
	if q.Parent != 0 {
		covered = tree.WithSubgroups(q.Parent)
	}
	table.MembersDigest, err = f.request().digestMembers(ctx, covered)
	return table, err
}

// tableWithCounts returns the page that a query selects, and counts its devices if the query asks for that.
func (f *Fleet) tableWithCounts(ctx context.Context, q grouptable.Query, groups groupTree, tree *grouptable.Tree) (grouptable.Table, error) {
	if !q.WithCounts || len(groups) == 0 {
		return tree.Table(q, nil), nil
	}
	all, gaps, err := f.searchCluster(ctx, search.Search{}, searchRequest{ByGroup: true, Tree: groups})
	if err != nil {
		return grouptable.Table{}, err
	}
	table := tree.Table(q, all.ByGroup)
	table.Gaps = gaps
	table.AsOf = apiTime(all.AsOf)
	return table, nil
}

// GroupWithSubgroups returns the sorted IDs of a group and of all groups below it. It implements grouptable.Source.
func (f *Fleet) GroupWithSubgroups(ctx context.Context, group ids.Object) ([]ids.Object, error) {
	groups, err := f.loadGroupTree(ctx)
	if err != nil {
		return nil, err
	}
	if groups.lacks(group) {
		return nil, grouptable.NoGroup(group.String())
	}
	return groups.arranged().WithSubgroups(group), nil
}

// EnsureGroupBelow is like EnsureGroup, but the path begins below a parent group, unless the parent is 0. A name
// in another letter case is a different group. It implements grouptable.Store.
func (f *Fleet) EnsureGroupBelow(ctx context.Context, parent ids.Object, path string) (grouptable.Location, error) {
	var none grouptable.Location
	names, err := splitGroupPath(path)
	if err != nil {
		return none, err
	}
	made := grouptable.Location{Name: names[len(names)-1], Path: strings.Join(names, "/")}
	if parent != 0 {
		above, err := f.request().newGroupLocator().pathsOf(parent)
		if err != nil {
			return none, err
		}
		if len(above) == 0 {
			return none, grouptable.NoGroup(parent.String())
		}
		made.Path = above[0] + "/" + made.Path
		if strings.Count(made.Path, "/") >= MaxGroupDepth {
			return none, api.Refuse(api.ErrUnprocessable, "The group was not created, because its path would have more than %d names.", MaxGroupDepth)
		}
	}
	group, err := f.ensurePath(ctx, parent, names, false)
	if err != nil {
		return none, err
	}
	made.ID = group.String()
	return made, nil
}

// arranged returns the groups in the form that package grouptable uses.
func (t groupTree) arranged() *grouptable.Tree {
	groups := make(map[ids.Object]grouptable.Group, len(t))
	for id, g := range t {
		groups[id] = grouptable.Group{Name: g.Name, Parents: g.Parents}
	}
	return grouptable.NewTree(groups)
}

// countInGroups adds a device to the counts of its groups. The searcher's fields must describe that device.
func (l *searcher) countInGroups(e *searchindex.Entry) {
	if len(l.device.Groups) == 0 {
		return
	}
	alarms, exact := e.AlarmCounts()
	if !exact {
		alarms, _ = l.countAlarms(e.ID(), e.Tenant())
	}
	l.byGroup.Add(l.device.Groups, l.device.State, alarms)
}
