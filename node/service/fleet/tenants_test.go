package fleet

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// TestTenantsSeeTheirOwn gives three tenants devices, objects and operations that lie
// among one another, and lets each look at all.
func TestTenantsSeeTheirOwn(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		tenants := []string{"", "t1", "t2"}
		objects, devices, operations := map[string][]ids.Object{}, map[string][]ids.Object{}, map[string][]ids.Operation{}
		for i := range 30 {
			tenant := tenants[i%3]
			fleet := n.In(tenant)
			device := n.device(fmt.Sprintf("urn:dev:%d", i), nil).Object()
			if err := n.move(device, tenant); err != nil {
				t.Fatal(err)
			}
			name := fmt.Sprintf("thing %d", i)
			thing, err := fleet.CreateObject(t.Context(), platform.ObjectChange{Name: &name}, api.IdempotencyKey{})
			noFault(t, err)
			op, err := fleet.CreateOperation(t.Context(), platform.NewOperation{Device: device, Text: "read /3/0/0"}, api.IdempotencyKey{})
			noFault(t, err)
			devices[tenant] = append(devices[tenant], device)
			objects[tenant] = append(objects[tenant], device, thing.ID)
			operations[tenant] = append(operations[tenant], op.ID)
		}
		for _, tenant := range tenants {
			fleet := n.In(tenant)
			list, err := fleet.Objects(t.Context(), selected(t, ""), api.Page{Size: 100, Total: true})
			noFault(t, err)
			var seen []ids.Object
			for _, m := range list.Items {
				seen = append(seen, m.ID)
			}
			slices.Sort(objects[tenant])
			if !slices.Equal(seen, objects[tenant]) || list.Total != 20 {
				t.Errorf("tenant %q lists %v of %d, want %v", tenant, seen, list.Total, objects[tenant])
			}
			ops, err := fleet.Operations(t.Context(), api.OperationFilter{}, api.Page{Size: 100, Total: true})
			noFault(t, err)
			if len(ops.Items) != 10 || ops.Total != 10 {
				t.Errorf("tenant %q lists %d operations of %d", tenant, len(ops.Items), ops.Total)
			}
			for _, other := range tenants {
				for i, id := range operations[other] {
					device := devices[other][i]
					_, err := fleet.Operation(t.Context(), id)
					wantSeen(t, tenant == other, err)
					_, err = fleet.Object(t.Context(), device)
					wantSeen(t, tenant == other, err)
					if tenant != other {
						_, err = fleet.UpdateObject(t.Context(), device, platform.ObjectChange{})
						wantSeen(t, false, err)
						wantSeen(t, false, fleet.DeleteObject(t.Context(), device, api.Cascade{}))
						wantSeen(t, false, fleet.DeleteOperation(t.Context(), id))
						_, err = fleet.UpdateOperation(t.Context(), id, platform.OperationChange{Status: platform.Failed})
						wantSeen(t, false, err)
					}
				}
			}
		}
		// Whoever goes takes the index along.
		for _, tenant := range tenants {
			for _, id := range objects[tenant] {
				noFault(t, n.In(tenant).DeleteObject(t.Context(), id, api.Cascade{}))
			}
		}
		if left := n.count(wire.ClassOwned) + n.count(wire.ClassOperation); left != 0 {
			t.Errorf("%d records of what is gone", left)
		}
	})
}

func noFault(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantSeen(t *testing.T, seen bool, err error) {
	t.Helper()
	if seen != (err == nil) || !seen && !errors.Is(err, api.ErrNotFound) {
		t.Errorf("seen %v: %v", seen, err)
	}
}

func (n *node) move(device ids.Object, tenant string) (err error) {
	posted := n.Post(device.Endpoint(), &endpoint.Move{Tenant: tenant, Reply: func(e error) { err = e }})
	return errors.Join(err, posted)
}

// TestQueueOfATenant: what is refused is not counted, and management has no bound here.
func TestQueueOfATenant(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		has := 0
		n.setTenants(Tenants{Queue: func(tenant string, more bool) bool {
			if more && tenant == "t1" {
				has++
			}
			return tenant != "t1" || has < 2
		}})
		for _, tenant := range []string{"", "t1"} {
			device := n.device("of "+tenant, nil).Object()
			noFault(t, n.move(device, tenant))
			for i := range 4 {
				_, err := n.In(tenant).CreateOperation(t.Context(), platform.NewOperation{Device: device, Text: "read /3/0/0"}, api.IdempotencyKey{})
				if full := tenant == "t1" && i >= 2; full != errors.Is(err, api.ErrLimit) || !full && err != nil {
					t.Errorf("operation %d of %q: %v", i, tenant, err)
				}
			}
		}
	})
}
