package waking_test

import (
	"fmt"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/waking"
	"dormouse/internal/testkit/storetest"
)

func TestRecordsOfACall(t *testing.T) {
	r := waking.Request{Lane: waking.Lane{Tenant: "t", IsBulk: true}, Operation: 2, Endpoint: 1}
	var store storetest.Store
	shard := r.Operation.Shard()
	apply := func(write func(*wire.Batch)) {
		var b wire.Batch
		write(&b)
		store.Apply(shard, &b)
	}
	// expect compares the records that a sweep would keep on a day.
	expect := func(today waking.Day, want ...string) {
		t.Helper()
		var got []string
		err := wire.EachRecord(&store, shard, wire.ClassWake, nil, func(key, value []byte) error {
			isObsolete, err := waking.IsObsolete(&store, shard, key, value, today)
			if !isObsolete {
				got = append(got, fmt.Sprintf("%x %s", key, value))
			}
			return err
		})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("day %d: %q, %v", today, got, err)
		}
	}
	const status = "730000000000000001000000000000000274 \x01"
	operation := wire.OperationKey(r.Operation)
	apply(func(b *wire.Batch) { b.Put(wire.ClassOperation, operation, nil) })
	apply(r.Queue)
	expect(10, "717400010000000000000002 \x00\x00\x00\x00\x00\x00\x00\x01", status+`{"state":"REQUESTED"}`)
	if got, err := waking.ParseRequest(r.Key(), wire.EndpointKey(ids.Endpoint(1))); err != nil || got != r {
		t.Errorf("the request is read as %+v, %v", got, err)
	}

	device := waking.Device{Count: waking.Count{Day: 10, Calls: 1}, Last: platform.Wake{State: platform.WakeAccepted}, Callee: 7}
	apply(func(b *wire.Batch) { r.RecordCall(b, device) })
	expect(11, "64000000000000000174 \x01"+`{"day":10,"calls":1,"last":{"state":"WOKEN"},"callee":7}`, status+`{"state":"WOKEN"}`)
	expect(12, status+`{"state":"WOKEN"}`)
	for tenant, wantStatus := range map[string]bool{"t": true, "next": false, "": false} {
		got, err := waking.ReadStatus(&store, tenant, r.Endpoint, r.Operation)
		if err != nil || (got != nil) != wantStatus {
			t.Errorf("the tenant %q reads the status %+v, %v", tenant, got, err)
		}
	}
	apply(func(b *wire.Batch) { b.Delete(wire.ClassOperation, operation) })
	expect(12)
}
