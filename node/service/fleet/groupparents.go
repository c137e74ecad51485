package fleet

import (
	"context"

	"dormouse/node/service/consumption"
)

// GroupsWithParents returns the name and the parents of each device group. It implements consumption.Finder.
func (f *Fleet) GroupsWithParents(ctx context.Context) (consumption.Groups, error) {
	tree, err := f.loadGroupTree(ctx)
	groups := make(consumption.Groups, len(tree))
	for id, group := range tree {
		groups[id] = consumption.Group{Name: group.Name, Parents: group.Parents}
	}
	return groups, err
}
