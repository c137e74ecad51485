package telemetry_test

import (
	"cmp"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/api"
)

// tally is what the model knows of a summary.
type tally struct {
	start          int64
	source         ids.Object
	count          int
	min, max, last series.Number
}

// tallies summarizes the model's measurements by days, without the code for aggregating series.
func (m *listModel) tallies(zone *time.Location) []tally {
	days := map[tally]tally{}
	for _, x := range m.want(m.measurements, "", api.MeasurementFilter{}, m.hidden) {
		year, month, day := time.UnixMilli(x.Time).In(zone).Date()
		key := tally{start: time.Date(year, month, day, 0, 0, 0, 0, zone).UnixMilli(), source: x.Device}
		value := series.Int(x.value)
		sum := cmp.Or(days[key], tally{start: key.start, source: key.source, min: value, max: value})
		sum.count++
		sum.min = slices.MinFunc([]series.Number{sum.min, value}, series.Number.Compare)
		sum.max = slices.MaxFunc([]series.Number{sum.max, value}, series.Number.Compare)
		sum.last = value
		days[key] = sum
	}
	return slices.SortedFunc(maps.Values(days), func(a, b tally) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.source, b.source))
	})
}

func TestSummariesOfAllDevicesAgreeWithTheModel(t *testing.T) {
	zone := must[*time.Location](t)(api.LoadZone("Asia/Kathmandu"))
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, 1, 20)
		for _, device := range m.devices {
			m.measure(device, 400)
		}
		if count := m.compareSummaries(zone); count < 100 {
			t.Errorf("there are only %d summaries", count)
		}
	})
}

// compareSummaries compares the daily summaries with the model, and returns their number.
func (m *listModel) compareSummaries(zone *time.Location) int {
	m.Helper()
	var got []tally
	days := api.Periods{Length: api.SummaryPeriods["day"], Zone: zone}
	m.check(m.node.EachSummary(m.Context(), api.MeasurementFilter{}, days, func(s *api.Summary) error {
		got = append(got, tally{s.Start, s.Source, s.Count, s.Min, s.Max, s.Last})
		return nil
	}))
	if want := m.tallies(zone); !slices.Equal(got, want) {
		m.Fatalf("the %d summaries differ from the %d of the model", len(got), len(want))
	}
	return len(got)
}
