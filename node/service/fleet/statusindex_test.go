package fleet

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/fleet/statusindex"
)

// readTally counts the lookups, seeks and scanned records of a Reader.
type readTally struct {
	wire.Reader
	reads atomic.Int64
}

func (r *readTally) Get(s ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	r.reads.Add(1)
	return r.Reader.Get(s, c, key, dst)
}

func (r *readTally) Scan(s ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	r.reads.Add(1)
	return r.Reader.Scan(s, c, from, to, reverse, func(key, value []byte) bool { r.reads.Add(1); return f(key, value) })
}

// operationHistory stores operations of one device, with the status that statusAt returns for each position.
func (n *node) operationHistory(tenant string, count int, statusAt func(int) operations.Status) (all []*operations.Operation) {
	e := n.device("d", func(r *endpoint.Registration, _ *endpoint.Contact) { r.Tenant = tenant })
	var b wire.Batch
	for i := range count {
		id := ids.NextOperation(n.env.Shards.Of(e), begin.Add(time.Duration(i-count)*time.Second), 0)
		all = append(all, &operations.Operation{ID: id, Endpoint: e, Device: e.Object(), Status: statusAt(i), Text: "read /3", Updated: id.Time()})
		operations.Create(&b, tenant, all[i])
	}
	n.Apply(n.env.Shards.Of(e), &b)
	return all
}

func (n *node) maintainStatusIndex(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Minute)
	defer cancel()
	owner.RunAll(ctx, statusindex.Tasks(n.door)...)
}

func TestListOfARareStatusReadsLittleOfTheHistory(t *testing.T) {
	for _, tenant := range []string{"", "acme"} {
		inTime(t, func(t *testing.T, n *node) {
			rare := map[int]operations.Status{1000: operations.Failed, 5000: operations.Pending, 9000: operations.Failed}
			n.operationHistory(tenant, 10_000, func(i int) operations.Status { return cmp.Or(rare[i], operations.Successful) })
			n.maintainStatusIndex(t)
			tally := &readTally{Reader: n.Store}
			n.state, n.env.State = tally, tally
			for status, want := range map[platform.Status]int{platform.Failed: 2, platform.Pending: 1, platform.Executing: 0} {
				for i := range 4 {
					filter, page := api.OperationFilter{Status: status, Revert: i&1 != 0}, api.Page{Size: 10, Total: i&2 != 0}
					list, err := n.In(tenant).Operations(t.Context(), filter, page)
					if reads := tally.reads.Swap(0); err != nil || len(list.Items) != want || reads > 150 {
						t.Errorf("%+v, %+v: %d operations took %d reads: %v", filter, page, len(list.Items), reads, err)
					}
				}
			}
		})
	}
}

func TestStatusIndexFollowsChanges(t *testing.T) {
	for _, tenant := range []string{"", "acme"} {
		inTime(t, func(t *testing.T, n *node) {
			all := n.operationHistory(tenant, 1100, func(i int) operations.Status {
				if i > 600 && i%23 != 0 {
					return operations.Successful
				}
				return operations.Status(1 + i%4)
			})
			shard, upload := all[0].ID.Shard(), all[4] // its operation is stored after the index has passed its ID
			n.Store.Delete(shard, wire.ClassOperation, wire.OperationKey(upload.ID))
			n.put(shard, wire.ClassJob, wire.OperationKey(upload.ID), nil)
			n.maintainStatusIndex(t)
			var b wire.Batch
			operations.Save(&b, upload)
			for i, op := range all {
				if i%5 == 0 && !op.Status.Ended() {
					op.Status = operations.Successful + operations.Status(i%2)
					operations.Save(&b, op)
				} else if i > 100 && i < 400 {
					op.Status = 0
					operations.Delete(&b, tenant, op.Endpoint, op.ID)
				}
			}
			n.Apply(shard, &b)
			before := n.count(wire.ClassOperationIndex)
			for range 2 {
				wantListsByStatus(t, n.In(tenant), all)
				n.maintainStatusIndex(t)
			}
			var fresh wire.Batch
			for _, op := range all[:1025] {
				if op.Status != 0 {
					statusindex.Put(&fresh, op.ID, op.Status)
				}
			}
			if after := n.count(wire.ClassOperationIndex); after != fresh.Len()+1 {
				t.Errorf("the index went from %d to %d records, want %d", before, after, fresh.Len()+1)
			}
		})
	}
}

func wantListsByStatus(t *testing.T, f *Fleet, all []*operations.Operation) {
	t.Helper()
	for i := range 8 {
		status := operations.Status(1 + i/2)
		filter := api.OperationFilter{Status: platform.Status(status.String()), Revert: i%2 != 0}
		var got, want []ids.Operation
		for _, op := range all {
			if op.Status == status {
				want = append(want, op.ID)
			}
		}
		for page, more := (api.Page{Size: 50}), true; more; more = page.Cursor != "" {
			list, err := f.Operations(t.Context(), filter, page)
			noFault(t, err)
			for _, op := range list.Items {
				got = append(got, op.ID)
			}
			page.Cursor = list.Cursor
		}
		if filter.Revert {
			slices.Reverse(want)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%+v: got %d operations, want %d", filter, len(got), len(want))
		}
	}
}

func TestNewOperationsComeAfterTheIndex(t *testing.T) {
	n, last := newNode(), ids.Operation(0x0f_0000_0000_0001)
	var b wire.Batch
	operations.MarkIndexed(&b, last)
	statusindex.Put(&b, last, operations.Pending)
	const id = "000f000000000001"
	if got, want := fmt.Sprintf("%x", b.Bytes()), "015c01690901"+id+"015c0975"+id+"00"+"015c096e"+id+"00"; got != want {
		t.Errorf("the records are %s, want %s", got, want)
	}
	n.Apply(0, &b)
	if shard, err := endpoint.NewShard(n.env, 0); err != nil || shard.NextOperation(begin) != last+1 {
		t.Errorf("a new operation does not follow the last indexed one: %v", err)
	}
}
