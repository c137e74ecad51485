package groups

import (
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

// Count holds the numbers of one group. Nodes send it to each other (docs/formats/calls.md).
type Count struct {
	States [9]int64 `json:"states"` // devices, in the order of search.States
	Alarms [4]int64 `json:"alarms"` // open alarms, in the order of search.Severities
}

// copyTo fills in the counts of a row.
func (c Count) copyTo(r *TableRow) {
	r.States = map[string]int64{}
	r.Alarms = map[string]int64{}
	for i, name := range search.States {
		r.States[name] = c.States[i]
		r.Devices += c.States[i]
	}
	for i, name := range search.Severities {
		r.Alarms[name] = c.Alarms[i]
	}
}

// Counts holds the numbers of all groups that have devices, by the ID of the group.
type Counts map[ids.Object]Count

// Merge adds the numbers of other, which must have counted other devices.
func (c Counts) Merge(other Counts) {
	for id, count := range other {
		sum := c[id]
		for i, n := range count.States {
			sum.States[i] += n
		}
		for i, n := range count.Alarms {
			sum.Alarms[i] += n
		}
		c[id] = sum
	}
}

// Counter adds devices to the counts of their groups and of all groups above those. It is not safe for concurrent
// use.
type Counter struct {
	tree    *TableTree
	tallies map[ids.Object]*tally
	chains  map[ids.Object][]*tally // for a group, the tallies of the group and of its ancestors
	devices int64                   // the number of calls of Add
}

type tally struct {
	Count
	lastDevice int64 // the value of Counter.devices when this tally last counted a device
}

// NewCounter returns a Counter for the groups of a tree.
func NewCounter(t *TableTree) *Counter {
	return &Counter{tree: t, tallies: map[ids.Object]*tally{}, chains: map[ids.Object][]*tally{}}
}

// Add counts one device, given the groups that directly contain it, its state as an index into search.States, and
// the numbers of its open alarms. It ignores groups that are not in the tree.
func (c *Counter) Add(groups []ids.Object, state int, alarms [4]int) {
	c.devices++
	for _, group := range groups {
		for _, t := range c.chain(group) {
			if t.lastDevice == c.devices {
				continue
			}
			t.lastDevice = c.devices
			t.States[state]++
			for i, n := range alarms {
				t.Alarms[i] += int64(n)
			}
		}
	}
}

func (c *Counter) chain(group ids.Object) []*tally {
	chain, known := c.chains[group]
	if known || !c.tree.Has(group) {
		return chain
	}
	for _, id := range c.tree.withAncestors(group) {
		if c.tallies[id] == nil {
			c.tallies[id] = &tally{}
		}
		chain = append(chain, c.tallies[id])
	}
	c.chains[group] = chain
	return chain
}

// Take returns the numbers of the devices that have been added since the last call. It omits the groups without devices.
// If only is not empty, it also omits the groups that are not in that list.
func (c *Counter) Take(only []ids.Object) Counts {
	if len(only) == 0 {
		only = slices.Collect(maps.Keys(c.tallies))
	}
	counts := Counts{}
	for _, id := range only {
		if t := c.tallies[id]; t != nil && t.Count != (Count{}) {
			counts[id] = t.Count
		}
	}
	for _, t := range c.tallies {
		t.Count = Count{}
	}
	return counts
}
