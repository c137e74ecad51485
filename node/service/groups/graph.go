package groups

import (
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

const (
	// MaxParents bounds the parents of an object.
	MaxParents = 64
	// MaxAbove bounds the objects that are looked at on the way up from one.
	MaxAbove = 1024
	// MaxShown bounds the references of a kind that an object is shown with; its own
	// lists have all.
	MaxShown = 100
)

// Graph reads the relations of all shards.
type Graph struct {
	State  wire.Reader
	Shards ids.Shards
}

// Stamp is that of a record, zero for none.
func (g Graph) Stamp(l Link) (Stamp, error) {
	value, found, err := g.State.Get(g.Shards.OfObject(l.Object), wire.ClassRelation, l.Key(), nil)
	if err != nil || !found {
		return 0, err
	}
	return ParseStamp(value), nil
}

// each visits the relations of an object from one kind on.
func (g Graph) each(o ids.Object, from platform.Relation, visit func(Link) bool) error {
	err := g.State.Scan(g.Shards.OfObject(o), wire.ClassRelation, Prefix(o, from), wire.PrefixEnd(wire.ObjectKey(o)), false, func(key, _ []byte) bool {
		l, ok := ParseKey(key)
		return !ok || visit(l)
	})
	if err != nil {
		return fmt.Errorf("cannot read the relations of managed object %s: %w", o, err)
	}
	return nil
}

// Parents are those of an object, of all kinds.
func (g Graph) Parents(o ids.Object) (list []Link, err error) {
	err = g.each(o, platform.DeviceParents, func(l Link) bool {
		list = append(list, l)
		return len(list) < 3*MaxParents
	})
	return list, err
}

// Children returns an object's children of all kinds.
func (g Graph) Children(o ids.Object) (children []ids.Object, err error) {
	err = g.each(o, platform.ChildDevices, func(l Link) bool {
		if !l.Relation.Parents() { // the relations to children are stored first
			children = append(children, l.Other)
		}
		return !l.Relation.Parents()
	})
	return children, err
}

// HasChildren reports whether an object has a child of any kind.
func (g Graph) HasChildren(o ids.Object) (found bool, err error) {
	err = g.each(o, platform.ChildDevices, func(l Link) bool {
		found = !l.Relation.Parents() // the relations to children are stored first
		return false
	})
	return found, err
}

// Related returns all objects that an object has a relation to, in the order of their IDs.
func (g Graph) Related(o ids.Object, r platform.Relation) (others []ids.Object, err error) {
	err = g.each(o, r, func(l Link) bool {
		if l.Relation == r {
			others = append(others, l.Other)
		}
		return l.Relation == r
	})
	return others, err
}

// References are what an object is shown with, without names.
func (g Graph) References(o ids.Object) (all platform.References, err error) {
	const end = platform.AdditionParents + 1
	for from := platform.Relation(0); from < end && err == nil; {
		next := end
		err = g.each(o, from, func(l Link) bool {
			if len(all[l.Relation]) == MaxShown {
				next = l.Relation + 1
				return false
			}
			all[l.Relation] = append(all[l.Relation], platform.Reference{ID: l.Other})
			return true
		})
		from = next
	}
	return all, err
}

// Climb remembers on its way up from several objects. It is used by one goroutine.
type Climb struct {
	Graph
	// Through says which relations lead up; nil: all.
	Through func(platform.Relation) bool
	known   map[ids.Object][]Link
}

// Reaches reports that above is the object itself or anywhere above it. full says that
// the way up was longer than MaxAbove.
func (c *Climb) Reaches(from, above ids.Object) (found, full bool, err error) {
	seen := map[ids.Object]bool{from: true}
	for next := []ids.Object{from}; len(next) > 0; next = next[1:] {
		if next[0] == above {
			return true, false, nil
		}
		parents, err := c.parents(next[0], next[0] != from)
		if err != nil {
			return false, false, err
		}
		for _, l := range parents {
			if seen[l.Other] || c.Through != nil && !c.Through(l.Relation) {
				continue
			}
			if len(seen) == MaxAbove {
				return false, true, nil
			}
			seen[l.Other], next = true, append(next, l.Other)
		}
	}
	return false, false, nil
}

// Remember returns the parents of an object, and keeps them for later calls of Reaches.
func (c *Climb) Remember(o ids.Object) ([]Link, error) { return c.parents(o, true) }

// parents remembers those of what has children: it is met again.
func (c *Climb) parents(o ids.Object, met bool) ([]Link, error) {
	list, known := c.known[o]
	if known {
		return list, nil
	}
	list, err := c.Parents(o)
	if err == nil && met && len(c.known) < 16*MaxAbove {
		if c.known == nil {
			c.known = map[ids.Object][]Link{}
		}
		c.known[o] = list
	}
	return list, err
}
