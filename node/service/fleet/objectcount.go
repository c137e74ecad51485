package fleet

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/service/searchindex"
)

// minSkipForCount is the number of objects that a turn must skip before it is worth counting the whole shard.
const minSkipForCount = 1000

// objectCountQuery says whose objects were counted, and how.
type objectCountQuery struct {
	whose
	isByKeys bool // see view.counts
}

// mayOnlyCount reports whether the number of objects in the shard may be all that the turn needs to know.
func (t *turn) mayOnlyCount() bool {
	return t.isUnfiltered() && t.hasRoster && !t.q.Things && t.q.From == 0 && (t.q.Total || t.q.Skip >= minSkipForCount)
}

// countShard completes the turn of an unfiltered list if the whole shard lies before or after the page.
func (t *turn) countShard(ctx context.Context) (isDone bool, err error) {
	cursorShard := t.env.Shards.OfObject(t.q.Behind)
	if t.q.Behind != 0 && cursorShard == t.q.Shard {
		return false, nil
	}
	count, err := t.objectCounts.Get(ctx, t.q.Shard, objectCountQuery{t.whose, t.counts}, func() (int64, searchindex.Inputs, error) {
		count, err := t.countObjects(ctx)
		return count, searchindex.ObjectRecords, err
	})
	switch {
	case err != nil:
		return false, err
	case t.q.Shard < cursorShard:
		t.Before = count
	case count <= t.q.Skip:
		t.Skipped = count
	case t.q.Total && t.q.Limit == 0:
		t.Skipped = t.q.Skip
		t.Later = count - t.q.Skip
	default:
		return false, nil
	}
	return true, nil
}

// countObjects counts the tenant's objects in the shard.
func (t *turn) countObjects(ctx context.Context) (count int64, err error) {
	v := t.view
	cursor, done := wire.Cursor(v.state, t.q.Shard)
	defer done()
	v.state = cursor
	err = t.each(ctx, func(id ids.Object) (more bool, err error) {
		isOwn := t.counts
		if !isOwn {
			_, _, isOwn, err = v.nameOf(id)
		}
		if isOwn {
			count++
		}
		return true, err
	})
	return count, err
}
