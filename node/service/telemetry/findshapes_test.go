package telemetry_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// storeTypes gives the first device one measurement of each type, at intervals of a second.
func (m *listModel) storeTypes(types ...string) {
	var all []platform.Measurement
	for _, name := range types {
		m.latest = m.latest.Add(time.Second)
		one := temperature(m.devices[0], m.latest, 1)
		one.Type = name
		all = append(all, one)
	}
	_, err := m.node.CreateMeasurements(m.Context(), all)
	m.check(err)
}

func (m *listModel) expectMatches(f api.MeasurementFilter, want int) {
	m.Helper()
	list, err := m.node.Measurements(m.Context(), f, api.Page{Size: 10, Total: true})
	if err != nil || len(list.Items) != want || list.Total != int64(want) {
		m.Errorf("%+v: %d measurements of %d, want %d: %v", f, len(list.Items), list.Total, want, err)
	}
}

func TestAFilterThatMatchesNothingReadsLittleOfTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, 1, 20)
		for _, device := range m.devices {
			m.measure(device, 300)
		}
		for _, f := range []api.MeasurementFilter{{Type: "rare"}, {Fragment: "none"}} {
			m.disk.read.Store(0)
			m.expectMatches(f, 0)
			read := m.disk.read.Load()
			if read > 1000 {
				t.Errorf("%+v: %d records were read, want at most 1000", f, read)
			}
		}
		m.prepareIndexes()
		m.disk.read.Store(0)
		m.expectMatches(api.MeasurementFilter{Series: "none"}, 0)
		read := m.disk.read.Load()
		if read > 4 {
			t.Errorf("%d records were read although the shapes are in memory", read)
		}
		m.storeTypes("rare")
		m.expectMatches(api.MeasurementFilter{Type: "rare"}, 1)
	})
}

func TestATypeThatIsStoredOnlyInsideItsRowIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, 1, 1)
		m.prepareIndexes()
		for i := range history.MaxShapes {
			m.storeTypes(fmt.Sprint("type", i))
		}
		m.storeTypes("inline")
		m.expectMatches(api.MeasurementFilter{Type: "inline"}, 1)
	})
}

func TestTypesAreFoundAmongMoreShapesThanFitInMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, 1, 1)
		m.storeTypes("first")
		m.prepareIndexes()
		m.expectMatches(api.MeasurementFilter{Type: "last"}, 0)
		for i := range 700 {
			m.storeTypes(fmt.Sprintf("%0100d", i))
		}
		m.storeTypes("last")
		m.expectMatches(api.MeasurementFilter{Type: "first"}, 1)
		m.expectMatches(api.MeasurementFilter{Type: "last"}, 1)
		m.expectMatches(api.MeasurementFilter{Type: "none"}, 0)
	})
}
