package observe

import (
	"slices"

	"dormouse/codec/lwm2m"
)

// This file keeps names of the first release for the programs that use them.

// Covers reports whether the path is at or below one that is observed.
//
// Deprecated: use the field Paths.
func (o *Observation) Covers(p lwm2m.Path) bool {
	return slices.ContainsFunc(o.Paths, func(q lwm2m.Path) bool { return q.Contains(p) })
}

// Waiting returns the index of the first observation that must be made again, or -1.
//
// Deprecated: use the field Pending of each observation.
func (s Set) Waiting() int {
	return slices.IndexFunc(s, func(o Observation) bool { return o.Pending })
}
