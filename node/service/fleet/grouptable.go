package fleet

import (
	"context"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/groups"
	"dormouse/node/service/searchindex"
)

var _ groups.TableStore = (*Fleet)(nil)

// GroupTable returns one page of the tenant's groups. If the query asks for counts, every node scans its in-memory
// device tables at most once, however many groups the page has. GroupTable implements groups.TableSource.
func (f *Fleet) GroupTable(ctx context.Context, q groups.TableQuery) (groups.Table, error) {
	loaded, err := f.loadGroupTree(ctx)
	if err != nil {
		return groups.Table{}, err
	}
	tree := loaded.arranged()
	if q.Parent != 0 && !tree.Has(q.Parent) {
		return groups.Table{}, f.noGroup(ctx, q.Parent)
	}
	table, err := f.tableWithCounts(ctx, q, loaded, tree)
	if err == nil && q.WithDynamic && table.Cursor == "" {
		table.DynamicGroups, err = f.dynamicGroupRows(ctx, q.Parent)
	}
	if err != nil || !q.WithDigest {
		return table, err
	}
	covered := slices.Sorted(maps.Keys(loaded))
	if q.Parent != 0 {
		covered = tree.WithSubgroups(q.Parent)
	}
	table.MembersDigest, err = f.request().digestMembers(ctx, covered)
	return table, err
}

// tableWithCounts returns the page that a query selects, and counts its devices if the query asks for that.
func (f *Fleet) tableWithCounts(ctx context.Context, q groups.TableQuery, loaded groupTree, tree *groups.TableTree) (groups.Table, error) {
	uncounted := tree.Table(q, nil)
	if !q.WithCounts || len(loaded) == 0 {
		return uncounted, nil
	}
	request := searchRequest{ByGroup: true, Tree: loaded.countedIn(&uncounted, tree), Counted: groupsOnPage(&uncounted)}
	if q.Parent != 0 {
		request.Counted = append(request.Counted, q.Parent)
	}
	all, gaps, err := f.searchCluster(ctx, search.Search{}, request)
	if err != nil {
		return groups.Table{}, err
	}
	table := tree.Table(q, all.ByGroup)
	table.Gaps = gaps
	table.AsOf = apiTime(all.AsOf)
	return table, nil
}

// groupsOnPage returns the IDs of a page's rows.
func groupsOnPage(page *groups.Table) (list []ids.Object) {
	for _, row := range page.Groups {
		id, _ := ids.ParseObject(row.ID) // the tree has formatted the ID
		list = append(list, id)
	}
	return list
}

// countedIn returns the part of the tree whose members count for a page: its groups and all groups below them.
func (t groupTree) countedIn(page *groups.Table, tree *groups.TableTree) groupTree {
	rows := page.Groups
	if page.Parent != nil {
		rows = []groups.TableRow{*page.Parent}
	}
	part := groupTree{}
	for _, row := range rows {
		top, _ := ids.ParseObject(row.ID) // the tree has formatted the ID
		if !part.lacks(top) {
			continue
		}
		for _, id := range tree.WithSubgroups(top) {
			part[id] = t[id]
		}
	}
	return part
}

// GroupWithSubgroups returns the sorted IDs of a group and of all groups below it. It implements groups.TableSource.
func (f *Fleet) GroupWithSubgroups(ctx context.Context, group ids.Object) ([]ids.Object, error) {
	loaded, err := f.loadGroupTree(ctx)
	if err != nil {
		return nil, err
	}
	if loaded.lacks(group) {
		return nil, f.noGroup(ctx, group)
	}
	return loaded.arranged().WithSubgroups(group), nil
}

// EnsureGroupBelow is like EnsureGroup, but the path begins below a parent group, unless the parent is 0. It
// implements groups.TableStore.
func (f *Fleet) EnsureGroupBelow(ctx context.Context, parent ids.Object, path string) (groups.Location, error) {
	var none groups.Location
	names, err := splitGroupPath(path)
	if err != nil {
		return none, err
	}
	made := groups.Location{Path: strings.Join(names, "/")}
	if parent != 0 {
		above, err := f.request().newGroupLocator().pathsOf(parent)
		if err != nil {
			return none, err
		}
		if len(above) == 0 {
			return none, f.noGroup(ctx, parent)
		}
		made.Path = above[0] + "/" + made.Path
		if strings.Count(made.Path, "/") >= MaxGroupDepth {
			return none, api.Refuse(api.ErrUnprocessable, "The group was not created, because its path would have more than %d names.", MaxGroupDepth)
		}
	}
	group, err := f.ensurePath(ctx, parent, names)
	if err != nil {
		return none, err
	}
	made.ID = group.String()
	paths, err := f.request().newGroupLocator().pathsOf(group)
	at := slices.IndexFunc(paths, func(path string) bool { return strings.EqualFold(path, made.Path) })
	if at >= 0 { // an existing group keeps its spelling
		made.Path = paths[at]
	}
	made.Name = made.Path[strings.LastIndex(made.Path, "/")+1:]
	return made, err
}

// arranged returns the groups in the form of a table.
func (t groupTree) arranged() *groups.TableTree { return groups.NewTableTree(t) }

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
