package app

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/metrics"
	"dormouse/persistence/store"
)

// BenchmarkState has a member take over the state of a shard with 40 buckets of
// measurements, in stores on the disk: all of it, and what differs after it was away while
// each device sent a message. It tells the time, the bytes that travelled, and how much
// the heap of both nodes together grew.
func BenchmarkState(b *testing.B) {
	const buckets, devices, rows = 40, 1000, 100
	for range b.N {
		one, two := newHolder(b, 1), newHolder(b, 2)
		one.other, two.other = two, one
		for n := range uint32(buckets * rows) {
			if err := one.Commit([]wire.ShardBatch{{Batch: messages(devices, uint16(n/rows), n%rows)}}, false); err != nil {
				b.Fatal(err)
			}
		}
		one.open(b, true)
		eventually("it leads", func() bool { st, _ := one.engine.Load().Status(0); return st.Leads })
		two.takes(b, "new", func() {
			two.open(b, false)
			one.ask(func(done func(error)) { one.engine.Load().Change(0, shards.AddLearner, 2, done) })
		})
		<-time.After(time.Second) // the log is held for it until a tick has passed
		two.engine.Load().Close()
		for n := range uint32(10) { // of 100 devices each, in 10 entries
			one.ask(func(done func(error)) { one.engine.Load().Propose(0, messages(devices/10, buckets, n), done) })
		}
		<-time.After(time.Second) // the retained log is discarded at a tick
		two.takes(b, "away", func() { two.open(b, false) })
		for _, h := range []*holder{one, two} {
			h.engine.Load().Close()
			if err := h.Close(); err != nil {
				b.Fatal(err)
			}
		}
	}
}

// messages is a measurement of each device.
func messages(devices uint64, bucket uint16, n uint32) *wire.Batch {
	batch := new(wire.Batch)
	value := make([]byte, 16)
	for device := range devices {
		key := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint16([]byte{0, 0}, bucket), device)
		binary.BigEndian.PutUint64(value, rand.Uint64())
		batch.Put(wire.ClassMeasurement, binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint32(key, n), 0), value)
	}
	return batch
}

// holder is a store and its replica.
type holder struct {
	*store.Store
	id        ids.Node
	engine    atomic.Pointer[shards.Engine]
	other     *holder
	travelled atomic.Int64
}

func newHolder(b *testing.B, id ids.Node) *holder {
	s, err := store.Open(store.Options{Dir: b.TempDir(), Shards: 1, CacheBytes: 32 << 20, LowSpace: -1, FullSpace: -1, BallastBytes: -1})
	if err != nil {
		b.Fatal(err)
	}
	return &holder{Store: s, id: id}
}

func (h *holder) open(b *testing.B, found bool) {
	e, err := shards.Open(shards.Options{
		Self: h.id, Shards: 1, Found: found, Storage: timed{h.Store, func(metrics.Commit) {}, func([]wire.ShardBatch) {}}, FetchBytes: -1, LogBytes: 1 << 10, HoldBytes: 1 << 10,
		Send: func(_ ids.Node, frame []byte) {
			if o := h.other.engine.Load(); o != nil {
				_ = o.Receive(h.id, frame) // dropped, where it is closed
			}
		},
		Fetch: func(ctx context.Context, _ ids.Node, request []byte) ([]byte, error) {
			answer, err := h.other.engine.Load().Serve(ctx, h.id, request)
			h.travelled.Add(int64(len(request) + len(answer)))
			return answer, err
		},
	})
	if err != nil {
		b.Fatal(err)
	}
	h.engine.Store(e)
	e.Start()
}

// ask does again what is refused, until it is not.
func (h *holder) ask(f func(done func(error))) {
	eventually("it is done", func() bool {
		done := make(chan error, 1)
		f(func(err error) { done <- err })
		return <-done == nil
	})
}

// takes measures how a state arrives that f leads to.
func (h *holder) takes(b *testing.B, name string, f func()) {
	inUse := func() uint64 {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapInuse
	}
	runtime.GC()
	h.travelled.Store(0)
	start, before, heap := time.Now(), inUse(), uint64(0)
	f()
	eventually("the state is there", func() bool {
		heap = max(heap, inUse())
		return h.engine.Load().Stats().Installed > 0
	})
	b.ReportMetric(time.Since(start).Seconds(), name+"-s")
	b.ReportMetric(float64(h.travelled.Load())/1e6, name+"-MB")
	b.ReportMetric(float64(heap-min(before, heap))/1e6, name+"-heap-MB")
}

func eventually(what string, f func() bool) {
	for start := time.Now(); !f(); <-time.After(10 * time.Millisecond) {
		if time.Since(start) > 5*time.Minute {
			panic(fmt.Sprint("not yet: ", what))
		}
	}
}
