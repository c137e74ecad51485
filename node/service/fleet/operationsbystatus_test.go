package fleet

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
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

// The older half of the operations is spread over all shards, and the newer half belongs to one device.
func TestAPageByStatusReadsInProportionToItsSize(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		const count, size = 6000, 200
		var devices []ids.Endpoint
		for i := range 64 {
			devices = append(devices, n.device(fmt.Sprint("meter-", i), func(*endpoint.Registration, *endpoint.Contact) {}))
		}
		var want []ids.Operation
		for i := range count {
			e := devices[0]
			if i < count/2 {
				e = devices[i%len(devices)]
			}
			id := ids.NextOperation(n.env.Shards.Of(e), begin.Add(time.Duration(i-count)*time.Second), 0)
			n.operation(id, e, operations.Failed)
			want = append(want, id)
		}
		tally := &readTally{Reader: n.Store}
		n.env.State = tally
		for _, revert := range []bool{false, true} {
			filter := api.OperationFilter{Status: platform.Failed, Revert: revert}
			var behind ids.Operation
			for page := range slices.Chunk(want, size) {
				got, err := n.gatherOperations(t.Context(), filter, behind, size)
				reads := tally.reads.Swap(0)
				if err != nil || !slices.Equal(got, page) || reads > 5*size {
					t.Fatalf("%+v after %v: %d reads returned %v, want %v: %v", filter, behind, reads, got, page, err)
				}
				behind = page[size-1]
			}
			slices.Reverse(want)
		}
	})
}
