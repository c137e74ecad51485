package telemetry_test

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/core/services"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/telemetrytest"
)

// owners are managed objects by their tenants.
type owners map[ids.Object]string

func (owners) Maintained(string, ids.Object) (bool, error) { return false, nil }

func (owners) ReleaseRequest(context.Context, api.IdempotencyKey) error { return nil }

func (owners) BeginRequest(context.Context, api.IdempotencyKey) (bool, error) { return false, nil }

func (o owners) Source(tenant string, id ids.Object) (name string, device, found bool, err error) {
	owner, found := o[id]
	return id.String(), false, found && owner == tenant, nil
}

// countingDisk is records in memory that count how many of them are read.
type countingDisk struct {
	storetest.Store
	read atomic.Int64
}

func (d *countingDisk) Get(s ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	d.read.Add(1)
	return d.Store.Get(s, c, key, dst)
}

func (d *countingDisk) Scan(s ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return d.Store.Scan(s, c, from, to, reverse, func(key, value []byte) bool { d.read.Add(1); return f(key, value) })
}

func (d *countingDisk) Commit(batches []wire.ShardBatch, _ bool) error {
	for _, b := range batches {
		d.Apply(b.Shard, b.Batch)
	}
	return nil
}

// fact is a measurement or an event as the model has it.
type fact struct {
	series.Key
	kind  string
	value int64
}

// listModel does to plain slices what it does to a node.
type listModel struct {
	*testing.T
	*rand.Rand
	node    *telemetrytest.Node
	disk    countingDisk
	owners  owners
	devices []ids.Object
	rules   []telemetry.Rule

	measurements, events []fact
	latest               time.Time // most data is near it; it advances
	values               int64
}

func newListModel(t *testing.T, seed uint64, devices int) *listModel {
	m := &listModel{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), owners: owners{}, latest: time.Now().AddDate(0, 0, -40)}
	for i := range devices {
		m.devices, m.owners[thing(i)] = append(m.devices, thing(i)), ""
	}
	m.restart()
	return m
}

func (m *listModel) check(err error) {
	if m.Helper(); err != nil {
		m.Fatal(err)
	}
}

// restart begins without an index, as on data of an earlier release.
func (m *listModel) restart() {
	m.node = telemetrytest.NewSharded(2, m.owners, noLives)
	m.node.Disk, m.node.Rules = &m.disk, m.rules
}

func (m *listModel) device() ids.Object { return m.devices[m.IntN(len(m.devices))] }

// moment is a whole second, so that many are equal. Some are late, by minutes or by weeks.
func (m *listModel) moment() time.Time {
	spread := []int{5, 5, 600, 600, 600, 30 * 86400}[m.IntN(6)]
	return m.latest.Add(-time.Duration(m.IntN(spread)) * time.Second)
}

func (m *listModel) kind() string { return []string{"a", "a", "a", "a", "b", "b", "b", "c"}[m.IntN(8)] }

func (m *listModel) measure(device ids.Object, count int) {
	all := make([]platform.Measurement, count)
	for i := range all {
		m.values++
		all[i] = temperature(device, m.moment(), m.values)
		if all[i].Type = m.kind(); m.hidden(fact{Key: series.Key{Time: all[i].Time.UnixMilli()}, kind: all[i].Type}) {
			all[i].Time = m.latest // it would be refused
		}
	}
	all, err := m.node.In(m.owners[device]).CreateMeasurements(m.Context(), all)
	m.check(err)
	for i, made := range all {
		key, _ := series.ParseID(made.ID)
		m.measurements = append(m.measurements, fact{key, made.Type, m.values - int64(count-1-i)})
	}
}

func (m *listModel) report(device ids.Object) {
	made, err := m.node.In(m.owners[device]).CreateEvent(m.Context(), platform.Event{Source: device, Time: m.moment(), Type: m.kind(), Text: "x"})
	m.check(err)
	key, _ := series.ParseID(made.ID)
	m.events = append(m.events, fact{Key: key, kind: made.Type})
}

func (m *listModel) move(device ids.Object) {
	door, _ := m.node.Door()
	at, _ := door.Led(m.node.Env.Shards.OfObject(device))
	c := services.Change{Kind: services.Move, Object: device, From: m.owners[device], To: map[string]string{"": "acme"}[m.owners[device]]}
	m.owners[device] = c.To
	m.check(m.node.ChangeOwner(m.Context(), at, c, func(write services.Write) error {
		return at.Write(m.Context(), func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
			r, err := shard.Data().Open(c.To, device, &fx.Batch)
			if err == nil {
				err = write(now, r, &fx.Batch)
				r.Save(&fx.Batch)
			}
			return err
		})
	}))
}

func (m *listModel) pack() {
	door, _ := m.node.Door()
	for shard := range ids.Shard(m.node.Env.Shards) {
		at, _ := door.Led(shard)
		m.check(m.node.KeepShard(m.Context(), at))
	}
}

func (m *listModel) hidden(f fact) bool {
	return slices.ContainsFunc(m.rules, func(r telemetry.Rule) bool { return f.kind == r.Type && f.Time < r.Since })
}

func (m *listModel) step() {
	device := m.device()
	m.latest = m.latest.Add(time.Duration(m.IntN(60)) * time.Second)
	switch n := m.IntN(40); {
	case n < 14:
		for range 30 {
			m.measure(m.device(), 1+m.IntN(4))
		}
	case n < 20:
		m.measure(device, 200+m.IntN(500))
	case n < 24:
		for range 60 {
			m.report(device)
		}
	case n < 29:
		f := api.MeasurementFilter{Source: device, HasSource: m.IntN(2) == 0, From: m.moment()}
		tenant := m.owners[device]
		m.check(m.node.In(tenant).DeleteMeasurements(m.Context(), f))
		m.measurements = slices.DeleteFunc(m.measurements, func(x fact) bool {
			return m.owners[x.Device] == tenant && (!f.HasSource || x.Device == device) && x.Time >= f.From.UnixMilli()
		})
	case n < 33:
		m.move(device)
	case n < 36:
		m.pack()
	case n < 37:
		m.latest = m.latest.Add(min(13*24*time.Hour, time.Until(m.latest).Abs())) // into another bucket, at last an open one
	case n < 38:
		m.rules = append(m.rules, telemetry.Rule{Data: telemetry.Measurements, Type: m.kind(), Since: m.moment().UnixMilli()})
		m.node.Rules = m.rules
	default:
		m.restart()
	}
}

// want is a list by its definition.
func (m *listModel) want(all []fact, tenant string, f api.MeasurementFilter, hidden func(fact) bool) []fact {
	all = slices.DeleteFunc(slices.Clone(all), func(x fact) bool {
		return m.owners[x.Device] != tenant || f.Type != "" && x.kind != f.Type || hidden(x) ||
			x.At().Before(f.From) || !f.To.IsZero() && !x.At().Before(f.To)
	})
	slices.SortFunc(all, func(a, b fact) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Device, b.Device), cmp.Compare(a.N, b.N))
	})
	if f.Revert {
		slices.Reverse(all)
	}
	return all
}

// comparePagesWith compares the first pages of a list with want.
func comparePagesWith[T any](m *listModel, want []fact, read func(api.Page) (api.List[T], error), same func(T, fact) bool) {
	p := api.Page{Size: []int{1, 10, 100, 700}[m.IntN(4)], Skip: int64(m.IntN(2) * m.IntN(300)), Total: m.IntN(6) == 0}
	rest := want[min(int(p.Skip), len(want)):]
	for range 3 {
		list, err := read(p)
		m.check(err)
		page := rest[:min(p.Size, len(rest))]
		rest = rest[len(page):]
		if !slices.EqualFunc(list.Items, page, same) || (list.Cursor == "") != (len(rest) == 0) || p.Total && list.Total != int64(len(want)) {
			m.Fatalf("%+v: %d of %d items and cursor %q; want %d of %d, or others", p, len(list.Items), list.Total, list.Cursor, len(page), len(want))
		}
		if p.Cursor = list.Cursor; p.Cursor == "" {
			return
		}
	}
}

func (m *listModel) compare() {
	tenant, f := m.owners[m.device()], api.MeasurementFilter{Revert: m.IntN(4) > 0}
	if m.IntN(3) == 0 {
		f.Type = m.kind()
	}
	if m.IntN(4) == 0 {
		f.From = m.moment()
	}
	if m.IntN(4) == 0 {
		f.To = m.moment()
	}
	comparePagesWith(m, m.want(m.measurements, tenant, f, m.hidden), func(p api.Page) (api.List[platform.Measurement], error) {
		return m.node.In(tenant).Measurements(m.Context(), f, p)
	}, func(got platform.Measurement, want fact) bool {
		return got.ID == want.ID() && got.Type == want.kind && got.Values[0] == series.Int(want.value)
	})
	m.compareExport(tenant, f)
	events := api.ReportFilter{At: api.Span{From: f.From, To: f.To}, Revert: !f.Revert}
	if f.Type != "" {
		events.Types = []string{f.Type}
	}
	comparePagesWith(m, m.want(m.events, tenant, f, func(fact) bool { return false }), func(p api.Page) (api.List[platform.Event], error) {
		return m.node.In(tenant).Reported(m.Context(), events, p)
	}, func(got platform.Event, want fact) bool { return got.ID == want.ID() })
}

// Lists of all devices are those of a plain model, whatever the index knows.
func TestListsFollowModel(t *testing.T) {
	suite.Integration(t)
	seeds := uint64(12)
	if testing.Short() {
		seeds = 2
	}
	for seed := range seeds {
		synctest.Test(t, func(t *testing.T) {
			defer func() {
				if t.Failed() {
					t.Log("seed", seed)
				}
			}()
			m := newListModel(t, seed, []int{3, 40}[seed%2])
			for range 60 {
				m.step()
				m.compare()
				m.compare()
			}
		})
	}
}

// A page of the newest measurements reads a few records for each item, however much is stored.
// What is deleted costs only once.
func TestNewestPageReadsLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, 1, 400)
		expect := func(when string) {
			m.disk.read.Store(0)
			got, err := listed(m.node.Measurements(t.Context(), api.MeasurementFilter{Revert: true}, api.Page{Size: 20}))
			if when != "" && (err != nil || got != 20 || m.disk.read.Load() > 5*20) {
				t.Errorf("%s: %d measurements, %v, from %d records", when, got, err, m.disk.read.Load())
			}
		}
		expect("")
		for _, device := range m.devices {
			m.measure(device, 10)
		}
		expect("as rows")
		m.pack()
		expect("packed")
		m.check(m.node.DeleteMeasurements(t.Context(), api.MeasurementFilter{From: m.latest.Add(-time.Minute)}))
		expect("")
		expect("")
		expect("after deleting more than the index has")
	})
}
