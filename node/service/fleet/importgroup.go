package fleet

import (
	"cmp"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// The column PATH of an import or export stands for one of the groups that a device is in now. The path in the
// device's stored configuration only records what was last imported, and serves to choose among several groups.

const (
	// maxPathBytes is the length of the longest PATH that the import accepts.
	maxPathBytes = 1024
	// maxPathsOfGroup limits the paths that are considered for a group with several parents.
	maxPathsOfGroup = 64
)

// membership is a group to which a device is directly assigned, with one of the group's paths.
type membership struct {
	group ids.Object
	path  string
}

// placement describes the groups of a device for the column PATH.
type placement struct {
	all []membership // sorted by path
	// shown is the group that an export writes. It is zero if the device is in no group.
	shown membership
	// isImported is true if the last import has put the device into that group. The device then leaves the group when
	// an import changes its PATH. An import never ends a membership that was assigned in another way.
	isImported bool
}

// isAt reports whether an import with the given PATH leaves the groups of the device as they are.
func (p placement) isAt(path string) bool {
	return slices.ContainsFunc(p.all, func(m membership) bool {
		return (!p.isImported || m.group == p.shown.group) && provision.SamePath(m.path, path)
	})
}

// groupLocator finds the current paths of groups. It remembers what it has read, so it serves only one request.
type groupLocator struct {
	v       view
	paths   map[ids.Object][]string
	created map[string][]ids.Object // the results of createdAt
	below   []ids.Object            // the groups through which the current call of pathsOf was reached
}

func (v view) newGroupLocator() *groupLocator {
	return &groupLocator{v, map[ids.Object][]string{}, map[string][]ids.Object{}, nil}
}

// place returns the placement of a device whose stored configuration has the path imported.
func (l *groupLocator) place(device ids.Object, imported string) (p placement, err error) {
	p.all, err = l.memberships(device)
	if err != nil || len(p.all) == 0 {
		return p, err
	}
	spelled, err := l.spelling(p, imported)
	if err != nil {
		return p, err
	}
	at := slices.IndexFunc(p.all, func(m membership) bool { return provision.SamePath(m.path, spelled) })
	if at < 0 && imported != "" {
		var created []ids.Object
		created, err = l.createdAt(imported)
		at = slices.IndexFunc(p.all, func(m membership) bool { return slices.Contains(created, m.group) })
	}
	p.shown = p.all[max(at, 0)]
	p.isImported = at >= 0
	return p, err
}

// spelling returns the path of one of a device's groups if the given path differs from it only in letter case,
// because an import treats the two as one group. It returns the given path if a group was created at exactly that path.
func (l *groupLocator) spelling(p placement, path string) (string, error) {
	wanted := strings.Join(provision.GroupNames(path), "/")
	at := slices.IndexFunc(p.all, func(m membership) bool { return strings.EqualFold(m.path, wanted) })
	if at < 0 || slices.ContainsFunc(p.all, func(m membership) bool { return m.path == wanted }) {
		return path, nil
	}
	created, err := l.createdAt(path)
	for _, id := range created {
		if paths, err := l.pathsOf(id); err != nil || slices.Contains(paths, wanted) {
			return path, err
		}
	}
	return p.all[at].path, err
}

// memberships returns the groups directly above an object, sorted by path.
func (l *groupLocator) memberships(child ids.Object) (all []membership, err error) {
	parents, err := l.v.graph().Related(child, platform.AssetParents)
	if err != nil {
		return nil, err
	}
	for i := range parents {
		var paths []string
		paths, err = l.pathsOf(parents[i])
		for _, path := range paths {
			all = append(all, membership{parents[i], path})
		}
		if err != nil {
			break
		}
	}
	slices.SortFunc(all, func(a, b membership) int {
		return cmp.Or(strings.Compare(a.path, b.path), cmp.Compare(a.group, b.group))
	})
	return all, err
}

// pathsOf returns the paths that lead to a group. It returns none for an object that is not a group.
func (l *groupLocator) pathsOf(id ids.Object) (paths []string, err error) {
	if paths, known := l.paths[id]; known {
		return paths, nil
	}
	if slices.Contains(l.below, id) { // concurrent changes have formed a cycle
		return nil, nil
	}
	name, found, err := l.v.groupName(id)
	if err != nil {
		return nil, err
	}
	if !found {
		l.paths[id] = nil
		return nil, nil
	}
	upwards := *l // an export interleaves the calls for many devices, so they may share only finished results
	upwards.below = append(slices.Clip(l.below), id)
	above, err := upwards.memberships(id)
	if err != nil {
		return nil, err
	}
	for _, m := range above[:min(len(above), maxPathsOfGroup)] {
		paths = append(paths, m.path+"/"+name)
	}
	if len(above) == 0 {
		paths = []string{name}
	}
	l.paths[id] = paths
	return paths, nil
}

// groupName returns the normalized name of a group of the view's tenant, without reading the group's members.
func (v view) groupName(id ids.Object) (name string, found bool, err error) {
	value, found, err := v.get(v.env.Shards.OfObject(id), wire.ClassObject, wire.ObjectKey(id))
	if err != nil || !found {
		return "", false, err
	}
	m, tenant, err := parseObject(id, value)
	return provision.GroupName(m.Name), err == nil && v.whose.has(tenant) && m.Has(isGroup), err
}

// createdAt returns the IDs that EnsureGroup may have given to a group at a path. A group keeps its ID, so this
// recognizes the group after it, or a group above it, has been renamed or moved.
func (l *groupLocator) createdAt(path string) ([]ids.Object, error) {
	if groups, known := l.created[path]; known {
		return groups, nil
	}
	groups := []ids.Object{0}
	for _, name := range provision.GroupNames(path) {
		var below []ids.Object
		for _, parent := range groups {
			for place := range groupPlaces {
				id := l.v.groupID(parent, place, name)
				_, found, err := l.v.groupName(id)
				if err != nil {
					return nil, err
				}
				if found || place == 0 { // the subgroups of a removed group still exist
					below = append(below, id)
				}
			}
		}
		groups = below
	}
	l.created[path] = groups
	return groups, nil
}

// exportedPath returns the PATH that an export writes for a device. It is empty if the device is in no group, or if
// the import would reject the group's path as too long.
func (l *groupLocator) exportedPath(device ids.Object, imported string) (string, error) {
	p, err := l.place(device, imported)
	if !isImportable(p.shown.path) {
		return "", err
	}
	return p.shown.path, err
}

func isImportable(path string) bool {
	return len(path) <= maxPathBytes && strings.Count(path, "/") < MaxGroupDepth
}

// CountGroupsOf returns the number of groups to which the device with the endpoint name is directly assigned.
func (f *Fleet) CountGroupsOf(endpoint string) (int, error) {
	v := f.request()
	parents, err := v.graph().Related(f.env.Key.Endpoint(endpoint).Object(), platform.AssetParents)
	if err != nil {
		return 0, err
	}
	count := 0
	for _, parent := range parents {
		_, found, err := v.groupName(parent)
		if err != nil {
			return 0, err
		}
		if found {
			count++
		}
	}
	return count, nil
}
