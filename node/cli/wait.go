package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api"
)

// pollsPerProgress is the number of polls after which drain --wait reads the progress again, even if no shard has
// finished.
const pollsPerProgress = 4

var errReplicaDiffers = errors.New("the replica differs from the others")

// wait looks until a node that is drained holds nothing, and tells of the way
// there.
func (c *clusterCommand) wait(name string) error {
	last, faults, lastLine := -1, 0, ""
	for poll := 0; ; poll++ {
		held, err := c.held(name)
		switch {
		case err == nil && held == 0:
			fmt.Fprintf(c.Err, "%s no longer holds any data. You can now stop the node and remove it from the cluster.\n", shown(name))
			return nil
		case err == nil && (held != last || poll%pollsPerProgress == 0):
			line := strings.TrimSpace(fmt.Sprintf("Shards still to be moved: %d. %s", held, c.describeProgress()))
			if line != lastLine {
				fmt.Fprintln(c.Err, line)
			}
			last, lastLine = held, line
		}
		if faults++; err == nil {
			faults = 0
		}
		if faults >= pollFaults || errors.Is(err, errReplicaDiffers) {
			return err
		}
		if err == nil && !c.drained(name) {
			return fmt.Errorf("%s is no longer being drained, because the draining was cancelled", shown(name))
		}
		time.Sleep(c.every)
	}
}

// drained says that a node is not one that shall stay.
func (c *clusterCommand) drained(name string) bool {
	nodes, _, err := c.nodes()
	return err != nil || !slices.ContainsFunc(nodes, func(n api.Node) bool {
		return (n.Name == name || n.ID == name) && n.State == "up"
	})
}

// held counts the shards that a node has, may have, or is to have. Of the system
// group every node has a copy until it is removed; a vote counts.
func (c *clusterCommand) held(name string) (held int, err error) {
	nodes, _, err := c.nodes()
	if err != nil {
		return 0, err
	}
	at := slices.IndexFunc(nodes, func(n api.Node) bool { return n.Name == name || n.ID == name })
	if at < 0 {
		return 0, nil // it was removed meanwhile
	}
	groups, _, err := c.groups()
	if err != nil {
		return 0, err
	}
	for _, g := range groups {
		if slices.Contains(g.Differing, nodes[at].Name) {
			return 0, fmt.Errorf("%s keeps its replica of shard %s: %w; run %s to learn how to save or discard it",
				shown(name), g.Shard, errReplicaDiffers, c.hint("doctor"))
		}
		if has(g, nodes[at]) {
			held++
		}
	}
	return held, nil
}

// has is true, too, where nobody says how the group is now. A node without a
// record goes by its ID there.
func has(g api.ShardGroup, n api.Node) bool {
	lists := [][]string{{g.Leader}, g.Voters}
	if g.Shard != api.ShardName(ids.System) {
		lists = append(lists, g.Learners, g.Wanted)
	}
	return g.Leader == "" || slices.ContainsFunc(lists, func(list []string) bool {
		return slices.Contains(list, n.Name) || slices.Contains(list, n.ID)
	})
}
