package fleet

import (
	"cmp"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// nonDeviceIDs returns the IDs of the view's managed objects in a shard that are not LwM2M devices, beginning with the
// ID from. For the management tenant, the result also has such objects of other tenants.
//
// The index of any other tenant's objects includes its devices. Reading each of them would make the list of a few
// groups as slow as a list of all devices, so the index is intersected with the keys of the shard's non-device objects.
func (v view) nonDeviceIDs(shard ids.Shard, from ids.Object) idSource {
	all := &objectStream{State: v.state, Shard: shard, Class: wire.ClassObject, From: from}
	if !v.whose.scattered() {
		return all
	}
	return intersection{all, stream(v, shard, wire.ClassObject, from)}
}

// intersection is an idSource of the IDs that are in both of two streams.
type intersection struct{ a, b *objectStream }

// Head returns the next common ID without consuming it. ok is false if there is none.
func (s intersection) Head() (id ids.Object, ok bool, err error) {
	for {
		a, aHasMore, aErr := s.a.Head()
		b, bHasMore, bErr := s.b.Head()
		if err := cmp.Or(aErr, bErr); err != nil || !aHasMore || !bHasMore {
			return 0, false, err
		}
		if a == b {
			return a, true, nil
		}
		s.a.SkipTo(b)
		s.b.SkipTo(a)
	}
}

// Take consumes and returns the ID that Head has returned.
func (s intersection) Take() ids.Object {
	s.a.Take()
	return s.b.Take()
}
