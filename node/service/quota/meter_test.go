package quota

import (
	"context"
	"encoding/binary"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
	"dormouse/node/service/telemetry/telemetrytest"
)

// world is a node in memory, where the tenant acme has the number 1 in the keys of history.
type world struct {
	*testing.T
	*telemetrytest.Node
	meter   *Meter
	visited atomic.Int64 // records that the meter has read
	quota   atomic.Int64 // of acme
	written uint64
}

type anySource struct{}

func (anySource) Maintained(string, ids.Object) (bool, error) { return false, nil }

func (anySource) ReleaseRequest(context.Context, api.IdempotencyKey) error { return nil }

func (anySource) BeginRequest(context.Context, api.IdempotencyKey) (bool, error) { return false, nil }
func (anySource) Source(string, ids.Object) (string, bool, bool, error) {
	return "", false, true, nil
}

func newWorld(t *testing.T) *world {
	w := &world{T: t, Node: telemetrytest.New(anySource{}, nil)}
	w.meter = NewMeter(w, w.Env.Shards, withNotes)
	for shard := range ids.Shard(w.Env.Shards) {
		w.commit(shard, func(b *wire.Batch) { b.Put(wire.ClassMeta, []byte("tenant acme"), []byte{0, 1}) })
	}
	return w
}

func (w *world) Scan(s ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return w.Node.Scan(s, c, from, to, reverse, func(key, value []byte) bool {
		w.visited.Add(1)
		return f(key, value)
	})
}

func (w *world) commit(shard ids.Shard, write func(*wire.Batch)) {
	var b wire.Batch
	write(&b)
	if err := w.Do(shard, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) { fx.Batch.Append(&b) }, nil); err != nil {
		w.Error(err)
	}
	w.meter.Wrote([]wire.ShardBatch{{Shard: shard, Batch: &b}})
}

// report stores rows of measurements of acme in shard 0, each of so many bytes.
func (w *world) report(rows, bytes int) {
	w.commit(0, func(b *wire.Batch) {
		for range rows {
			w.written++
			b.Put(wire.ClassMeasurement, binary.BigEndian.AppendUint64([]byte{0, 1}, w.written), make([]byte, bytes-10))
		}
	})
}

func (w *world) deleteReports() {
	w.commit(0, func(b *wire.Batch) { b.DeleteRange(wire.ClassMeasurement, []byte{0, 1}, []byte{0, 2}) })
}

func (w *world) count(tenant string, fresh bool) shardCount {
	w.Helper()
	c, err := w.meter.count(w.Context(), place{0, tenant}, fresh)
	if err != nil {
		w.Fatal(err)
	}
	return c
}

// service makes a node's service. With a cluster, others lead the shards.
func (w *world) service(cluster owner.Cluster) *Service {
	logger := slog.New(slog.DiscardHandler)
	door := owner.NewDoor(owner.Options{Env: w.Env, Cluster: cluster, Logger: logger})
	s := New(Options{
		Door: door, Meter: w.meter, Logger: logger,
		Quota:         func(tenant string) int64 { return map[string]int64{"acme": w.quota.Load()}[tenant] },
		Tenants:       func() ([]string, error) { return []string{"", "acme"}, nil },
		Alarms:        func(tenant string) api.AlarmRaiser { return w.In(tenant) },
		DeleteExpired: func(context.Context, owner.Here, string) error { return nil },
	})
	door.Open(w.Node, s)
	return s
}

// pass lets time pass in a synctest bubble.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func id(n int) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

func owned(tenant string, of wire.Class, n int) []byte {
	return append(wire.OwnedPrefix(tenant, of), id(n)...)
}

// withNotes is the product's table with a further kind of record for each device.
var withNotes = records.NewTable(append(slices.Clone(records.Declared.Rows()),
	records.Row{Class: wire.ClassMeta, Kind: "note ", Key: records.DeviceOnly, Quota: records.DeviceState}))

func TestEachPartHasACategory(t *testing.T) {
	if i := slices.Index(parts[1:], ""); i >= 0 {
		t.Errorf("the part %d has no category", i+1)
	}
}

func TestOnlyACountedKindMakesItsPartDue(t *testing.T) {
	counted := newCountedRows(withNotes)
	for key, want := range map[string]partSet{"note 12345678": 1 << records.DeviceState, "served": 0} {
		written, deleted := counted.partsOfWrite(&wire.Write{Kind: wire.Delete, Class: wire.ClassMeta, Key: []byte(key)})
		if written != want || deleted != want {
			t.Errorf("%s: %b and %b, want %b", key, written, deleted, want)
		}
	}
}

// Three tenants have the same records. Each is charged for its own, to the byte.
func TestRecordsCountForTheirTenant(t *testing.T) {
	w := newWorld(t)
	tenants, want := []string{"", "acme", "acme2"}, map[string]map[string]int64{}
	w.commit(0, func(b *wire.Batch) {
		b.Put(wire.ClassMeta, []byte("tenant acme2"), []byte{0, 2})
		for n, tenant := range tenants {
			want[tenant] = map[string]int64{"files": int64(1000 + n)}
			put := func(kind string, key []byte, classes string) {
				for _, class := range []byte(classes) {
					b.Put(wire.Class(class), key, make([]byte, 100+n))
					want[tenant][kind] += int64(len(key) + 100 + n)
				}
			}
			put("measurements", []byte{0, byte(n), 9}, "MWS")
			put("eventsAndAlarms", []byte{0, byte(n), 9}, "VZ")
			put("inventory", id(10+n), "mcpk")
			put("inventory", append(id(10+n), 1), "RE")
			put("inventory", id(20+n), "k") // a key without a device
			put("deviceState", id(10+n), "hbGY")
			put("deviceState", append([]byte("note "), id(10+n)...), "s")
			put("deviceState", append(id(10+n), 1), "ve")
			put("operations", id(30+n), "o")
			put("operations", wire.BulkKey(wire.BulkTarget, tenant, 1), "B")
			put("operations", wire.BulkKey(wire.BulkJob, tenant, 1), "B")
			b.Put(wire.ClassBulk, wire.BulkKey(wire.BulkJob, tenant, 2), []byte("\x01\x01"+`{"id":2,"deleted":true}`))
			put("imports", id(30+n), "ju")
			put("deadLetters", []byte(tenant+"\x00reader"), "X")
			put("decoderQueues", []byte(tenant+"\x00valve\x00"), "Q")
			b.Put(wire.ClassBinary, id(10+n), (&binaries.Head{Upload: 1, Part: binaries.PartSize, Length: int64(1000 + n), Tenant: tenant}).Append(nil))
			if tenant != "" {
				b.Put(wire.ClassOwned, owned(tenant, wire.ClassObject, 10+n), nil)
				b.Put(wire.ClassOwned, owned(tenant, wire.ClassCredentials, 10+n), nil)
				b.Put(wire.ClassOwned, owned(tenant, wire.ClassCredentials, 20+n), nil)
				b.Put(wire.ClassOwned, owned(tenant, wire.ClassOperation, 30+n), nil)
			}
		}
	})
	compare := func() {
		t.Helper()
		for _, tenant := range tenants {
			if got := w.count(tenant, true); !maps.Equal(got.Bytes, want[tenant]) || got.Partial || got.Age != 0 {
				t.Errorf("tenant %q has %+v, want %v", tenant, got, want[tenant])
			}
		}
	}
	compare()

	// A move changes only the index.
	w.commit(0, func(b *wire.Batch) { b.Delete(wire.ClassOwned, owned("acme", wire.ClassOperation, 31)) })
	for kind, bytes := range map[string]int64{"operations": 109, "imports": 218} {
		want[""][kind] += bytes
		want["acme"][kind] -= bytes
	}
	delete(want["acme"], "imports")
	compare()
}

func TestSmallTenantDoesNotReadItsNeighbours(t *testing.T) {
	w := newWorld(t)
	own := []int{0, 700, 701, 705, 1999}
	w.commit(0, func(b *wire.Batch) {
		for n := range 2000 {
			b.Put(wire.ClassValue, append(id(n), 1), []byte{1})
			b.Put(wire.ClassValue, append(id(n), 2), []byte{1})
			if slices.Contains(own, n) {
				b.Put(wire.ClassOwned, owned("acme", wire.ClassObject, n), nil)
			}
		}
	})
	if got := w.count("acme", true).Bytes["deviceState"]; got != 100 || w.visited.Load() > 100 {
		t.Errorf("%d bytes after reading %d records", got, w.visited.Load())
	}
}

func TestLargePartsAreReadSeldom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rows = 2 * smallPart
		w := newWorld(t)
		w.report(rows, 20)
		if c := w.count("acme", true); !c.Partial || w.visited.Load() > smallPart {
			t.Errorf("the caller waited for %d records: %+v", w.visited.Load(), c)
		}
		go w.meter.run(t.Context(), owner.NewDoor(owner.Options{Env: w.Env}), func(err error) { t.Error(err) })
		expect := func(step string, wait time.Duration, fresh bool, want int64) {
			t.Helper()
			pass(wait)
			w.count("acme", fresh)
			synctest.Wait()
			if c := w.count("acme", false); c.total() != want || c.Partial {
				t.Errorf("%s: %+v, want %d bytes", step, c, want)
			}
		}
		expect("the first count", time.Second, false, rows*20)
		w.visited.Store(0)
		if expect("unchanged", time.Minute, true, rows*20); w.visited.Load() != 0 {
			t.Errorf("%d unchanged records were read again", w.visited.Load())
		}
		w.report(1, 20)
		expect("grown after a long time", 0, false, rows*20+20)
		w.report(1, 20)
		expect("grown again", 10*time.Second, false, rows*20+20)
		if age := w.count("acme", false).Age; age != 10*time.Second {
			t.Errorf("a count of 10 s ago has the age %s", age)
		}
		expect("on demand", 0, true, rows*20+40)
		w.deleteReports()
		expect("deleted", time.Second, false, 0)

		if pass(2 * forgetAfter); w.meter.watching.Load() {
			t.Error("writes are still watched, though nobody asks")
		}
	})
}

// BenchmarkWrote is the cost for the batch of an Update while some tenant has a quota.
func BenchmarkWrote(b *testing.B) {
	m := NewMeter(nil, 32, records.Declared)
	m.watching.Store(true)
	var batch wire.Batch
	batch.Put(wire.ClassContact, id(1), make([]byte, 80))
	batches := []wire.ShardBatch{{Batch: &batch}}
	b.ReportAllocs()
	for b.Loop() {
		m.Wrote(batches)
	}
}
