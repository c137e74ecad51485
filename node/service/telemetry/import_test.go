package telemetry_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/api"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/telemetrytest"
)

func asHistory(all []platform.Measurement) (converted []history.Measurement) {
	for _, m := range all {
		converted = append(converted, history.Measurement{Shape: series.Shape{Type: m.Type, Series: m.Series}, Time: m.Time, Values: m.Values})
	}
	return converted
}

func TestImportModes(t *testing.T) {
	for _, c := range []struct{ stored, sent, added, replaced, filled string }{
		{"", "121", "121", "121", "121"},
		{"12", "12", "12", "12", "12"},
		{"1", "112", "112", "112", "1"},
		{"1", "2", "1", "2", "1"},
		{"12", "1", "12", "1", "12"},
		{"12", "213", "12", "213", "12"},
	} {
		for mode, want := range []string{history.Add: c.added, history.Replace: c.replaced, history.Fill: c.filled} {
			for _, at := range []time.Time{now, now.AddDate(0, -2, 0)} {
				n := newNode()
				must[[]platform.Measurement](t)(n.CreateMeasurements(t.Context(), append(digits(1, at, c.stored), temperature(1, now.Add(time.Second), 0))))
				run := func(isDry bool) (telemetry.ImportResult, string) {
					o := telemetry.ImportOptions{Mode: history.ImportMode(mode), DryRun: isDry}
					result := must[telemetry.ImportResult](t)(n.ImportHistory(t.Context(), 1, asHistory(digits(1, at, c.sent)), o))
					stored, _ := storedDigits(t, n, 1, "c8y_Temp", at)
					return result, stored
				}
				predicted, untouched := run(true)
				result, got := run(false)
				again, gotAgain := run(false)
				if untouched != c.stored || got != want || gotAgain != want || again.Added != 0 {
					t.Errorf("%+v in mode %d: stored %q, %q and %q", c, mode, untouched, got, gotAgain)
				}
				if fmt.Sprint(predicted) != fmt.Sprint(result) || result.Added+result.Present+len(result.Refusals) != len(c.sent) {
					t.Errorf("%+v in mode %d: the dry run gave %+v, and the import %+v", c, mode, predicted, result)
				}
			}
		}
	}
}

// cell identifies the values of one series at one time.
type cell struct {
	name string
	ms   int64
}

func cellsOf(all []history.Measurement) map[cell]string {
	cells := map[cell]string{}
	for _, m := range all {
		for i, one := range m.Shape.Series {
			cells[cell{one.Name, m.Time.UnixMilli()}] += m.Values[i].String()
		}
	}
	return cells
}

func storedCells(t *testing.T, n *telemetrytest.Node) map[cell]string {
	cells := map[cell]string{}
	err := n.EachMeasurement(t.Context(), api.MeasurementFilter{Source: 1, HasSource: true}, func(m *api.StoredMeasurement) error {
		for i, one := range m.Shape.Series {
			cells[cell{one.Name, m.Key.Time}] += m.Row.Values[i].String()
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return cells
}

func TestRandomImportsFollowAModel(t *testing.T) {
	random, n := seedtest.Rand(t), newNode()
	want := map[cell]string{}
	for turn := range 30 {
		var sent []platform.Measurement
		slots := []int{3, 200, 6000}[random.IntN(3)]
		for range 1 + random.IntN([]int{5, 100, 5000}[random.IntN(3)]) {
			m := platform.Measurement{Source: 1, Type: []string{"a", "b"}[random.IntN(2)], Time: now.Add(-time.Duration(random.IntN(slots)) * 10 * time.Minute)}
			for _, i := range random.Perm(3)[:1+random.IntN(3)] {
				m.Series = append(m.Series, series.Series{Fragment: "f", Name: "xyz"[i : i+1]})
				m.Values = append(m.Values, series.Int(random.Int64N(2)))
			}
			sent = append(sent, m)
		}
		slices.SortStableFunc(sent, func(a, b platform.Measurement) int { return a.Time.Compare(b.Time) })
		mode := history.ImportMode(random.IntN(3))
		isPosted := random.IntN(4) == 0
		var counts history.ImportCounts
		refused := 0
		for c, values := range cellsOf(asHistory(sent)) {
			stored := want[c]
			switch {
			case isPosted:
				want[c] += values
			case mode == history.Fill && stored != "":
				counts.Present += len(values)
			case strings.HasPrefix(values, stored):
				counts.Include(history.ImportCounts{Added: len(values) - len(stored), Present: len(stored)})
				want[c] = values
			case mode == history.Replace:
				counts.Include(history.ImportCounts{Added: len(values), Replaced: len(stored)})
				want[c] = values
			default:
				refused += len(values)
			}
		}
		var result telemetry.ImportResult
		if isPosted {
			must[[]platform.Measurement](t)(n.CreateMeasurements(t.Context(), sent))
		} else {
			result = must[telemetry.ImportResult](t)(n.ImportHistory(t.Context(), 1, asHistory(sent), telemetry.ImportOptions{Mode: mode}))
		}
		if result.ImportCounts != counts || len(result.Refusals) != refused {
			t.Fatalf("turn %d in mode %d: %+v and %d refusals, want %+v and %d", turn, mode, result.ImportCounts, len(result.Refusals), counts, refused)
		}
		if !maps.Equal(storedCells(t, n), want) {
			t.Fatalf("turn %d in mode %d: the stored values differ from the model", turn, mode)
		}
	}
}

func TestAnImportRefusesWhatRetentionWouldHide(t *testing.T) {
	n := newNode()
	n.Options.Kept = func(string, time.Time) telemetry.Kept { return telemetry.KeptSince(now.Add(-time.Hour)) }
	must[[]platform.Measurement](t)(n.CreateMeasurements(t.Context(), digits(1, now, "7")))
	sent := slices.Concat(digits(1, now.Add(-2*time.Hour), "1"), digits(1, now.Add(-time.Hour), "2"), digits(1, now, "3"))
	got := must[telemetry.ImportResult](t)(n.ImportHistory(t.Context(), 1, asHistory(sent), telemetry.ImportOptions{}))
	if want := "{{1 0 0} [{0 0 expired []} {2 0 differs [7]}]}"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestAnImportRefusesTooManyMeasurementsWithOneTime(t *testing.T) {
	n := newNode()
	must[[]platform.Measurement](t)(n.CreateMeasurements(t.Context(), digits(1, now, "7")))
	sent := asHistory(digits(1, now, strings.Repeat("1", 1<<16)))
	got := must[telemetry.ImportResult](t)(n.ImportHistory(t.Context(), 1, sent, telemetry.ImportOptions{Mode: history.Replace}))
	stored, _ := storedDigits(t, n, 1, "c8y_Temp", now)
	if stored != "7" || got.ImportCounts != (history.ImportCounts{}) || len(got.Refusals) != len(sent) {
		t.Errorf("%q is stored, after %+v and %d refusals", stored, got.ImportCounts, len(got.Refusals))
	}
}
