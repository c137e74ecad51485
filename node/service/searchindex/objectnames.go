package searchindex

import (
	"cmp"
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
	cells, err := s.objectNames.current(func() ([]cell[uint64], error) { return r.hashAllNames(shard) },
		func(id ids.Object) (hash uint64, found bool, err error) {
			record, found, err := r.State.Get(shard, wire.ClassObject, wire.ObjectKey(id), nil)
			if found {
				hash, err = r.hashName(id, record)
			}
			return hash, found, err
		})
	if err != nil {
		return nil, fmt.Errorf("roster: cannot read the names of the managed objects in shard %d: %w", shard, err)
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

func (r *Roster) hashName(id ids.Object, record []byte) (uint64, error) {
	name, err := r.ObjectName(id, record)
	return maphash.String(nameSeed, name), err
}

func (r *Roster) hashAllNames(shard ids.Shard) (all []cell[uint64], failed error) {
	err := r.State.Scan(shard, wire.ClassObject, nil, nil, false, func(key, record []byte) bool {
		if id, _ := endpointOfKey(key); len(key) == 8 {
			var hash uint64
			hash, failed = r.hashName(id.Object(), record)
			all = append(all, cell[uint64]{id.Object(), hash})
		}
		return failed == nil
	})
	return all, cmp.Or(err, failed)
}
