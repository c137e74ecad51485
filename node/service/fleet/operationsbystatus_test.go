package fleet

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// listByStatus returns the same pages as a merge of all operations, which is how a list with a
// total is always made.
func TestPagesByStatus(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		r, begun, tenants := rand.New(rand.NewPCG(1, 0)), time.Now(), []string{"", "acme"}
		last := map[ids.Shard]ids.Operation{}
		for i := range 120 {
			device := r.IntN(20)
			tenant := tenants[device%2]
			e := n.device(string(rune('a'+device)), func(r *endpoint.Registration, _ *endpoint.Contact) { r.Tenant = tenant })
			shard := n.env.Shards.Of(e)
			last[shard] = ids.NextOperation(shard, begun.Add(time.Duration(i/6)*time.Second), last[shard])
			if n.operation(last[shard], e, operations.Successful+operations.Status(r.IntN(2))); tenant != "" {
				n.put(shard, wire.ClassOwned, last[shard].Append(wire.OwnedPrefix(tenant, wire.ClassOperation)), nil)
			}
		}
		for _, filter := range []api.OperationFilter{
			{Status: platform.Failed},
			{Status: platform.Failed, Revert: true},
			{Status: platform.Successful, From: begun.Add(3 * time.Second), To: begun.Add(15 * time.Second), Revert: true},
		} {
			for _, tenant := range tenants {
				for cursor := ""; ; {
					got, err := n.In(tenant).Operations(t.Context(), filter, api.Page{Size: 7, Cursor: cursor})
					want, _ := n.In(tenant).Operations(t.Context(), filter, api.Page{Size: 7, Cursor: cursor, Total: true})
					if err != nil || len(got.Items) == 0 || got.Cursor != want.Cursor || !reflect.DeepEqual(got.Items, want.Items) {
						t.Fatalf("tenant %q, %+v behind %q: %v\n got %v\nwant %v", tenant, filter, cursor, err, got, want)
					}
					if cursor = got.Cursor; cursor == "" {
						break
					}
				}
			}
		}
	})
}
