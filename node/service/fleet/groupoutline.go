package fleet

import (
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/service/searchindex"
)

// allGroups is the condition with which loadGroupTree lists a tenant's groups.
const allGroups = "fragmentType=" + isGroup

// groupOutline is what the group tree needs of one group.
type groupOutline struct {
	id      ids.Object
	name    string
	created time.Time
	parents []platform.Reference
}

// listsGroupTree reports whether the turn is one of loadGroupTree, and the roster can serve it.
func (t *turn) listsGroupTree() bool {
	q := &t.q
	if !t.hasRoster || !q.ParentsOnly || !q.Things {
		return false
	}
	conditions, _ := q.What.Conditions()
	return conditions == allGroups && q.What.IDs == nil && !q.What.OnlyRoots && q.Parent == nil && q.Best == 0 && t.scope == nil
}

// listGroupOutlines completes the turn with the names and parents of the shard's groups. Nearly every page needs the
// group tree, so they are read again only after a commit has changed an object or a relation in the shard.
func (t *turn) listGroupOutlines(ctx context.Context) error {
	all, err := t.groupOutlines.Get(ctx, t.q.Shard, t.whose, func() ([]groupOutline, searchindex.Inputs, error) {
		all, err := t.readGroupOutlines(ctx)
		return all, searchindex.GroupRecords, err
	})
	t.Objects = make([]platform.ManagedObject, 0, min(len(all), t.q.Limit))
	for _, g := range all {
		if g.id < t.q.From {
			continue
		}
		if t.spent() {
			t.Next = g.id
			break
		}
		isBehind := g.id > t.q.Behind
		isFull := len(t.Objects) == t.q.Limit
		if isBehind && t.Skipped >= t.q.Skip && !isFull {
			m := platform.ManagedObject{ID: g.id, Name: g.name, Created: g.created}
			m.References[platform.AssetParents] = g.parents
			t.Objects = append(t.Objects, m)
			t.bytes += sizeOf(&m)
			continue
		}
		more := t.note(isBehind, isFull)
		if !more {
			break
		}
	}
	return err
}

// readGroupOutlines reads all of the tenant's groups in the shard, in the order of their IDs.
func (t *turn) readGroupOutlines(ctx context.Context) (all []groupOutline, err error) {
	cursor, done := wire.Cursor(t.state, t.q.Shard)
	defer done()
	t.state = cursor
	err = eachObject(ctx, []idSource{t.nonDeviceIDs(t.q.Shard, 0)}, func(id ids.Object) (more bool, err error) {
		o, found, err := t.candidate(id)
		if err != nil || !found || !o.matches(&t.q.What) {
			return true, err
		}
		references, err := t.references(id)
		all = append(all, groupOutline{id, o.name(), o.shown().Created, references[platform.AssetParents]})
		return true, err
	})
	return all, err
}
