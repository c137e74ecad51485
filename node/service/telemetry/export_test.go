package telemetry_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/telemetrytest"
)

// compareExport compares an export with the model, and returns its length.
func (m *listModel) compareExport(tenant string, f api.MeasurementFilter) int {
	m.Helper()
	want := slices.DeleteFunc(m.want(m.measurements, tenant, f, m.hidden), func(x fact) bool { return f.HasSource && x.Device != f.Source })
	var got []fact
	m.check(m.node.In(tenant).EachMeasurement(m.Context(), f, func(one *api.StoredMeasurement) error {
		if at := len(got); at >= len(want) || one.Row.Values[0] != series.Int(want[at].value) {
			m.Fatalf("%+v: measurement %d of %d is not that of the model", f, at, len(want))
		}
		got = append(got, fact{one.Key, one.Shape.Type, want[len(got)].value})
		return nil
	}))
	if !slices.Equal(got, want) {
		m.Fatalf("%+v: the %d measurements differ from the %d of the model", f, len(got), len(want))
	}
	return len(got)
}

// An export of many blocks is complete and in order, and reads each record only a few times.
func TestLongExportsReadInProportion(t *testing.T) {
	suite.Integration(t)
	const mostPerItem = 4
	for _, devices := range []int{2, 100, 1000} {
		synctest.Test(t, func(t *testing.T) {
			m := newListModel(t, 1, devices)
			for _, device := range m.devices {
				m.measure(device, 30_000/devices)
			}
			for _, state := range []string{"open", "packed"} {
				for _, f := range []api.MeasurementFilter{{}, {Revert: true}} {
					m.disk.read.Store(0)
					total := m.compareExport("", f)
					if read := int(m.disk.read.Load()); read > mostPerItem*total {
						t.Errorf("%d devices, %s, %+v: %d records for %d measurements", devices, state, f, read, total)
					}
					f.Type = "b"
					m.compareExport("", f)
					m.compareExport("", api.MeasurementFilter{Source: m.device(), HasSource: true, Revert: f.Revert})
				}
				m.pack()
			}
		})
	}
}

func TestExportsAreWholeOrFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, 1, 10)
		for _, device := range m.devices {
			m.measure(device, 250)
		}
		m.compareExport("", api.MeasurementFilter{})
		m.compareExport("", api.MeasurementFilter{Type: "a", From: m.latest.Add(-time.Minute), Revert: true})
		m.compareExport("acme", api.MeasurementFilter{})

		errFull := errors.New("the disk is full")
		err := m.node.EachMeasurement(t.Context(), api.MeasurementFilter{}, func(*api.StoredMeasurement) error { return errFull })
		if !errors.Is(err, errFull) {
			t.Errorf("a failed write ends the export with %v", err)
		}
		m.disk.FailReads(errFull)
		err = m.node.EachMeasurement(t.Context(), api.MeasurementFilter{}, func(*api.StoredMeasurement) error { return nil })
		if err == nil {
			t.Error("an export that cannot read looks complete")
		}
	})
}

// A page of events reads about as many records as it returns, however the events are spread over the shards.
func TestPagesOfEventsReadInProportion(t *testing.T) {
	const events, size, mostPerItem = 1600, 200, 8
	for _, devices := range []int{1, 400} {
		synctest.Test(t, func(t *testing.T) {
			m := newListModel(t, 1, devices)
			m.node = telemetrytest.NewSharded(16, m.owners, noLives)
			m.node.Disk = &m.disk
			m.indexTimes()
			for range events {
				m.report(m.device())
			}
			want := m.want(m.events, "", api.MeasurementFilter{Revert: true}, func(fact) bool { return false })
			for p := (api.Page{Size: size}); len(want) > 0; want = want[size:] {
				m.disk.read.Store(0)
				list, err := m.node.Reported(t.Context(), api.ReportFilter{}, p)
				m.check(err)
				if !slices.EqualFunc(list.Items, want[:size], func(got platform.Event, want fact) bool { return got.ID == want.ID() }) {
					t.Fatalf("%d devices: the page before the last %d events differs from the model", devices, len(want))
				}
				if read := m.disk.read.Load(); read > mostPerItem*size {
					t.Errorf("%d devices: a page of %d events has read %d records", devices, size, read)
				}
				p.Cursor = list.Cursor
			}
		})
	}
}

// indexTimes completes the time index of events and alarms.
func (m *listModel) indexTimes() {
	ctx, cancel := context.WithTimeout(m.Context(), time.Hour)
	defer cancel()
	m.node.MaintainTimeline(ctx)
}
