package configfiles

import (
	"cmp"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/service/groups"
	"dormouse/node/view/groupedit"
)

// place is a name below a parent, which is 0 at the top level. An item of the kind "groups" is one place. If a group
// has several parents, its further places have the field "sameAs".
type place struct {
	parent ids.Object
	name   string
}

// folded returns the same value for all places that filters cannot tell apart.
func (p place) folded() place { return place{p.parent, groups.NameKey(p.name)} }

// groupIndex holds the server's groups, and the planned ones with provisional IDs.
type groupIndex struct {
	tree   groups.Tree
	places map[place]ids.Object
	paths  map[ids.Object]string // of each group's first place

	spellings map[place]string // the path of a group at each folded place
	planned   api.ConfigPlan   // creates the planned groups

	uses   map[string]string // why a group must stay, by ID; nil until it is needed
	pruned map[place]bool
}

var (
	pathName     = regexp.MustCompile(`(?:\\[\\/]|[^/])+`)
	escapeName   = strings.NewReplacer(`\`, `\\`, `/`, `\/`)
	unescapeName = strings.NewReplacer(`\\`, `\`, `\/`, `/`)
)

// splitPath returns the names in a path. A backslash escapes a slash or a backslash within a name.
func splitPath(path string) []string {
	names := pathName.FindAllString(path, -1)
	for i, name := range names {
		names[i] = provision.GroupName(unescapeName.Replace(name))
	}
	return names
}

func joinPath(parent, name string) string {
	return strings.TrimPrefix(parent+"/"+escapeName.Replace(name), "/")
}

// find returns the group at a path, or 0.
func (x *groupIndex) find(names []string) (id ids.Object) {
	for _, name := range names {
		id = x.places[place{id, name}]
		if id == 0 {
			break
		}
	}
	return id
}

func (x *groupIndex) placeOf(it *item) place {
	names := splitPath(it.name)
	return place{x.find(names[:len(names)-1]), names[len(names)-1]}
}

// link records a parent of a group in the tree.
func (x *groupIndex) link(at place, id ids.Object) {
	g := x.tree[id]
	g.Name = at.name
	if at.parent != 0 {
		g.Parents = append(g.Parents, at.parent)
	}
	x.tree[id] = g
}

// add puts a group at a place, and returns the body of that place's item.
func (x *groupIndex) add(at place, id ids.Object) object {
	x.link(at, id)
	x.places[at] = id
	path := joinPath(x.paths[at.parent], at.name)
	x.spellings[at.folded()] = path
	if first, found := x.paths[id]; found {
		return object{"path": path, "sameAs": first}
	}
	x.paths[id] = path
	return object{"path": path}
}

// maxDepth bounds the work for one path. It exceeds the limit for new groups, because earlier releases had no limit.
const maxDepth = 1000

func identifyGroup(body object) (path string, err error) {
	names := splitPath(textOf(body["path"]))
	if len(names) > maxDepth {
		return "", invalid("path", "must have at most %d names", groups.MaxPathNames)
	}
	if len(names) == 0 || slices.Contains(names, "") {
		return "", invalid("path", "must consist of names that are separated by slashes, such as North/Harbour")
	}
	for _, name := range names {
		path = joinPath(path, name)
	}
	return path, nil
}

func loadGroups(s *session, _ *kind) (bodies []object, err error) {
	s.groups = groupIndex{tree: groups.Tree{}, places: map[place]ids.Object{}, paths: map[ids.Object]string{}, pruned: map[place]bool{}}
	x := &s.groups
	x.spellings = map[place]string{}
	rows, err := groupedit.Load(s.ctx, s.Client)
	hasSubgroups := map[string]bool{} // of two groups with the same path, the one with subgroups is preferred
	for _, row := range rows {
		hasSubgroups[row.ParentID+"/"+row.Name] = hasSubgroups[row.ParentID+"/"+row.Name] || row.Subgroups > 0
	}
	for _, row := range rows {
		id, _ := ids.ParseObject(row.ID)
		parent, _ := ids.ParseObject(row.ParentID) // 0 at the top level
		at := place{parent, provision.GroupName(row.Name)}
		isTaken := x.places[at] != 0 || row.Subgroups == 0 && hasSubgroups[row.ParentID+"/"+row.Name]
		if at.name == "" || isTaken || parent != 0 && x.paths[parent] == "" {
			s.notef("The group %s (ID %s) is left out, because its path is not unique or has an empty name.", row.Path, row.ID)
			x.link(at, id)
			continue
		}
		bodies = append(bodies, x.add(at, id))
	}
	return bodies, s.explain(err)
}

// arrangeGroups returns an item for each place on the paths of the files, with parents before their subgroups.
func arrangeGroups(s *session, files []*item) (wanted []*item) {
	sortGroupFiles(files)
	x := &s.groups
	seen := map[place]bool{}
	declared := map[ids.Object]*item{}
	for _, file := range files {
		names := splitPath(file.name)
		parent := ids.Object(0)
		for i, name := range names {
			at := place{parent, name}
			it := *file
			id := cmp.Or(x.places[at], ids.Object(math.MaxInt64-len(x.tree)))
			if sameAs := file.body["sameAs"]; sameAs != nil && i == len(names)-1 {
				id = x.find(splitPath(textOf(sameAs)))
			}
			if err := x.checkPlace(at, id, i); err != nil {
				s.report(file, err)
				break
			}
			parent = id
			if seen[at] {
				continue
			}
			seen[at] = true
			it.name = joinPath(x.paths[at.parent], name)
			if stored := s.stored[it.kind.name][it.name]; stored != nil {
				it.body = stored.body
			} else {
				it.body = x.add(at, id)
			}
			wanted = append(wanted, &it)
		}
		if id := x.find(names); id != 0 && file.body["sameAs"] == nil {
			if other := declared[id]; other != nil && x.placeOf(other) != x.placeOf(file) {
				s.report(file, invalid("path", "is the same group as %s on the server; add \"sameAs: %[1]s\", or first "+
					"remove the group from one of its parents", other.name))
			}
			declared[id] = file
		}
	}
	return wanted
}

// sortGroupFiles sorts files by their paths. Those with sameAs, and those below them, follow all others, which define
// the groups that sameAs names.
func sortGroupFiles(files []*item) {
	isLink := map[string]bool{}
	links := map[*item]int{}
	for _, file := range files {
		isLink[file.name] = file.body["sameAs"] != nil
	}
	for _, file := range files {
		path := ""
		for _, name := range splitPath(file.name) {
			path = joinPath(path, name)
			if isLink[path] {
				links[file]++
			}
		}
	}
	slices.SortFunc(files, func(a, b *item) int { return cmp.Or(links[a]-links[b], strings.Compare(a.name, b.name)) })
}

// checkPlace returns an error if a group cannot be at a place, which has the given number of groups above it.
func (x *groupIndex) checkPlace(at place, id ids.Object, above int) error {
	switch g, exists := x.tree[id]; {
	case id == 0:
		return invalid("sameAs", "that group is neither in the folder nor on the server")
	case x.places[at] == id:
	case x.places[at] == 0 && x.spellings[at.folded()] != "":
		return invalid("path", "differs only in letter case from the group %s, so filters could not tell them apart; "+
			"use that spelling, or rename that group first", x.spellings[at.folded()])
	case above >= groups.MaxPathNames || len(at.name) > platform.MaxName:
		return invalid("path", "must have at most %d names, each of at most %d bytes", groups.MaxPathNames, platform.MaxName)
	case !exists:
	case g.Name != at.name || len(g.Parents) == 0 || at.parent == 0:
		return invalid("sameAs", "must be the path of a group with the same name, and neither path may be at the top level")
	case x.places[at] != 0:
		return invalid("sameAs", "a different group already has this file's path")
	case slices.Contains(x.tree.WithSubgroups([]ids.Object{id}), at.parent):
		return invalid("sameAs", "a group cannot be below itself")
	default:
		return x.tree.CheckDepth(id, []ids.Object{at.parent}, groups.MaxPathNames)
	}
	return nil
}

// groupsAtOnce is the number of groups that are created or removed concurrently, so that they share the server's commits.
const groupsAtOnce = 64

// isIndependentGroup reports whether a group can be created at the same time as the groups of a step.
func isIndependentGroup(step []*change, next *change) bool {
	isLink := func(c *change) bool { return c.wanted.body["sameAs"] != nil }
	top := splitPath(next.wanted.name)[0]
	isNeededFirst := func(c *change) bool {
		names := splitPath(c.wanted.name)
		mayMoveTop := names[len(names)-1] == top // see saveGroups
		return isLink(c) || mayMoveTop || strings.HasPrefix(next.wanted.name, c.wanted.name+"/")
	}
	return len(step) < groupsAtOnce && !isLink(next) && !slices.ContainsFunc(step, isNeededFirst)
}

// saveGroups creates places, and replaces their provisional IDs. If a node died between creating a subgroup and linking
// it, the plan has seen that group at the top level, and the server now moves it to its place.
func saveGroups(s *session, changes []*change) error {
	x := &s.groups
	if wanted := changes[0].wanted; wanted.body["sameAs"] != nil {
		at := x.placeOf(wanted)
		x.places[at] = x.find(splitPath(textOf(wanted.body["sameAs"])))
		return s.explain(groupedit.Send(s.ctx, s.Client, groupedit.Assign(at.parent.String(), x.places[at].String())))
	}
	made := make([]ids.Object, len(changes))
	var requests errgroup.Group
	for i, c := range changes {
		requests.Go(func() (err error) {
			made[i], err = createGroup(s, x.placeOf(c.wanted))
			return err
		})
	}
	if err := requests.Wait(); err != nil {
		return s.explain(err)
	}
	for i, c := range changes {
		x.places[x.placeOf(c.wanted)] = made[i]
	}
	if slices.ContainsFunc(made, x.tree.Has) {
		return errOutdated
	}
	return nil
}

func createGroup(s *session, at place) (ids.Object, error) {
	path := groups.TablePath
	inventoryBody := func(groupType string) platform.ObjectChangeJSON {
		return platform.ObjectChangeJSON{Name: &at.name, Type: &groupType, Members: platform.Members{"c8y_IsDeviceGroup": []byte("{}")}}
	}
	var body any = api.NewDeviceGroup{Path: at.name}
	switch hasSlash := strings.Contains(at.name, "/"); { // only the inventory's routes accept a slash in a name
	case hasSlash && at.parent == 0:
		path = platform.ObjectsPath
		body = inventoryBody(groups.TopType)
	case hasSlash:
		path = objectPath(at.parent) + "/childAssets"
		body = inventoryBody(groups.SubgroupType)
	case at.parent != 0:
		body = api.NewDeviceGroup{Path: at.name, Parent: at.parent.String()}
	}
	var made groups.Location
	if err := s.Client.Do(s.ctx, http.MethodPost, path, body, &made); err != nil {
		return 0, err
	}
	return ids.ParseObject(made.ID)
}
