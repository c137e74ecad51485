package fleet

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/filter"
	"dormouse/node/core/owner"
	"dormouse/node/service/credentials"
	"dormouse/node/service/inventory"
	"dormouse/node/service/searchindex"
)

// Follow creates and returns the roster, an in-memory index of the devices in the shards that this node
// leads. Device lists and searches use the index, including searches that other nodes request. To keep the
// index current, the caller must pass each committed batch to the roster's Wrote method before it notifies
// anything else. The callback name returns the name of a node, where 0 means this node. Call Follow before
// the first request.
func (f *Fleet) Follow(name func(ids.Node) string) *searchindex.Roster {
	f.roster = searchindex.New(searchindex.Options{State: f.env.State, Shards: f.env.Shards, Leads: f.leads, Pace: f.evaluateCheckIns, Yield: f.door.YieldToDevices,
		ObjectName: f.objectName})
	f.objectCounts = searchindex.NewMemo[objectCountQuery, int64](f.roster)
	f.keyCounts = searchindex.NewMemo[keyCountQuery, credentials.RotationStatus](f.roster)
	f.groupOutlines = searchindex.NewMemo[whose, []groupOutline](f.roster)
	f.scans = new(keptScans)
	f.nodeName = name
	f.door.Handle(owner.KindLook, f.serveSearch)
	return f.roster
}

// tableProperties lists the properties of a managed object that the in-memory device tables hold, so that an
// inventory query can test them without reading the store.
var tableProperties = [...]string{"name", "type", "lwm2mEndpoint"}

// loadTableIfUseful loads the shard's in-memory device table if the inventory query tests properties that the
// table holds. The query can then skip non-matching devices without reading their records. It also starts
// loading the tables of the other shards in the background.
func (t *turn) loadTableIfUseful(ctx context.Context) (err error) {
	// The table holds only devices, of shards that this node leads. Given IDs are read directly.
	if !t.hasRoster || t.q.What.IDs != nil || t.files || t.q.Things {
		return nil
	}
	query := t.q.What.Query
	readsTimes := query.Reads(searchindex.LastUpdated) || query.Reads(searchindex.CreationTime)
	if readsTimes || t.q.What.Text != "" || slices.ContainsFunc(tableProperties[:], query.Reads) {
		t.roster.Ahead(context.WithoutCancel(ctx), false, t.roster.Table)
		t.glance.Table, err = t.roster.Table(ctx, t.q.Shard)
	}
	if readsTimes && err == nil {
		t.glance.Times, err = t.roster.Times(ctx, t.q.Shard)
	}
	return err
}

// objectName returns the name in the record of a managed object that is not an LwM2M device.
func (v view) objectName(id ids.Object, record []byte) (string, error) {
	m, _, err := parseObject(id, inventory.OpenObject(v.env.Seal, id, record))
	return m.Name, err
}

// namesOfThings returns the names of which an object must have one, if the turn can find its candidates by them.
func (t *turn) namesOfThings() (names []string, isNamed bool) {
	if !t.hasRoster || !t.q.Things || t.q.What.IDs != nil {
		return nil, false
	}
	names, isNamed = t.q.What.Query.Plan().Texts["name"]
	return names, isNamed
}

// eachNamed visits the objects that are not LwM2M devices and may have one of the names.
func (t *turn) eachNamed(ctx context.Context, names []string, take func(ids.Object) (bool, error)) error {
	named, err := t.roster.ObjectsNamed(ctx, t.q.Shard, names)
	if err != nil {
		return err
	}
	return t.eachOf(ctx, named, take)
}

// matchFromTable tries to process one device for an inventory query (skip, count or rank it) using only the
// in-memory device table. The result decided is false if the caller must read the device's record instead.
// The result more is false if the caller must stop scanning the shard.
func (t *turn) matchFromTable(id ids.Object, afterCursor, pageFull bool) (more, decided bool) {
	if t.glance.Table == nil {
		return true, false
	}
	e := t.glance.Find(id)
	if e == nil { // the object is not an LwM2M device
		return true, false
	}
	verdict := t.q.What.Query.Judge(e)
	if verdict != filter.No && t.q.What.Text != "" {
		verdict = min(verdict, e.Begins(t.q.What.Text))
	}
	switch {
	case verdict == filter.No || !t.whose.has(e.Tenant()): // the device is left out
		return true, true
	case verdict == filter.Maybe || t.q.What.OnlyRoots || t.q.Parent != nil: // the table does not know enough
		return true, false
	case t.q.Best > 0: // the list is sorted
		if !canSortFromTable(t.q.What.Query, e) {
			return true, false
		}
		t.rank(e, id)
		return true, true
	case !afterCursor || t.Skipped < t.q.Skip || pageFull: // the device matches, but is not on the page
		return t.note(afterCursor, pageFull), true
	}
	return true, false
}

// canSortFromTable reports whether the table entry holds every property by which the query sorts.
func canSortFromTable(q filter.Query, e *searchindex.Entry) bool {
	for _, by := range q.Order() {
		if !e.Knows(by.Path[0]) {
			return false
		}
	}
	return true
}
