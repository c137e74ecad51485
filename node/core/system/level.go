package system

import "dormouse/codec/format"

// FormatLevel returns the cluster's format level (the cluster-wide data format version), which
// determines what definitions can be stored.
func (g *Group) FormatLevel() format.Level { return g.o.Door.Env.FormatLevel() }
