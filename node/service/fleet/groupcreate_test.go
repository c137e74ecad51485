package fleet

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

func TestGroupLimitsHoldOnEveryWayIn(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx, group := t.Context(), change(t, `{"name":"New","c8y_IsDeviceGroup":{}}`)
		for id := ids.Object(1); id <= maxGroups+1; id++ { // an earlier release allowed too many
			m := platform.ManagedObject{ID: id, Name: fmt.Sprint("House ", id), Fragments: group.Fragments}
			n.put(n.env.Shards.OfObject(id), wire.ClassObject, wire.ObjectKey(id), appendObject(nil, &m, ""))
		}
		isRejected := func(_ any, err error) {
			t.Helper()
			if !errors.Is(err, api.ErrUnprocessable) {
				t.Errorf("got %v", err)
			}
		}
		asset, err := n.CreateObject(ctx, change(t, `{"name":"asset"}`), api.IdempotencyKey{})
		noFault(t, err)
		isRejected(n.EnsureGroup(ctx, "New"))
		index := n.groupIndexes.get("")
		isRejected(n.EnsureGroupBelow(ctx, 5, "New"))
		isRejected(n.CreateObject(ctx, group, api.IdempotencyKey{}))
		isRejected(n.UpdateObject(ctx, asset.ID, group))
		if id := n.mustEnsureGroup(t, "house\u00a0 7"); id != 7 {
			t.Errorf("another spelling gives the group %s", id)
		}

		noFault(t, errors.Join(n.DeleteObject(ctx, 1, api.Cascade{}), n.DeleteObject(ctx, 2, api.Cascade{})))
		group.Name = new(strings.Repeat("x", platform.MaxName+1))
		isRejected(n.CreateObject(ctx, group, api.IdempotencyKey{}))
		isRejected(n.UpdateObject(ctx, 5, group))
		isRejected(n.UpdateObject(ctx, asset.ID, group))
		isRejected(n.EnsureGroup(ctx, "Two/More"))
		n.mustEnsureGroup(t, "House 5/Last")
		isRejected(n.EnsureGroup(ctx, "New"))
		if n.groupIndexes.get("") != index {
			t.Error("all groups were read more than once")
		}
	})
}

func TestPathCanBeReusedAfterManyRenames(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		for i := range groupPlaces + 2 {
			id := n.mustEnsureGroup(t, "Delivery")
			if again := n.mustEnsureGroup(t, "Delivery"); id == 0 || again != id {
				t.Fatalf("delivery %d has the groups %s and %s", i, id, again)
			}
			_, err := n.UpdateObject(t.Context(), id, platform.ObjectChange{Name: new(fmt.Sprint("Batch ", i))})
			noFault(t, err)
		}
	})
}
