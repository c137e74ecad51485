package schedules

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/groups"
)

// maxPatternGroups is the number of groups up to which a schedule remembers the matches of a pattern such as North*.
const maxPatternGroups = 100

// savedGroup is a group that a schedule included or excluded when it was saved. A group that is removed and created
// again can get the same ID, so the creation time is part of its identity.
type savedGroup struct {
	ID      ids.Object `json:"id,string"`
	Created int64      `json:"created"` // Unix milliseconds
	Path    string     `json:"path"`
}

func (g savedGroup) isSameAs(other savedGroup) bool {
	return g.ID == other.ID && g.Created == other.Created
}

// groupChecker checks the groups of one tenant's schedules. It reads the tenant's tree of groups at most once.
type groupChecker struct {
	ctx  context.Context
	jobs *campaigns.Store
	tree func() (groups.Tree, error)
}

func (s *Service) newGroupChecker(ctx context.Context, tenant string) groupChecker {
	jobs := s.bulk(tenant).Store()
	return groupChecker{ctx, jobs, sync.OnceValues(func() (groups.Tree, error) { return jobs.Fleet().GroupTree(ctx) })}
}

// obstacle checks that the saved groups still exist, and that the schedule's filter names no missing group.
func (c groupChecker) obstacle(r *record, p *plan) (string, error) {
	for _, g := range r.Groups {
		isGone, err := c.isGone(g)
		if err != nil {
			return "", err
		}
		if isGone {
			return fmt.Sprintf("The group %q has been removed. Check which devices the schedule selects, and save it again.", g.Path), nil
		}
	}
	_, err := c.namedBy(p)
	return asObstacle(err)
}

func (c groupChecker) isGone(g savedGroup) (bool, error) {
	m, err := c.jobs.ReadGroup(c.ctx, g.ID)
	if errors.Is(err, api.ErrUnprocessable) {
		return true, nil
	}
	return err == nil && m.Created.UnixMilli() != g.Created, err
}

// namedBy returns the groups that a schedule names now. It returns api.ErrUnprocessable if its filter names a missing one.
func (c groupChecker) namedBy(p *plan) ([]ids.Object, error) {
	if id := p.selection.Group; id != 0 {
		return []ids.Object{id}, nil
	}
	parsed, err := rollout.ParseFilter(p.selection.Filter)
	if err != nil || !parsed.Needs().Has(search.Group) {
		return nil, err
	}
	tree, err := c.tree()
	if err != nil {
		return nil, err
	}
	named := map[ids.Object]bool{}
	for _, term := range search.GroupTerms(&parsed) {
		for _, v := range term.Values {
			matches := tree.Match(&v)
			if len(matches) == 0 {
				return nil, groups.Missing(&v)
			}
			if v.Open && len(matches) > maxPatternGroups {
				continue
			}
			for _, id := range matches {
				named[id] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(named)), nil
}

// identify returns the groups to save with a schedule. It returns api.ErrUnprocessable if one of them is missing.
func (c groupChecker) identify(p *plan) (saved []savedGroup, err error) {
	named, err := c.namedBy(p)
	if err != nil {
		return nil, err
	}
	for _, id := range named {
		m, err := c.jobs.ReadGroup(c.ctx, id)
		if errors.Is(err, api.ErrUnprocessable) {
			return nil, api.Refuse(api.ErrUnprocessable, "The group %s does not exist.", id)
		}
		if err != nil {
			return nil, err
		}
		tree, err := c.tree()
		if err != nil {
			return nil, err
		}
		saved = append(saved, savedGroup{id, m.Created.UnixMilli(), pathIn(tree, id)})
	}
	return saved, nil
}

// path returns the current path of a group, or the saved one if the group is gone or cannot be read.
func (c groupChecker) path(g savedGroup) string {
	isGone, readErr := c.isGone(g)
	tree, treeErr := c.tree()
	if isGone || readErr != nil || treeErr != nil || !tree.Has(g.ID) {
		return g.Path
	}
	return pathIn(tree, g.ID)
}

// pathIn returns the path of a group through its first parents.
func pathIn(tree groups.Tree, id ids.Object) string {
	var names []string
	for range tree { // no path is longer, unless it is a cycle
		g := tree[id]
		names = append(names, g.Name)
		parent := slices.IndexFunc(g.Parents, tree.Has)
		if parent < 0 {
			break
		}
		id = g.Parents[parent]
	}
	slices.Reverse(names)
	return strings.Join(names, "/")
}
