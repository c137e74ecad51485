package telemetry_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
)

// prepareIndexes runs the background work for the first seconds of a leadership.
func (m *listModel) prepareIndexes() {
	ctx, cancel := context.WithTimeout(m.Context(), 10*time.Second)
	defer cancel()
	m.node.Keep(ctx, nil)
}

// expectFirstPage compares the first page of a list with the model, and returns how many records the page has read.
func (m *listModel) expectFirstPage(f api.MeasurementFilter, size int) int64 {
	m.Helper()
	m.disk.read.Store(0)
	list, err := m.node.Measurements(m.Context(), f, api.Page{Size: size})
	m.check(err)
	want := m.want(m.measurements, "", f, m.hidden)
	if !slices.EqualFunc(list.Items, want[:min(size, len(want))], func(got platform.Measurement, want fact) bool { return got.ID == want.ID() }) {
		m.Errorf("%+v: the first page differs from the model", f)
	}
	return m.disk.read.Load()
}

func TestFirstPagesDoNotVisitEachDevice(t *testing.T) {
	suite.Integration(t)
	const size, mostPerItem = 20, 5
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, 1, 2000)
		ends := []api.MeasurementFilter{{}, {Revert: true}, {From: m.latest.AddDate(0, -6, 0)}, {To: time.Now(), Revert: true}, {Type: "none"}}
		for i, device := range m.devices {
			m.measure(device, 5)
			if i == len(m.devices)/2 {
				m.prepareIndexes()
			}
		}
		expectCheap := func(f api.MeasurementFilter) {
			read := m.expectFirstPage(f, size)
			if read > mostPerItem*size {
				t.Errorf("%+v: %d records were read for %d measurements", f, read, size)
			}
		}
		for _, f := range ends {
			expectCheap(f)
		}
		middle := m.latest.Add(-5 * time.Minute)
		for _, f := range []api.MeasurementFilter{{From: middle}, {To: middle, Revert: true}} {
			m.expectFirstPage(f, size) // only the first request for a date in the middle of the history scans
			m.measure(m.device(), 100)
			expectCheap(f)
		}
	})
}

// The node is new, so no background task has built the time index.
func TestEventsOfANewNodeDoNotVisitEachDevice(t *testing.T) {
	const devices, size, mostPerItem = 4000, 20, 25
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, 1, devices)
		registered := map[string][]ids.Object{}
		for i, device := range m.devices {
			tenant := []string{"", "large"}[i/2%2]
			if i/2%25 == 0 {
				tenant = "small"
			}
			m.owners[device] = tenant
			registered[tenant] = append(registered[tenant], device)
			m.check(m.node.Do(m.node.Env.Shards.OfObject(device), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) {
				at := m.latest.Add(-time.Duration(i) * time.Second)
				(&lifecycle.Event{Type: lifecycle.Registration, At: at}).Put(device.Endpoint(), &fx.Batch)
				fx.Batch.Put(wire.ClassContact, wire.ObjectKey(device), nil)
				if tenant != "" {
					fx.Batch.Put(wire.ClassOwned, device.Append(wire.OwnedPrefix(tenant, wire.ClassObject)), nil)
				}
			}, nil))
		}
		for tenant, want := range registered {
			m.disk.read.Store(0)
			list, err := m.node.In(tenant).Reported(t.Context(), api.ReportFilter{}, api.Page{Size: size})
			m.check(err)
			if !slices.EqualFunc(list.Items, want[:size], func(e platform.Event, device ids.Object) bool { return e.Source == device && e.Name == device.String() }) {
				t.Errorf("tenant %q: the events are %v", tenant, list.Items)
			}
			read := m.disk.read.Load()
			if tenant != "small" && read > mostPerItem*size { // the small tenant steps over the others' index entries
				t.Errorf("tenant %q: %d records were read for %d events", tenant, read, size)
			}
		}
	})
}
