package telemetry_test

import (
	"cmp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
)

// readPages follows a list to its end, and compares each page with the model. It calls between after each page.
func (m *listModel) readPages(f api.MeasurementFilter, size int, between func()) (total int) {
	for p := (api.Page{Size: size}); ; between() {
		cursor, continued := series.ParseID(p.Cursor)
		want := slices.DeleteFunc(m.want(m.measurements, "", f, m.hidden), func(x fact) bool {
			order := cmp.Or(cmp.Compare(x.Time, cursor.Time), cmp.Compare(x.Device, cursor.Device), cmp.Compare(x.N, cursor.N))
			return continued && (order == 0 || order > 0 == f.Revert)
		})
		list, err := m.node.Measurements(m.Context(), f, p)
		m.check(err)
		same := func(got platform.Measurement, want fact) bool {
			return got.ID == want.ID() && got.Values[0] == series.Int(want.value)
		}
		if !slices.EqualFunc(list.Items, want[:min(size, len(want))], same) || (list.Cursor != "") != (len(want) > size) {
			m.Fatalf("%+v: the page after %d measurements differs from the model", f, total)
		}
		if total, p.Cursor = total+len(list.Items), list.Cursor; p.Cursor == "" {
			return total
		}
	}
}

// The records that are read for each measurement do not depend on the number of devices.
func TestPagesOfAnHourReadInProportion(t *testing.T) {
	suite.Integration(t)
	const mostPerItem = 12
	for _, devices := range []int{200, 1600} {
		synctest.Test(t, func(t *testing.T) {
			m := newListModel(t, 1, devices)
			m.latest = time.Now().Add(-time.Hour)
			for _, device := range m.devices {
				m.measure(device, 2)
			}
			for _, state := range []string{"open", "packed"} {
				for _, f := range []api.MeasurementFilter{{}, {Revert: true}, {Type: "a"}, {Type: "a", Revert: true}} {
					f.From, f.To = m.latest.Add(-time.Hour), m.latest
					m.restart()
					m.disk.read.Store(0)
					total := m.readPages(f, 50, func() {})
					read := int(m.disk.read.Load())
					t.Logf("%d devices, %s, type %q, reverse %t: %d records for %d measurements", devices, state, f.Type, f.Revert, read, total)
					if total < devices/2 || read > mostPerItem*total {
						t.Errorf("want at most %d records for each", mostPerItem)
					}
				}
				<-time.After(20 * 24 * time.Hour)
				m.pack()
			}
		})
	}
}

// Each page shows the present state, although measurements arrive, expire, move and are deleted between the pages.
func TestPagesFollowChanges(t *testing.T) {
	suite.Integration(t)
	for seed := range uint64(4) {
		synctest.Test(t, func(t *testing.T) {
			m := newListModel(t, seed, 20)
			for _, device := range m.devices {
				m.measure(device, 100)
			}
			steps := 0
			f := api.MeasurementFilter{Revert: seed%2 == 1, Type: []string{"", "a"}[seed/2%2], From: m.latest.Add(-time.Hour)}
			m.readPages(f, 60, func() {
				if steps++; steps <= 25 {
					m.step()
				}
			})
		})
	}
}
