package fleet

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
)

// relationsPerPreload limits both the relations that preloadAncestors scans and the ancestors that it reads.
const relationsPerPreload = 4096

// preloadAncestors reads the hierarchy above the next objects of the turn's shard into t.climb, beginning with the
// object from. The ancestors are spread over all nodes, so it reads each level of the hierarchy together. It ignores
// errors, because the turn itself reads any missing ancestor that it needs.
func (t *turn) preloadAncestors(from ids.Object) {
	if _, isRemote := t.climb.State.(listing.Batcher); !isRemote || from <= t.ancestorsUpTo {
		return
	}
	var level []ids.Object
	seen := map[ids.Object]bool{}
	scanned := 0
	add := func(l groups.Link) {
		if l.Relation.Parents() && down(l.Relation) && !seen[l.Other] && len(seen) < relationsPerPreload {
			seen[l.Other] = true
			level = append(level, l.Other)
		}
	}
	err := t.state.Scan(t.q.Shard, wire.ClassRelation, wire.ObjectKey(from), nil, false, func(key, _ []byte) bool {
		if l, ok := groups.ParseKey(key); ok {
			add(l)
			t.ancestorsUpTo = l.Object
		}
		scanned++
		return scanned < relationsPerPreload
	})
	if err != nil {
		return
	}
	for len(level) > 0 {
		objects := level
		level = nil
		err = listing.ReadAll(context.Background(), t.climb.State, objects, func(id ids.Object) error {
			parents, err := t.climb.Remember(id)
			for _, l := range parents {
				add(l)
			}
			return err
		})
		if err != nil {
			return
		}
	}
}
