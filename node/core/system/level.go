package system

import "dormouse/codec/format"

// FormatLevel returns the cluster's format level (the cluster-wide data format version), which
// determines what definitions can be stored.
func (g *Group) FormatLevel() format.Level {
	if level := g.o.Door.Env.Level; level != nil {
		return level()
	}
	return format.LowestInForce
}
