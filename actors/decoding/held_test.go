package decoding

import (
	"slices"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

func TestHeldPayloads(t *testing.T) {
	for _, when := range []string{"before the commit", "after the commit", "after a restart"} {
		store, b := new(storetest.Store), new(wire.Batch)
		room := &Room{State: store, Shards: 1}
		commit := func() {
			store.Apply(0, b)
			b = new(wire.Batch)
		}
		for _, decoders := range [][]string{{"b", "c"}, {"a"}} {
			j := Job{Device: 7, Path: lwm2m.NewPath(19, 0, 0), At: time.UnixMilli(1), Value: []byte(decoders[0])}
			if lost, err := room.Hold(time.Unix(1_800_000_000, 0), "acme", Audience{Waiting: decoders, Settled: []string{"z"}}, &j, b); lost != 0 || err != nil {
				t.Fatal(lost, err)
			}
		}
		if when != "before the commit" {
			commit()
		}
		if when == "after a restart" {
			room = &Room{State: store, Shards: 1}
		}
		held, err := room.Held(7)
		if waiting, _, _ := room.Count(7); err != nil || len(held) != 2 || waiting != 2 || len(held[0].Audience().Waiting) != 2 {
			t.Fatalf("%s: %d payloads wait, and %v are held: %v", when, waiting, held, err)
		}
		if j, found, err := room.Release(7, held[0], b); !found || err != nil || string(j.Value) != "b" {
			t.Errorf("%s: the oldest payload is %q: %v", when, j.Value, err)
		}
		if some, err := room.Drop(7, b); !some || err != nil {
			t.Errorf("%s: dropping the device's payloads gives %t, %v", when, some, err)
		}
		if commit(); len(store.Records()) > 0 || len(room.held.devices)+len(room.held.tenants)+len(room.held.recent) > 0 {
			t.Errorf("%s: left are %v and %+v", when, store.Records(), room.held)
		}
	}
}

func TestHeldKindsListsOnePayloadOfEachKind(t *testing.T) {
	room := &Room{State: new(storetest.Store), Shards: 1}
	b := new(wire.Batch)
	const payloads = 100
	for i := range payloads {
		j := Job{Device: 7, Path: lwm2m.NewPath(19, uint16(i%2), 0), At: time.UnixMilli(1), Value: []byte{byte(i)}}
		_, err := room.Hold(time.Unix(1_800_000_000, 0), "acme", Audience{Waiting: []string{"a"}}, &j, b)
		if err != nil {
			t.Fatal(err)
		}
	}
	held, err := room.Held(7)
	if err != nil || len(held) != payloads {
		t.Fatalf("%d payloads are held: %v", len(held), err)
	}
	for i := range held {
		kinds, err := room.HeldKinds(7)
		if err != nil || !slices.Equal(kinds, held[i:min(i+2, payloads)]) {
			t.Fatalf("after %d releases, the kinds are %v: %v", i, kinds, err)
		}
		j, found, err := room.Release(7, held[i], b)
		if !found || err != nil || j.Value[0] != byte(i) {
			t.Fatalf("payload %d is %v: %v", i, j.Value, err)
		}
	}
	if len(room.held.devices)+len(room.held.tenants) > 0 {
		t.Errorf("the index still has %+v", room.held)
	}
}
