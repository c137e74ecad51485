package searchindex

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

var nameSeed = maphash.MakeSeed()

// ObjectsNamed returns the sorted IDs of a shard's managed objects that are not LwM2M devices and may have one of the
// given names. They belong to any tenant. The first call reads all such objects, and each further call reads those that
// have changed.
func (r *Roster) ObjectsNamed(ctx context.Context, shard ids.Shard, names []string) (objects []ids.Object, err error) {
	s := &r.slots[shard]
	err = s.take(ctx)
	if err != nil {
		return nil, err
	}
	defer s.leave()
	r.track(s)
	cells, err := s.objectNames.current(func(dst []cell[uint64], from, to []byte) ([]cell[uint64], error) {
		err := wire.Walk(r.State, shard, wire.ClassObject, from, to, false, func(key, record []byte) (bool, error) {
			id, _ := endpointOfKey(key) // every key of this class is an ID
			name, err := r.ObjectName(id.Object(), record)
			dst = append(dst, cell[uint64]{id.Object(), maphash.String(nameSeed, name)})
			return true, err
		})
		return dst, err
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read the names of the managed objects in shard %d: %w", shard, err)
	}
	hashes := make([]uint64, len(names))
	for i, name := range names {
		hashes[i] = maphash.String(nameSeed, name)
	}
	for _, c := range cells {
		if slices.Contains(hashes, c.value) {
			objects = append(objects, c.id)
		}
	}
	return objects, nil
}
