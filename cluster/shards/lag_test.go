package shards_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
	"dormouse/internal/testkit/suite"
)

// measured adds a measurement of each of 50 devices.
func measured(b *wire.Batch, bucket uint16, n uint32) {
	for device := range uint64(50) {
		key := binary.BigEndian.AppendUint16([]byte{0, 0}, bucket)
		key = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(key, device), n)
		value := make([]byte, 24)
		_, _ = rand.NewChaCha8([32]byte(append(make([]byte, 32-len(key)), key...))).Read(value) // does not compress
		b.Put(wire.ClassMeasurement, key, value)
	}
}

// sameState says whether two disks have the same state of shard 0, and how long it is.
func sameState(a, b *disk.Disk) (same bool, size int) {
	read := func(d *disk.Disk) (all []byte) {
		for _, class := range wire.StateClasses {
			_ = d.Scan(0, class, nil, nil, false, func(key, value []byte) bool {
				all = append(append(append(all, byte(class)), key...), value...)
				return true
			})
		}
		return all
	}
	all := read(a)
	return bytes.Equal(all, read(b)), len(all)
}

// TestAMemberThatLagsFetchesWhatDiffers prints how many bytes travel to one that was
// away for a minute, in which 50 devices sent a message a second.
func TestAMemberThatLagsFetchesWhatDiffers(t *testing.T) {
	suite.Integration(t)
	in(t, 1, func(w *net) {
		var travelled atomic.Int64
		options := func(o *shards.Options) {
			o.LogBytes, o.HoldBytes = 16<<10, 16<<10
			fetch := o.Fetch
			o.Fetch = func(ctx context.Context, from ids.Node, request []byte) ([]byte, error) {
				answer, err := fetch(ctx, from, request)
				travelled.Add(int64(len(request) + len(answer)))
				return answer, err
			}
		}
		d := disk.New()
		for bucket := range uint16(20) {
			b := new(wire.Batch)
			for n := range uint32(100) {
				measured(b, bucket, n)
			}
			if err := d.Commit([]wire.ShardBatch{{Shard: 0, Batch: b}}, true); err != nil {
				t.Fatal(err)
			}
		}
		a := w.start(1, d, true, options)
		b := w.start(2, disk.New(), false, options)
		w.changes(shards.AddLearner, 2)
		w.writes("first")
		w.until("it has the state", func() bool { return b.get(0, "first") == "v" })
		_, all := sameState(a.disk, b.disk)
		if n := int(travelled.Swap(0)); n < all {
			t.Errorf("a new member was sent %d bytes of %d", n, all)
		}
		gone := w.crash(b, 0)
		for n := range uint32(60) {
			batch := put("last", "")
			measured(batch, 20, n)
			if err := a.propose(0, batch); err != nil {
				t.Fatal(err)
			}
			<-time.After(time.Second)
		}
		b = w.start(2, gone, false, options)
		w.until("it has what it missed", func() bool { return b.engine.Stats().Installed > 0 })
		w.writes("end")
		w.until("it goes on", func() bool { return b.get(0, "end") == "v" })
		same, all := sameState(a.disk, b.disk)
		if !same {
			t.Error("the states differ")
		}
		t.Logf("%d bytes travelled of a state of %d, %d were kept", travelled.Load(), all, b.engine.Stats().Kept)
		if n := travelled.Load(); float64(n) > 0.2*float64(all) {
			t.Errorf("%d bytes travelled", n)
		}
	})
}

// TestEntriesThatComeDuringATransfer: a range that agreed with the leader's may not do so
// any more when the state is installed.
func TestEntriesThatComeDuringATransfer(t *testing.T) {
	in(t, 1, func(w *net) {
		var mu sync.Mutex
		var late [][]byte // frames that node 2 did not get
		a := w.start(1, disk.New(), true, func(o *shards.Options) {
			o.LogBytes, o.HoldBytes = 16<<10, 16<<10
			send := o.Send
			o.Send = func(to ids.Node, frame []byte) {
				mu.Lock()
				if w.reach(1, to) == nil {
					late = append(late, slices.Clone(frame))
				}
				mu.Unlock()
				send(to, frame)
			}
		})
		var b *member
		came := false
		b = w.start(2, disk.New(), false, func(o *shards.Options) {
			fetch := o.Fetch
			o.Fetch = func(ctx context.Context, from ids.Node, request []byte) ([]byte, error) {
				const asks, records = 11, 2
				mu.Lock()
				list := late
				mu.Unlock()
				for i := 0; request[asks] == records && len(list) > 0 && !came && i < len(list); i++ {
					if err := b.engine.Receive(1, list[i]); err != nil {
						t.Error(err)
					}
					<-time.After(10 * time.Millisecond)
					came = b.get(0, "a") == "other"
				}
				return fetch(ctx, from, request)
			}
		})
		w.writes("a")
		w.changes(shards.AddLearner, 2)
		w.until("it has the state", func() bool { return b.get(0, "a") == "v" })
		<-time.After(time.Second) // the leader holds no log for it any more
		w.isolate(2, true)
		for _, value := range []string{"other", "v"} {
			if err := a.propose(0, put("a", value)); err != nil {
				t.Fatal(err)
			}
		}
		for i := range 100 {
			batch := new(wire.Batch)
			measured(batch, 1, uint32(i))
			if err := a.propose(0, batch); err != nil {
				t.Fatal(err)
			}
		}
		w.isolate(2, false)
		w.until("it has taken over another state", func() bool { return b.engine.Stats().Installed == 2 })
		w.writes("end")
		w.until("it goes on", func() bool { return b.get(0, "end") == "v" })
		if !came {
			t.Error("no entry came during the transfer")
		}
		if same, _ := sameState(a.disk, b.disk); !same {
			t.Error("the states differ")
		}
	})
}
