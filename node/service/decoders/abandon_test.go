package decoders

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/dropped"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
)

// Dead letters that give way are counted, and the queue of a removed decoder leaves a note for the tenant.
func TestDroppedPayloadsAreNoted(t *testing.T) {
	store := new(storetest.Store)
	node := nodetest.New(store, func(shard ids.Shard, b *wire.Batch) error { store.Apply(shard, b); return nil })
	logger := slog.New(slog.DiscardHandler)
	door := owner.NewDoor(owner.Options{Env: node.Env, Logger: logger})
	door.Open(node)
	s, q := New(Options{Env: node.Env, Door: door, Logger: logger}), decoding.Queue{Tenant: "acme", Decoder: "tank"}
	defer s.workers.Close()
	at, _ := door.Led(0)

	var full wire.Batch
	for i := range decoding.MaxWithDead {
		p := decoding.Place{Queue: q, Dead: true, Due: time.UnixMilli(1), ID: ids.Operation(i)}
		full.Put(wire.ClassDecoding, p.Key(), (&decoding.Job{Device: 1}).Append(nil))
	}
	store.Apply(0, &full)
	err := at.Write(t.Context(), func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		err := shard.Decoding().Add(now, q, &decoding.Job{Device: 1}, &fx.Batch)
		if got := shard.Decoding().Evicted(); got != 100 {
			t.Errorf("%d dead letters gave way, want 100", got)
		}
		return err
	})
	for _, missingFor := range []time.Duration{abandonAfter - 1, abandonAfter} {
		if err == nil {
			err = s.dropIfAbandoned(t.Context(), at, q, missingFor)
		}
	}
	if err != nil {
		t.Fatal(err)
	}

	var got []dropped.Note
	prefix := []byte(dropped.Prefix)
	err = store.Scan(0, wire.ClassMeta, prefix, wire.PrefixEnd(prefix), false, func(_, record []byte) bool {
		note, _ := dropped.Parse(record)
		note.Time = time.Time{}
		got = append(got, note)
		return true
	})
	want := []dropped.Note{
		{Tenant: "acme", Cause: dropped.DecoderRemoved, Decoder: "tank", Work: dropped.Work{Payloads: 1, DeadLetters: decoding.MaxWithDead - 100}},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("the notes are %+v, %v; want %+v", got, err, want)
	}
}

// Payloads that wait for their device's model must not be dropped like those of a removed decoder.
func TestHeldPayloadsAreNoQueueOfADecoder(t *testing.T) {
	store, b := new(storetest.Store), new(wire.Batch)
	room, now := &decoding.Room{State: store}, time.Unix(1_800_000_000, 0)
	_, err := room.Hold(now, "acme", decoding.Audience{Waiting: []string{"tank"}}, &decoding.Job{Device: 1}, b)
	err = errors.Join(err, room.Add(now, decoding.Queue{Tenant: "acme", Decoder: "tank"}, &decoding.Job{Device: 2}, b))
	store.Apply(0, b)
	env, logger := &endpoint.Env{State: store}, slog.New(slog.DiscardHandler)
	s := New(Options{Env: env, Door: owner.NewDoor(owner.Options{Env: env, Logger: logger}), Logger: logger})
	defer s.workers.Close()
	var visited []string
	err = errors.Join(err, s.eachQueue(0, func(q decoding.Queue) error {
		visited = append(visited, q.Decoder)
		return nil
	}))
	if err != nil || !slices.Equal(visited, []string{"tank"}) {
		t.Errorf("the queues are %q, %v", visited, err)
	}
}
