package telemetry_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/api"
)

// compareBlocks compares what a node of release 0.7.0 reads from each shard with the model.
func (m *listModel) compareBlocks(f api.MeasurementFilter) {
	m.Helper()
	for shard := range ids.Shard(m.node.Env.Shards) {
		want := slices.DeleteFunc(m.want(m.measurements, "", f, m.hidden), func(x fact) bool { return m.node.Env.Shards.OfObject(x.Device) != shard })
		got, err := m.node.KeysInBlocks(m.Context(), shard, f)
		m.check(err)
		if !slices.EqualFunc(got, want, func(key series.Key, x fact) bool { return key == x.Key }) {
			m.Fatalf("%+v: the %d measurements in the blocks of shard %d differ from the %d of the model", f, len(got), shard, len(want))
		}
	}
}

func TestExportsAgreeWithTheModelWithinAnyLimits(t *testing.T) {
	steps := 80
	if testing.Short() {
		steps = 20
	}
	seed := seedtest.Next(t)
	dir := t.TempDir()
	zone := must[*time.Location](t)(api.LoadZone("Europe/Berlin"))
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, seed, 12)
		for range steps {
			m.step()
			hasDisk := m.IntN(4) > 0
			rowMemory, textMemory := m.IntN(2)*3000, m.IntN(2)*300
			if !hasDisk {
				rowMemory, textMemory = 20_000, 20_000
			}
			m.node.LimitExports(100+m.IntN(6000), 40_000<<m.IntN(4), rowMemory, textMemory)
			m.node.TempDir = dir
			m.node.HasRoom = func(int64) bool { return hasDisk }
			f := api.MeasurementFilter{Revert: m.IntN(2) == 0}
			if m.IntN(2) == 0 {
				f.Type = m.kind()
				f.From = m.moment()
			}
			m.compareExport("", f)
			m.compareExport("acme", f)
			m.compareBlocks(f)
			m.compareSummaries(zone)
		}
	})
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the exports have left %v behind: %v", left, err)
	}
}

// Large rows, long texts and several series in one period cross the ends of runs and of the buffers for the file.
func TestLargeMeasurementsPassThroughTheFile(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		m := newListModel(t, 1, 1)
		m.node.TempDir = dir
		m.node.LimitExports(2000, 1<<30, 0, 0)
		one := platform.Measurement{Source: m.device(), Time: m.latest, Type: "wide"}
		for _, name := range strings.Fields("a b c d e f g") {
			one.Series = append(one.Series, series.Series{Fragment: "f", Name: name, Unit: strings.Repeat(name, 1000)})
			one.Values = append(one.Values, series.Int(int64(name[0])))
		}
		other := `{"note":"` + strings.Repeat("x", 100_000) + `"}`
		one.Other = must[platform.Fragments](t)(platform.ParseFragments([]byte(other)))
		_, err := m.node.CreateMeasurements(t.Context(), []platform.Measurement{one})
		m.check(err)

		count := 0
		m.check(m.node.EachMeasurement(t.Context(), api.MeasurementFilter{}, func(got *api.StoredMeasurement) error {
			count++
			if !slices.Equal(got.Shape.Series, one.Series) || !slices.Equal(got.Row.Values, one.Values) || string(got.Row.Other)+got.Shape.Other != other {
				t.Error("the measurement has changed")
			}
			return nil
		}))
		var summarized []series.Series
		hours := api.Periods{Length: api.SummaryPeriods["hour"], Zone: time.UTC}
		m.check(m.node.EachSummary(t.Context(), api.MeasurementFilter{}, hours, func(s *api.Summary) error {
			summarized = append(summarized, s.Series)
			return nil
		}))
		if count != 1 || !slices.Equal(summarized, one.Series) {
			t.Errorf("the export has %d measurements and %d summaries", count, len(summarized))
		}

		m.node.HasRoom = func(int64) bool { return false }
		err = m.node.EachMeasurement(t.Context(), api.MeasurementFilter{}, func(*api.StoredMeasurement) error { return nil })
		if !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("an export without any space ends with %v", err)
		}
	})
}
